"""Each benchmark completes a short run. The figures depend on the machine, so they are not checked."""
import re
import sys

from support.member import SLOW
from support.run import check


def benchmark(run, folder, program, arguments, *more):
    output = check(sys.executable, f'bench/{program}', *arguments.split(), *more, '--bin', run.programs,
                   '--dir', folder)
    assert 'Traceback' not in output  # An exception in a thread does not change the exit code.
    return output


def test_heavy_clients_cause_no_rejection_for_a_light_one(run, tmp_path):
    timeouts = ['--gaveld-options=--election-timeout=8s --request-timeout=60s'] if SLOW else []
    output = benchmark(run, tmp_path, 'neighbours', 'large-puts=100 --seconds 3 --report-only', *timeouts)
    assert re.search(r'refused 0, .* heavy {"20', output, re.S), output


def test_the_minimal_members_serve_every_scenario(run, tmp_path):
    output = benchmark(run, tmp_path, 'compare',
                       '--systems bound --keys 1000 --scenarios put,get,lock,handoff,watch --duration 200ms')
    assert re.search(r'handoff 16 +/s +\d.*watch 1000 +/s +\d', output, re.S), output
    assert 'note:' not in output


def test_the_load_outlasts_restarts_of_a_follower(run, tmp_path):
    output = benchmark(run, tmp_path, 'compare', '--systems gavel --scenarios restart --restart-keys 1000 '
                       '--restart-value-size 1000 --kills 2 --between-kills 0.3')
    assert re.search(r'under full load, longest +s +\d', output), output


def test_no_lock_of_a_small_fleet_has_two_holders_through_two_leader_kills(run, tmp_path):
    output = benchmark(run, tmp_path, 'sustained',
                       'fleet --clients 80 --watchers 8 --interval 1s --duration 5s')
    assert re.search(r'including the wait: [1-9].*wrong events 0,.*'
                     r'two holders 0, stale tokens 0, repeated puts 0,', output, re.S), output
