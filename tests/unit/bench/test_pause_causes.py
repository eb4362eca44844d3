"""Tests bench/causes.py with synthetic perf records."""
import importlib
import sys
import unittest
from collections.abc import Container
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / 'bench'))
causes = importlib.import_module('causes')


def line(name: str, thread: int, core: int, ms: float, event: str) -> str:
    return f'{name:>16} {thread:6} [{core:03}] {7 + ms / 1000:12.6f}: {event:>30}: '


def samples(core: int, name: str = 'swapper', without: Container[int] = ()) -> list[str]:
    return [line(name, 0, core, ms, 'cpu-clock/period=1000000/') for ms in range(50) if ms not in without]


def call(name: str, thread: int, begin: float, end: float, which: str = 'fdatasync') -> list[str]:
    return [line(name, thread, 0, begin, f'syscalls:sys_enter_{which}'),
            line(name, thread, 1, end, f'syscalls:sys_exit_{which}')]


def shares(*lines: str) -> Any:
    """Returns the shares of a response that lasts from 10 to 30 ms."""
    return causes.Trace(lines, majority=2).shares_of((7.010, 7.030))


def in_ms(*lines: str) -> list[int]:
    return [round(1000 * each) for each in shares(*lines)[:5]]


IDLE = samples(0) + samples(1)
TWO_SLOW_LOGS = call('gaveld-log', 1, 12, 24) + call('gaveld-log', 2, 14, 28)


class Causes(unittest.TestCase):
    def test_a_core_without_samples_is_the_machine_and_two_count_once(self) -> None:
        self.assertEqual(in_ms(*samples(0, without=range(12, 20)), *samples(1, without=range(15, 22))),
                         [10, 0, 0, 0, 10])

    def test_the_disk_holds_up_only_while_most_logs_wait(self) -> None:
        self.assertEqual(in_ms(*IDLE, *call('gaveld-log', 1, 12, 24)), [0, 0, 0, 0, 20])
        self.assertEqual(in_ms(*IDLE, *TWO_SLOW_LOGS), [0, 0, 0, 10, 10])

    def test_quick_syncs_are_no_excuse(self) -> None:
        self.assertEqual(in_ms(*IDLE, *call('gaveld-log', 1, 12, 13.5), *call('gaveld-log', 2, 12, 13.5)),
                         [0, 0, 0, 0, 20])

    def test_a_slow_sync_beside_a_commit_is_gavels_own(self) -> None:
        lines = *IDLE, *TWO_SLOW_LOGS, *call('gaveld-state', 3, 20, 40, 'sync_file_range')
        self.assertEqual(in_ms(*lines), [0, 4, 0, 6, 10])
        self.assertAlmostEqual(shares(*lines).own, 0.014)

    def test_the_keeper_is_told_apart_and_a_commit_comes_first(self) -> None:
        lines = *IDLE, *TWO_SLOW_LOGS, *call('gaveld-keeper', 3, 5, 18, 'pwrite64')
        self.assertEqual(in_ms(*lines), [0, 0, 4, 6, 10])
        self.assertAlmostEqual(shares(*lines).own, 0.014)
        self.assertEqual(in_ms(*lines, *call('gaveld-state', 4, 17, 20)), [0, 3, 3, 4, 10])

    def test_a_write_is_no_sync_of_a_log(self) -> None:
        self.assertEqual(causes.Trace(call('gaveld-log', 1, 12, 24, 'pwrite64'), majority=2).syncs, [])

    def test_the_journals_write_counts_to_its_sync(self) -> None:
        lines = [line('gaveld-log', 1, 0, 12, 'syscalls:sys_enter_pwritev'), *call('gaveld-log', 1, 23, 24),
                 *call('gaveld-log', 1, 30, 31)]
        self.assertEqual(causes.Trace(lines, majority=2).syncs, [(7.012, 7.024), (7.030, 7.031)])

    def test_a_sync_in_a_paused_machine_is_not_the_disk(self) -> None:
        self.assertEqual(in_ms(*samples(0), *samples(1, without=range(14, 24)), *TWO_SLOW_LOGS),
                         [10, 0, 0, 0, 10])

    def test_the_rest_names_its_threads(self) -> None:
        found = shares(*samples(0, 'Web Content'), *samples(1, without=range(5, 20)))
        self.assertEqual(found.threads.keys(), {'Web Content', 'idle'})
        self.assertAlmostEqual(found.threads['Web Content'], 10, delta=1)

    def test_an_answer_beyond_the_record_is_noticed(self) -> None:
        trace = causes.Trace(IDLE, majority=2)
        self.assertTrue(trace.has((7.010, 7.030)))
        self.assertFalse(trace.has((7.040, 7.060)))
