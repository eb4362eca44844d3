"""What a command does, what members send each other and what directories hold are as the release knows."""
import json
import signal
from itertools import permutations
from pathlib import Path

from asking import await_that
from levels import gaveld_of
from parts import Run
from rig import Cluster
from usage import JSON, call, expect_one_state, let_lead, let_sessions_lapse, start, use_everything


def both_ways(run: Run) -> list[tuple[Path, ...]]:
    return list(permutations([gaveld_of(1), run.programs / 'gaveld']))


def test_members_go_from_the_release_to_this_build_and_back(run: Run) -> None:
    with Cluster(run) as cluster:
        start(cluster, *3 * [gaveld_of(1)])
        for program in run.programs / 'gaveld', gaveld_of(1):
            for member, end in zip(cluster.members, [signal.SIGKILL, signal.SIGTERM, signal.SIGKILL]):
                for each in cluster.members:
                    use_everything(cluster, each)
                member.stop(end)
                member.gaveld = program
                cluster.start()
                expect_one_state(cluster)


def test_either_program_leads_and_takes_every_kind_of_command(run: Run) -> None:
    for leading, following in both_ways(run):
        with Cluster(run) as cluster:
            start(cluster, leading, leading, following)
            let_lead(cluster.members[0])
            for member in cluster.members:
                use_everything(cluster, member)
            let_sessions_lapse(cluster.members[2])
            expect_one_state(cluster)


def test_a_keyed_write_is_repeated_at_the_other_program_and_not_done_again(run: Run) -> None:
    with Cluster(run) as cluster:
        start(cluster, gaveld_of(1), run.programs / 'gaveld', gaveld_of(1))
        for first, second in permutations(cluster.members[:2]):
            name = first.name
            token = call(first, 'PUT', f'locks/{name}?ttl=1h')['token']
            before = call(first, 'PUT', f'config/{name}/old', 1)['revision']
            fenced = {'Gavel-Lock': f'{name};token={token}'}
            writes: list[tuple[str, str, object, dict[str, str]]] = [
                ('PUT', f'config/{name}/new', 1, {'If-None-Match': '*', **fenced}),
                ('DELETE', f'config/{name}/old', None, {'If-Match': f'"{before}"'}),
                ('POST', 'transactions', {'then': [{'put': {'key': f'{name}/k', 'value': 1}}]}, {}),
                ('POST', 'rollback', {'prefix': f'{name}/', 'to_revision': before}, {}),
                ('DELETE', f'config/{name}?recursive=true', None, {}),
                ('POST', 'sessions', {'ttl': '1h'}, {}),
                ('PUT', f'locks/{name}/one?ttl=1h', None, {}),
                ('POST', 'locks', {'ttl': '1h', 'locks': [{'name': f'{name}/several'}]}, {}),
                ('DELETE', f'locks/{name}?token={token}', None, {}),
                ('PUT', f'schemas/{name}/', {'type': 'integer'}, {}),
                ('PUT', f'quotas/{name}/', {'keys': 10}, {})]
            for number, (method, target, body, headers) in enumerate(writes):
                request = (method, f'/v1/{target}', b'' if body is None else json.dumps(body).encode(),
                           {**JSON, **headers, 'Idempotency-Key': f'{name}-{number}'})
                done, repeated = first.ask(*request), second.ask(*request)
                assert done.ok and repeated.status == done.status, (target, done, repeated)
                for field in {'id', 'token'} & set(done.json()) or {'revision'}:
                    assert repeated.json()[field] == done.json()[field], (target, done, repeated)
        expect_one_state(cluster)


def test_a_member_joins_and_leaves_a_cluster_of_the_other_program(run: Run) -> None:
    for founding, joining in both_ways(run):
        with Cluster(run) as cluster:
            start(cluster, *3 * [gaveld_of(1)])  # Else the cluster would rise.
            cluster.stop()
            start(cluster, *3 * [founding])
            first, _, leaving = cluster.members
            use_everything(cluster, first)
            newcomer = cluster.add()
            start(cluster, *3 * [founding], joining)
            await_that('the newcomer votes', lambda: newcomer.status()['role'] != 'learner')
            let_lead(newcomer)
            for member, teller in (leaving, newcomer), (newcomer, first):
                use_everything(cluster, member)
                expect_one_state(cluster)
                teller.delete(f'/v1/members/{member.status()["member_id"]}?force=true')
                assert member.wait() == 0
                cluster.members.remove(member)
            expect_one_state(cluster)


def test_a_member_takes_a_snapshot_from_the_other_program_and_then_changes_its_own(run: Run) -> None:
    for giver, taker in both_ways(run):
        with Cluster(run, options=['--log-map-size=16MiB']) as cluster:
            start(cluster, giver, giver, taker)
            first, _, late = cluster.members
            late.stop()
            cluster.write('after', through=first)
            use_everything(cluster, first)
            for _ in range(40):
                cluster.write('filler', 500_000, first)
            cluster.start()
            expect_one_state(cluster)
            assert 'installed a snapshot' in late.log()

            late.kill()
            start(cluster, giver, giver, giver)

            use_everything(cluster, late)
            expect_one_state(cluster)
