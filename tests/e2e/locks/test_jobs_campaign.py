"""Five hosts with skewed clocks start two jobs in each period, while members and jobs are killed."""
import json
import math
import os
import subprocess
import time
from collections import Counter, defaultdict
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime
from typing import Any

import pytest

from support.asking import await_that
from support.cluster import Cluster
from support.run import Run

PERIOD_S = 2
# Each host starts its jobs this long after the period, and its programs see a clock that is hours off.
HOSTS = [(-0.3, -90_000), (-0.1, 7_200), (0, 0), (0, -3_600), (0.6, 200_000)]
ATTEMPTS = {'periodic': 1, 'labelled': 3}
FATES = {'succeed': 70, 'fail': 14, 'die': 6, 'hang': 4, 'crash': 6}
# With `crash`, the job kills its gavel, and the lock passes on only after the TTL.
JOB = '''
write() { echo "$GAVEL_LOCK_TOKEN $GAVEL_RUN_LABEL $GAVEL_RUN_ATTEMPT $HOST_PID $1" >>"$GAVEL_LOCK_NAME"; }
write start
sleep 0.1
case $1 in
    succeed) write 0 ;;
    fail) write 3; exit 3 ;;
    die) write 137; kill -KILL $$ ;;
    hang) sleep 60 ;;
    crash) kill -KILL "$HOST_PID"; sleep 60 ;;
esac
'''


@dataclass(frozen=True)
class Invocation:
    job: str
    period: int
    pid: int
    code: int
    printed: str
    began: float
    ended: float


@dataclass
class Written:
    """Is what one run of a job has written to its journal."""
    label: str
    attempt: int
    pid: int
    code: int | None = None


