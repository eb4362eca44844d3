"""Opens the data directories and backups that the binaries of frozen levels wrote (see `keep`).

This needs no build of those levels. Each cluster raises itself to the oldest served level.
"""
import json
import os
import subprocess
from datetime import datetime, timedelta
from typing import Any

import pytest

from e2e.upgrades.state import expect_kept, history_of
from e2e.upgrades.usage import await_level, expect_one_state, gavel, use_everything
from support.access import Caller
from support.cluster import Cluster
from support.levels import COMMITS, NEWEST, OLDEST_SERVED
from support.namespaces import LOOPBACK
from support.run import Run
from system.upgrades.helpers import (LAST_LEADER, OLD_VALUE, UNACKNOWLEDGED_VALUE, UNDECIDED, clock_at,
                                     expect_unequal_unapplied_tails, file_of, inspect, listen_for_features,
                                     read_responses, targets_under, with_stars, write_idempotently)

pytestmark = [pytest.mark.namespace(LOOPBACK), pytest.mark.parametrize('level', sorted(COMMITS))]


class KeptCluster(Cluster):
    """Its members have the directories of the archive from one `moment`: 'stopped' or 'killed'."""

    def __init__(self, run: Run, level: int, moment: str) -> None:
        super().__init__(run)
        self.level, self.moment = level, moment
        subprocess.run(['tar', '-xf', file_of(level), '--no-same-owner', '-C', self.folder, 'then.json',
                        'backup', moment], check=True)
        self.then = json.loads((self.folder / 'then.json').read_text())
        self.responses = with_stars(self.then[moment]['responses'])
        for number, member in enumerate(self.members):
            (self.folder / moment / member.name).rename(member.directory)
            # A randomly chosen port might be one that the directories name.
            member.port, member.peer_port = 7400 + number, self.then['peer_ports'][number]
            member.options = []
            member.environment = clock_at(run, self.then['time'])
            listen_for_features(member, level)

    def expect_data(self, when: str) -> None:
        for member in self.members:
            expect_kept(self.responses, read_responses(member, self.level), f'{member.name} {when}')

    def expect_served_level(self) -> None:
        assert {each.status()['format_level'] for each in self.members} == {max(self.level, OLDEST_SERVED)}

    def undecided_values(self) -> set[bytes]:
        targets = targets_under(UNDECIDED)
        return {member.ask('GET', target).body for member in self.members for target in targets}

    def expect_clients_continue(self) -> None:
        """A retried write is still recognised, and an access token still works."""
        then, target = self.then[self.moment], f'config/retried/{self.moment}'
        expect_kept(then['written'], write_idempotently(self.members[0], self.moment), 'the retries')
        if 'token' in then:
            reader = Caller(self.members[0], then['token'])
            assert (reader.ask('GET', target).status, reader.ask('PUT', target, 2).status) == (200, 403)

    def expect_new_writes(self) -> None:
        use_everything(self, self.members[0])
        expect_one_state(self)
        written = history_of(self.members[0], 'whole')[0]['time']
        later = datetime.fromisoformat(written) - datetime.fromisoformat(self.then['time'])
        assert later < timedelta(minutes=15), f'the clock was not set back: {written}'

    def restore(self) -> None:
        """Replaces the members with one that is restored from the backup."""
        member, backup = self.members[0], f'--backup={self.folder}/backup'
        self.members = [member]
        member.lose()
        # `anonymous` is not restricted, so `open` takes the place of `keep`.
        subprocess.run([member.gaveld, 'recover', backup, f'--make-cluster={member.directory}',
                        f'--name={member.name}', f'--peer-address={member.peer_address}', '--access=open',
                        f'--accept-loss={inspect(self.run, backup)["backup"]["cluster_id"]}'],
                       env={**os.environ, **member.environment}, check=True)


def surviving_a_restore(responses: dict[str, Any]) -> dict[str, Any]:
    """A restore creates new members and ends all sessions, with all that they held and used."""
    def is_durable(key: dict[str, Any]) -> bool:
        # The restore releases the key that a session of the Consul API holds, which changes its revision.
        return 'session' not in key and not key['key'].endswith('/held')

    kept = {field: responses.get(field) for field in ('past', 'schemas', 'policies', 'tokens')}
    return {**kept, 'keys': list(filter(is_durable, responses['keys'])),
            'quotas': [(each['prefix'], each['keys']['limit']) for each in responses['quotas']],
            'identities': [{**each, 'usage': {}} for each in responses.get('identities', [])]}


def test_a_stopped_cluster_opens_intact(run: Run, level: int) -> None:
    with KeptCluster(run, level, 'stopped') as cluster:
        cluster.start()

        cluster.expect_served_level()
        cluster.expect_data('at the first start')
        cluster.expect_clients_continue()
        cluster.expect_healthy()


def test_a_killed_cluster_opens_intact_and_can_be_upgraded(run: Run, level: int) -> None:
    with KeptCluster(run, level, 'killed') as cluster:
        expect_unequal_unapplied_tails(cluster)
        cluster.start()
        cluster.expect_data('at the first start')
        cluster.expect_clients_continue()

        gavel(cluster, 'upgrade')
        await_level(cluster, NEWEST)
        cluster.stop()
        cluster.start()

        cluster.expect_data('after the upgrade')
        cluster.expect_clients_continue()
        cluster.expect_new_writes()


def expect_to_open_without(run: Run, level: int, missing: str) -> None:
    with KeptCluster(run, level, 'killed') as cluster:
        everyone = cluster.members
        cluster.members = [each for each in everyone if each.name != missing]
        # Both members are in every quorum, so the new leader learns of all that either has accepted.
        decided = OLD_VALUE if missing == LAST_LEADER else UNACKNOWLEDGED_VALUE

        cluster.start()

        cluster.expect_served_level()
        cluster.expect_data(f'without {missing}')
        assert cluster.undecided_values() == {decided}

        cluster.members = everyone
        cluster.start()
        cluster.expect_data(f'after the return of {missing}')
        assert cluster.undecided_values() == {decided}
        expect_one_state(cluster)


@pytest.mark.campaign
def test_a_killed_cluster_opens_intact_without_one_member(run: Run, level: int) -> None:
    for missing in run.chance.sample(['n1', 'n2', 'n3'], 3 if run.long else 1):
        expect_to_open_without(run, level, missing)


def test_a_kept_backup_restores_all_but_the_sessions_and_members(run: Run, level: int) -> None:
    with KeptCluster(run, level, 'stopped') as cluster:
        assert f'format_level={level}\n'.encode() in (cluster.folder / 'backup').read_bytes()[:200]

        cluster.restore()
        cluster.start()

        restored = read_responses(cluster.members[0], level)
        expect_kept(surviving_a_restore(cluster.responses), surviving_a_restore(restored), 'restored')
        assert restored['sessions'] == []
        assert [each['value'] for each in restored['keys']] == [
            each['value'] for each in cluster.responses['keys'] if 'session' not in each]
        cluster.expect_clients_continue()
        cluster.expect_healthy()
