"""Each benchmark completes a short run. The figures depend on the machine, so they are not checked."""
import json
import re
import sys

from support.cluster import Cluster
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
                       '--systems bound --keys 1000 --scenarios put,get,lock,handoff,watch --duration 200ms',
                       '--rounds=1', '--warm-up-writes=0', '--warm-up-seconds=0')
    assert re.search(r'handoff 16 +/s +\d.*watch 1000 +/s +\d', output, re.S), output
    assert 'note:' not in output


def test_a_comparison_warms_up_before_its_first_figure(run, tmp_path):
    output = benchmark(run, tmp_path, 'compare', '--systems gavel --scenarios put-spread,lock-in-session '
                       '--keys 1000 --duration 1s --rounds 1 --warm-up-writes 2000 --warm-up-seconds 2')
    writes, seconds = re.search(r'warmed up with ([\d,]+) writes in (\d+) s', output).groups()
    assert int(writes.replace(',', '')) >= 2000 and int(seconds) >= 2
    assert re.search(r'put-spread 256 +/s +\d.*lock-in-session 256 +/s +\d', output, re.S), output


def test_all_keys_of_a_mass_expiry_expire(run, tmp_path):
    output = benchmark(run, tmp_path, 'expiry', '--keys 1000 --ttl 2')
    assert re.search(r'with a TTL: .* keys/s.*1,000 keys expired', output, re.S), output


def test_the_watcher_of_a_load_gets_every_write(run):
    with Cluster(run) as cluster:
        cluster.start()
        output = check(run.programs / 'gavel-bench', 'fill', '--watched', '--json', '--keys=500',
                       f'--endpoint=127.0.0.1:{cluster.members[0].port}')
    result, = json.loads(output)
    assert (result['operations'], result['watched_events']) == (500, 500)


def test_the_load_outlasts_restarts_of_a_follower(run, tmp_path):
    output = benchmark(run, tmp_path, 'compare', '--systems gavel --scenarios restart --restart-keys 1000 '
                       '--restart-value-size 1000 --kills 2 --between-kills 0.3')
    assert re.search(r'under full load, longest +s +\d', output), output


def test_no_lock_of_a_small_fleet_has_two_holders_through_two_leader_kills(run, tmp_path):
    output = benchmark(run, tmp_path, 'sustained',
                       'fleet --clients 80 --watchers 8 --interval 1s --duration 5s')
    assert re.search(r'including the wait: [1-9].*wrong events 0,.*'
                     r'two holders 0, stale tokens 0, repeated puts 0,', output, re.S), output
