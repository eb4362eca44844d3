"""Provides a cluster that has one object of each kind, and the wrong spellings of their names."""
import contextlib
import json
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from support.access import ALL_KEYS, AccessCluster
from support.asking import await_that
from support.jwt import JwtIssuer
from support.run import Run

Spelling = Callable[[str], str]
MISTYPED, EMPTY, SLASH = 'mistyped', 'empty', 'leading slash'


def mistype(name: str) -> str:
    """Returns a well-formed name that nothing has."""
    if re.fullmatch(r's?[0-9a-f]+', name):
        return name[:-1] + ('1' if name[-1] == '0' else '0') if len(name) > 9 else name + '99'
    return f'{name[0]}x{name[1:]}'


WRONG: dict[str, Spelling] = {MISTYPED: mistype, EMPTY: lambda name: '', SLASH: lambda name: f'/{name}'}

# In a sample, <kind> stands for the name of the scene's object of that kind. Those that are
# no names are filled in too, but are never misspelt.
PLACEHOLDER = re.compile(r'<(\w+)>')
NO_NAMES = {'fence', 'revision', 'url'}

DATA = ['config', 'history?key=web/port', 'locks', 'sessions', 'schemas', 'quotas', 'tags', 'runs']
ACCESS = ['access/policies', 'access/identities', 'access/tokens', 'access/issuers']
# A new leader serves reads before its start is applied, so `leader_start` follows a transfer late.
VOLATILE = {'revision', 'version', 'remaining', 'expires_in', 'held_for', 'usage', 'used_at', 'request_id',
            'leader_start'}
MEMBER_FIELDS = 'member_id', 'name', 'role', 'peer_address'


def has_name(sample: str) -> bool:
    return bool(set(PLACEHOLDER.findall(sample)) - NO_NAMES)


def without_volatile(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: without_volatile(each) for name, each in value.items() if name not in VOLATILE}
    # The order of a policy's rules has no meaning.
    return sorted(map(without_volatile, value), key=json.dumps) if isinstance(value, list) else value


