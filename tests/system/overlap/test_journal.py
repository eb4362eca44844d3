"""Tests the checker of the overlap campaign with written journals."""
import pytest

from system.overlap.journal import Journal

A_THEN_B = 'a begin 1; a work; a wrote 2; a exit 0; b begin 3; b wrote 4; b exit 0'
B_WORKS = 'b begin 3; b wrote 4; b exit 0'


def journal_of(events: str, lock_of_b: str = 'deploy') -> Journal:
    starts = {'a': 'a start deploy cli direct', 'b': f'b start {lock_of_b} go haproxy'}
    lines = events.split('; ')
    lines[:0] = [start for job, start in starts.items() if any(each.split()[0] == job for each in lines)]
    # The times run backwards, because only the order of the lines may count.
    return Journal(f'{-number} {line}' for number, line in enumerate(lines))


CASES = {
    'one after the other': (A_THEN_B, []),
    'a waiter that fails': (f'a exit 125; {B_WORKS}', []),
    'interleaved work': ('a begin 1; a fault break; b begin 3; a work; a exit 122; b wrote 4; b exit 0',
                         ['overlap']),
    'one span inside another': (f'a begin 1; a fault break; {B_WORKS}; a work; a exit 122', ['overlap']),
    'work of a descendant': (f'a begin 1; a fault break; a exit 122; {B_WORKS}; a work', ['overlap']),
    'a late exit without work': (f'a begin 1; a fault break; {B_WORKS}; a exit 122', []),
    'a frozen client': (f'a begin 1; a fault freeze-client; {B_WORKS}; a replayed 409; a work; a exit 1', []),
    'a freeze after the overlap': (f'a begin 1; {B_WORKS}; a fault freeze-client; a work; a exit 1',
                                   ['overlap']),
    'a frozen successor': ('a begin 1; a fault break; b begin 3; b fault freeze-client; a work; a exit 1; '
                           'b exit 1', ['overlap']),
    'a write after a thaw': (f'a begin 1; a fault freeze-client; {B_WORKS}; a wrote 5; a exit 0',
                             ['stale write']),
    'a write before a freeze': (f'a begin 1; a fault freeze-client; {B_WORKS}; a wrote 2; a exit 1', []),
    'an accepted guard': (f'a begin 1; a fault freeze-client; {B_WORKS}; a replayed 200; a exit 1',
                          ['stale write']),
    'a repeated token': (f'a begin 3; a wrote 4; a exit 0; {B_WORKS}', ['token']),
    'a lower token': (f'a begin 7; a wrote 8; a exit 0; {B_WORKS}', ['token']),
    'a loss in a healthy cluster': ('a begin 1; a exit 122', ['loss without cause']),
    'a loss with a member': ('a begin 1; cluster fault kill-member; a exit 122', ['loss without cause']),
    'a loss with another job': ('b fault break; b exit 1; a begin 1; a exit 122', ['loss without cause']),
    'a loss in a restore': ('a begin 1; cluster fault restore; cluster applied restore; a exit 122', []),
    'a grant just before a restore': ('cluster fault restore; a begin 1; a exit 122', []),
    'a loss before a restore': ('a begin 1; a exit 122; cluster fault restore', ['loss without cause']),
    'a loss after a restore': ('cluster fault restore; cluster applied restore; a begin 1; a exit 122',
                               ['loss without cause']),
    'work beyond a restore': (f'a begin 1; cluster fault restore; cluster applied restore; {B_WORKS}; '
                              'a work; a exit 122', ['overlap']),
    'success without the work': ('a begin 1; a fault break; a exit 0', ['silent loss']),
    'a job that hangs': ('a begin 1; a fault break', ['hang']),
    'a waiter that hangs': (f'a fault break; {B_WORKS}', ['hang'])}


@pytest.mark.parametrize('case', CASES)
def test_the_checker_reports_exactly_the_broken_rules(case: str) -> None:
    events, rules = CASES[case]
    assert [each.rule for each in journal_of(events).violations()] == rules


def test_jobs_under_different_locks_may_overlap() -> None:
    assert not journal_of(f'a begin 5; {B_WORKS}; a wrote 6; a exit 0', lock_of_b='other').violations()


def test_a_campaign_must_apply_each_fault_and_complete_jobs_of_each_client() -> None:
    def gaps(events: str) -> int:
        return len(journal_of(events).gaps(['break', 'restore'], ['cli'], ['direct'], jobs_each=1))

    assert gaps(f'{A_THEN_B}; b applied break; cluster applied restore') == 0
    assert gaps(f'{A_THEN_B}; b fault break; cluster fault restore') == 2
    assert gaps('a begin 1; a exit 122; a applied break; cluster applied restore') == 1