def invoke(cluster: Cluster, job: str, period: int, host: int, at: float, fate: str) -> Invocation:
    late_s, seconds_ago = HOSTS[host]
    time.sleep(max(0, at + late_s - time.time()))
    members = cluster.members[host % 3:] + cluster.members[:host % 3]
    environment = {**os.environ, 'GAVEL_ENDPOINTS': ','.join(f'127.0.0.1:{each.port}' for each in members),
                   'LD_PRELOAD': str(cluster.run.programs / 'wall-clock.so'),
                   'GAVEL_SECONDS_AGO': str(seconds_ago)}
    label = f'--every={PERIOD_S}s' if job == 'periodic' else f'--once=period-{period}'
    began = time.time()
    with subprocess.Popen(['sh', '-c', 'HOST_PID=$$ exec "$@"', 'sh', str(cluster.run.programs / 'gavel'),
                           'lock', job, label, f'--attempts={ATTEMPTS[job]}', '--ttl=3s', '--hold-at-most=1s',
                           '--', 'sh', '-c', JOB, 'sh', fate],
                          env=environment, cwd=cluster.folder, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
        printed = process.communicate()[0]
    return Invocation(job, period, process.pid, process.returncode, printed, began, time.time())


def play(cluster: Cluster, periods: int) -> tuple[list[Invocation], int]:
    """Returns all invocations, and how many members were killed."""
    chance, kills = cluster.run.chance, 0
    first = math.ceil(time.time() / PERIOD_S + 0.5) * PERIOD_S
    started: list[Future[Invocation]] = []
    with ThreadPoolExecutor(periods * len(ATTEMPTS) * len(HOSTS)) as pool:
        for period in range(periods):
            at = first + period * PERIOD_S
            for job in ATTEMPTS:
                for host, fate in enumerate(chance.choices([*FATES], [*FATES.values()], k=len(HOSTS))):
                    started.append(pool.submit(invoke, cluster, job, period, host, at, fate))
            # Members die while the hosts acquire, run and release.
            time.sleep(max(0, at + chance.uniform(-0.4, 0.6) - time.time()))
            victims = chance.sample(cluster.members, chance.choices([0, 1, 3], [65, 30, 5])[0])
            for member in victims:
                member.kill()
            kills += len(victims)
            time.sleep(max(0, at + PERIOD_S / 2 - time.time()))
            for member in victims:
                member.start()
        cluster.start()
    return [each.result() for each in started], kills


def read_journal(cluster: Cluster, job: str) -> dict[int, Written]:
    lines = [line.split() for line in (cluster.folder / job).read_text().splitlines()]
    tokens = [int(line[0]) for line in lines]
    assert tokens == sorted(tokens), f'two runs of {job} have overlapped'
    written: dict[int, Written] = {}
    for token, label, attempt, pid, what in lines:
        if what == 'start':
            assert int(token) not in written
            written[int(token)] = Written(label, int(attempt), int(pid))
        else:
            written[int(token)].code = int(what)
    return written


def read_records(cluster: Cluster, job: str) -> dict[int, Any]:
    """Returns the runs by their tokens, oldest first."""
    member = cluster.members[0]
    await_that('the last run has ended',
               lambda: member.ask('GET', f'/v1/locks/{job}').json().get('held') is False)
    shown = subprocess.check_output([cluster.run.programs / 'gavel', f'--endpoint=127.0.0.1:{member.port}',
                                     '-o', 'json', 'locks', 'show', job, '--runs=1000'])
    return {each['token']: each for each in reversed(json.loads(shown)['job']['runs'])}


def host_of(record: Any, hosts: list[Invocation]) -> Invocation:
    """A long campaign may use a process ID twice."""
    pid, started = int(record['host'].rsplit(':', 1)[1]), datetime.fromisoformat(record['started_at'])
    return min((each for each in hosts if each.pid == pid),
               key=lambda each: abs(each.began - started.timestamp()))


def without_record(hosts: list[Invocation], records: dict[int, Any]) -> set[Invocation]:
    return set(hosts) - {host_of(each, hosts) for each in records.values()}


def could_have(host: Invocation, label: str) -> bool:
    if host.job == 'labelled':
        return label == f'period-{host.period}'
    # The members have the test's clock. The last quarter of a period counts for the next.
    start = datetime.fromisoformat(label).timestamp()
    return start % PERIOD_S == 0 and host.began - PERIOD_S < start <= host.ended + PERIOD_S / 4


def check_records(records: dict[int, Any], journal: dict[int, Written], hosts: list[Invocation]) -> None:
    assert journal.keys() <= records.keys(), 'a job has run without a record'
    for token, record in records.items():
        host = host_of(record, hosts)
        written, code = journal.get(token), record.get('exit_code')
        story = record, written, host
        assert not written or (written.label, written.attempt, written.pid) == (
            record['label'], record['attempt'], host.pid), story
        assert could_have(host, record['label']), story
        if code is None:
            # An interruption has a cause that its host has seen, unless that has crashed.
            assert record['state'] == 'interrupted' and (host.code < 0 or host.printed), story
        else:
            assert record['state'] == ('failed' if code else 'succeeded') and host.code in (code, 122), story
            assert code == 114 or (written and written.code == code), story
    for host in without_record(hosts, records):
        assert (host.code, host.printed) == (0, '') or host.code == 122, host


def check_labels(job: str, records: dict[int, Any], hosts: list[Invocation]) -> int:
    """Returns the number of labels."""
    by_label = defaultdict(list)
    for record in records.values():
        by_label[record['label']].append(record)
    for runs in by_label.values():
        assert [each['attempt'] for each in runs] == list(range(1, len(runs) + 1)), runs
        assert len(runs) <= ATTEMPTS[job] and all(each['state'] != 'succeeded' for each in runs[:-1]), runs
    finished = [label for label, runs in by_label.items()
                if len(runs) == ATTEMPTS[job] or runs[-1]['state'] == 'succeeded']
    # A host that loses the lock before the start returns its attempt, and the others may have left.
    returned = [each for each in without_record(hosts, records) if each.code == 122]
    for host in (each for each in hosts if each.code == 0):
        assert any(could_have(host, label) for label in finished) or any(
            each.began < host.ended and host.began < each.ended for each in returned), host
    return len(by_label)


@pytest.mark.campaign
def test_each_label_runs_once_or_as_often_as_allowed_and_the_records_agree(run: Run) -> None:
    periods = 200 if run.long else 15
    with Cluster(run) as cluster:
        cluster.start()
        invocations, kills = play(cluster, periods)
        print(f'{periods} periods, {len(invocations)} invocations, {kills} members killed')
        for job in ATTEMPTS:
            hosts = [each for each in invocations if each.job == job]
            records, journal = read_records(cluster, job), read_journal(cluster, job)
            check_records(records, journal, hosts)
            labels = check_labels(job, records, hosts)
            print(f'{job}: {labels} labels, {len(journal)} jobs started,',
                  dict(Counter(each['state'] for each in records.values())))
            # A period has no label if the cluster was down throughout.
            assert labels > periods / 4