class Scene:
    """n1 to n3 are voters, n4 is a learner, and `spare` is a learner that does not run."""

    def __init__(self, cluster: AccessCluster) -> None:
        self.cluster, self.root = cluster, cluster.root
        self.names = {'key': 'web/port', 'tree': 'web/', 'lock': 'jobs/deploy', 'locks': 'jobs/',
                      'policy': 'readers', 'unused_policy': 'writers', 'identity': 'robot', 'issuer': 'jobs',
                      'voter': 'n3', 'learner': 'n4', 'spare': 'spare', 'new': 'newcomer', 'cluster': 'prod',
                      'voter_id': '3', 'learner_id': '4', 'source': 'old/', 'other_cluster': 'staging',
                      'tag': 'stable', 'job': 'jobs/report',
                      'url': f'http://127.0.0.1:{cluster.members[0].port}'}
        issuer = JwtIssuer(cluster.folder)
        issuer.write_jwks(cluster.folder / 'jwks.json')
        self.issuer = {'issuer': issuer.issuer, 'audience': 'gavel',
                       'keys': json.loads((cluster.folder / 'jwks.json').read_text()),
                       'rules': [{'identity': 'robot', 'claims': {'sub': 'job'}}]}
        self._expected: dict[str, Any] = {}
        self._state: dict[str, Any] = {}
        self._read_at = ''
        self.reset()

    def fill(self, sample: str, spell: Spelling = str) -> str:
        return PLACEHOLDER.sub(
            lambda found: (str if found[1] in NO_NAMES else spell)(self.names[found[1]]), sample)

    def state(self) -> dict[str, Any]:
        """Returns all that a client can change."""
        revision = self.root.ask('GET', 'schemas').headers['Gavel-Revision']
        if revision != self._read_at:
            self._read_at = revision
            self._state = {each: without_volatile(self.root.ask('GET', each).json())
                           for each in DATA + ACCESS}
            self._state['members'] = self._members()
        return self._state

    def changes(self) -> list[str]:
        """Describes how the state differs from that after the last reset."""
        return [f'{each} was {self._expected[each]} and is {value}'
                for each, value in self.state().items() if value != self._expected[each]]

    def reset(self) -> None:
        state = self.state()
        if state == self._expected:
            return
        for lists, reset in ((DATA, self._reset_data), (['members'], self._reset_members),
                             (ACCESS, self._reset_access)):
            if any(state[each] != self._expected.get(each) for each in lists):
                reset()
        self._expected = self.state()

    def _listed(self, target: str) -> list[Any]:
        found, = (each for each in self.root.call('GET', target).values() if isinstance(each, list))
        return found

    def _members(self) -> list[Any]:
        self.root.call('GET', 'schemas')  # The list of members is local, and this read makes it current.
        await_that('no change is pending', lambda: not self.root.call('GET', 'members')['pending'])
        return [{field: member[field] for field in MEMBER_FIELDS}
                for member in self.root.call('GET', 'members')['members']]

    def _reset_data(self) -> None:
        call = self.root.call
        for session in self._listed('sessions'):
            call('DELETE', f'sessions/{session["id"]}')
        for tag in self._listed('tags'):
            call('DELETE', f'tags/{tag["name"]}?prefix={tag["prefix"]}')
        for job in self._listed('runs'):
            call('DELETE', f'runs/{job["name"]}')
        for kind in 'schemas', 'quotas':
            for each in self._listed(kind):
                if each['prefix']:
                    call('DELETE', f'{kind}/{each["prefix"]}')
        self.root.ask('DELETE', 'quotas')
        for entry in self._listed('config'):
            call('DELETE', f'config/{entry["key"]}')
        call('PUT', 'schemas/web/', {'type': 'integer'})
        call('PUT', 'quotas/web/', {'keys': 3})
        call('PUT', 'quotas', {'keys': 1000})
        call('PUT', 'config/web/size', 1)
        self.names['revision'] = str(call('PUT', 'config/web/port', 1)['revision'])
        call('PUT', 'config/web/port', 2)
        call('PUT', 'tags/stable?prefix=web/')
        self.names['session'] = self.root.open_session()
        call('PUT', 'locks/jobs/report', {'session': self.names['session'], 'once': 'v1'})
        call('DELETE', f'locks/jobs/report?session={self.names["session"]}&exit_code=0')
        held = call('PUT', 'locks/jobs/deploy', {'session': self.names['session']})
        self.names['fence'] = str(held['token'])

    def _reset_members(self) -> None:
        members = self._members()
        for member in members[4:]:
            self.root.call('DELETE', f'members/{member["member_id"]}')
        for member, role in zip(members, ['voter', 'voter', 'voter', 'learner']):
            if member['role'] != role:
                change = 'promote' if role == 'voter' else 'demote'
                self.root.call('POST', f'members/{member["member_id"]}/{change}')
        self.root.call('POST', 'members',
                       {'name': 'spare', 'peer_address': '127.0.0.1:1', 'role': 'learner'})
        self.names['spare_id'] = str(self._members()[-1]['member_id'])

    def _reset_access(self) -> None:
        call = self.root.call
        for kind in 'issuers', 'identities', 'policies':
            for each in self._listed(f'access/{kind}'):
                if each['name'] != 'admin':  # It stays, like the built-in ones.
                    self.root.ask('DELETE', f'access/{kind}/{each["name"]}')
        for policy in 'readers', 'writers':
            self.cluster.allow(policy, ALL_KEYS)
        call('PUT', 'access/identities/robot', {'policies': ['readers']})
        call('PUT', 'access/issuers/jobs', self.issuer)
        caller = self.cluster.token_for('robot')
        self.names['token'] = caller.token_id
        (self.cluster.folder / 'robot.token').write_text(caller.token)


@contextlib.contextmanager
def started_scene(run: Run) -> Iterator[Scene]:
    with AccessCluster(run, options=['--alpha=8']) as cluster:
        cluster.start()
        cluster.options = []
        cluster.add('learner')
        cluster.deny_by_default()
        cluster.enrol('admin', is_operator=True)
        yield Scene(cluster)


class Exceptions:
    """Lists the wrong spellings that an input accepts, as {reason: (spellings, inputs)}."""

    def __init__(self, reasons: dict[str, tuple[list[str], list[str]]]) -> None:
        self._accepted = {(each, spelling) for spellings, inputs in reasons.values()
                          for each in inputs for spelling in spellings}

    def refused_by(self, title: str) -> dict[str, Spelling]:
        return {kind: spell for kind, spell in WRONG.items() if (title, kind) not in self._accepted}

    def unknown(self, titles: Iterable[str]) -> set[str]:
        return {title for title, _ in self._accepted} - set(titles)
