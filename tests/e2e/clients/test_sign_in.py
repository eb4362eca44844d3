"""Every client library signs in with a JWT file, and renews its access token by the same rules."""
import functools
import json
import re
import resource
import signal
import time
from collections.abc import Callable

from e2e.clients.driver import Driver, SharedSetup, in_one_cluster
from support.access import ALL_KEYS, ALL_LOCKS, AccessCluster
from support.asking import await_that
from support.jwt import JwtIssuer
from support.proxy import Fault, Rejection

SIGN_IN = b'POST /v1/access/sign-in '
SHORT_TTL = '6s'
AT_ONCE_S = 5  # A client that retries takes 15 s.

with_access_control = functools.partial(in_one_cluster, cluster=functools.partial(AccessCluster, size=1),
                                        start=AccessCluster.deny_by_default)


class Workload:
    """Has an identity, an issuer and a JWT file, which are named after the language."""

    def __init__(self, setup: SharedSetup, token_ttl: str = '15m') -> None:
        assert isinstance(setup.cluster, AccessCluster)
        self.setup, self.cluster, self.name = setup, setup.cluster, setup.language
        self.issuer = JwtIssuer(self.cluster.folder, f'https://{self.name}.example')
        self.cluster.allow(self.name, ALL_KEYS, ALL_LOCKS)
        self.call('PUT', f'access/identities/{self.name}', {'policies': [self.name]})
        self.call('PUT', f'access/issuers/{self.name}', self.issuer.document(self.name, token_ttl=token_ttl))
        self.folder, self.versions = self.cluster.folder / self.name, 0
        self.folder.mkdir()
        self.file = self.folder / 'token'
        self.file.symlink_to('..data/token')
        self.project(self.issuer.mint().encode())
        self.sent: list[bytes] = []
        self.on_sign_in: Fault | Rejection = Fault.NONE

    def call(self, method: str, target: str, body: object = None):
        return self.cluster.root.at(self.cluster.members[-1]).call(method, target, body)

    def project(self, contents: bytes | None) -> None:
        """Replaces the file as a kubelet does, by pointing a link to a new folder. None removes it."""
        self.versions += 1
        version = self.folder / f'..{self.versions}'
        version.mkdir()
        if contents is not None:
            (version / 'token').write_bytes(contents)
        (self.folder / '..new').symlink_to(version.name)
        (self.folder / '..new').rename(self.folder / '..data')

    def driver(self, **variables: str | None) -> Driver:
        def choose(request: bytes) -> Fault | Rejection:
            self.sent.append(request)
            return self.on_sign_in if request.startswith(SIGN_IN) else Fault.NONE

        driver = self.setup.driver(**{'GAVEL_JWT_FILE': str(self.file), **variables})
        driver.faults.choose = choose
        return driver

    def sign_ins(self) -> list[str]:
        return [json.loads(each.partition(b'\r\n\r\n')[2])['jwt'] for each in self.sent.copy()
                if each.startswith(SIGN_IN)]

    def used_tokens(self, part: bytes = b'') -> list[str]:
        """Returns the IDs of the tokens in the requests that contain `part`, in the order of first use."""
        found = (re.search(rb'Bearer gavel_(\w+?)_', each) for each in self.sent.copy() if part in each)
        return list(dict.fromkeys(each[1].decode() for each in found if each))

    def has_expired(self, token_id: str) -> bool:
        return token_id not in [each['id'] for each in self.call('GET', 'access/tokens')['tokens']]

    def put(self, driver: Driver) -> dict:
        return driver.ask('put', 'put', key=f'{self.name}/key', value='')


@with_access_control
def test_concurrent_first_requests_share_one_sign_in(setup: SharedSetup) -> None:
    workload = Workload(setup)
    driver = workload.driver()
    for number in range(8):
        driver.send('put', str(number), key=f'{setup.prefix}{number}', value='')
    for number in range(8):
        assert 'error' not in driver.take('done', str(number))
    jwt = workload.file.read_text()
    assert workload.sign_ins() == [jwt] and len(workload.used_tokens()) == 1
    assert b'authorization' not in workload.sent[0].lower()
    sign_in, *others = workload.sent  # Some of the puts may share a batch.
    assert jwt.encode() in sign_in and not any(jwt.encode() in each for each in others)
    assert sum(each.count(b'PUT /v1/config/') for each in others) == 8
    assert setup.metadata(f'{setup.prefix}0')['identity'] == workload.name


@with_access_control
def test_a_replaced_file_is_used_by_the_next_request(setup: SharedSetup) -> None:
    workload = Workload(setup)
    driver = workload.driver()
    jwts = [workload.issuer.mint() for _ in range(2)]
    for jwt, encoding in zip(jwts, ('ascii', 'utf-8-sig')):
        workload.project(f' {jwt}\r\n'.encode(encoding))
        assert 'error' not in workload.put(driver)
    assert workload.sign_ins() == jwts and len(workload.used_tokens()) == 2

    for unusable in None, b'', jwts[0].encode()[:30], workload.issuer.mint().encode('utf-16'):
        workload.project(unusable)
        assert 'error' not in workload.put(driver)
    assert workload.sign_ins() == jwts


@with_access_control
def test_locks_waits_watches_and_caches_outlive_several_tokens(setup: SharedSetup) -> None:
    workload, prefix = Workload(setup, SHORT_TTL), setup.prefix
    driver, held, wanted = workload.driver(), f'{prefix}held', f'{prefix}wanted'
    blocker, follower = (workload.call('POST', 'sessions', {'ttl': '10m'})['id'] for _ in range(2))
    workload.call('PUT', f'locks/{wanted}', {'session': blocker})
    driver.hold(held, 'hold', ttl=6)
    driver.send('hold', 'wait', names=[wanted], ttl=6)
    waiter, = setup.await_queue(1, wanted)
    behind = workload.cluster.root.connect()
    behind.request('PUT', f'/v1/locks/{wanted}?wait=10m', json.dumps({'session': follower}))
    assert setup.await_queue(2, wanted) == [waiter, follower]
    driver.send('watch', 'watch', prefix=prefix)
    driver.take('revision', 'watch')
    driver.cache(prefix)
    revisions: list[int] = []

    def has_outlived_three_tokens() -> bool:
        revisions.append(setup.write({f'{prefix}step': str(len(revisions))}))
        assert [each['session'] for each in setup.lock(wanted)['queue']] == [waiter, follower]
        time.sleep(0.2)  # This limits the rate of writes.
        tokens = workload.used_tokens()
        return len(tokens) > 3 and workload.has_expired(tokens[2])

    await_that('three tokens have expired', has_outlived_three_tokens, 60)

    assert len(workload.used_tokens(b'/keepalive')) >= 3
    assert 'error' not in driver.ask('await', cache='cache', revision=revisions[-1], timeout=20)
    await_that('the watch and the cache report every change', lambda: all(
        len(driver.has(*each)) >= len(revisions) for each in (('revision', 'watch'), ('change', 'cache'))))
    assert [each['number'] for each in driver.has('revision', 'watch')] == revisions
    assert [each['revision'] for each in driver.has('change', 'cache')] == revisions
    assert len(driver.has('reset', 'watch')) == 1
    workload.call('DELETE', f'sessions/{blocker}')
    assert driver.take('held', 'wait')['session'] == waiter
    assert 'error' not in driver.ask('confirm', 'hold') and driver.end('leave', 'hold') is None
    behind.close()


@with_access_control
def test_an_idle_cache_renews_its_token_before_it_expires(setup: SharedSetup) -> None:
    """After the expiry, the identity's limit on tokens could refuse the sign-in."""
    workload = Workload(setup, SHORT_TTL)
    workload.driver().cache(setup.prefix)
    await_that('a sign-in presents the current token', lambda: workload.used_tokens(SIGN_IN), 30)


@with_access_control
def test_many_waiters_keep_their_places_and_share_the_renewals(setup: SharedSetup) -> None:
    workload, name = Workload(setup, SHORT_TTL), f'{setup.prefix}deploy'
    driver = workload.driver()
    # With this limit, only eight waiters of AsyncGavel keep a request open.
    resource.prlimit(driver.process.pid, resource.RLIMIT_NOFILE, (64, 64))
    workload.call('PUT', f'locks/{name}', {'session': workload.cluster.root.open_session()})
    for number in range(11):
        driver.send('hold', str(number), names=[name], ttl=6)
    await_that('all wait', lambda: setup.lock(name)['queue_length'] == 11)
    queue, token = setup.await_queue(11, name), workload.used_tokens()[-1]
    await_that('their token has expired', lambda: workload.has_expired(token))
    assert [each['session'] for each in setup.lock(name)['queue']] == queue
    # JavaScript renews on two threads.
    assert len(workload.sign_ins()) <= 2 * len(workload.used_tokens()) + 2


@with_access_control
def test_a_revoked_token_is_replaced_until_its_issuer_is_removed(setup: SharedSetup) -> None:
    workload = Workload(setup)
    driver = workload.driver()
    driver.send('watch', 'watch', prefix=setup.prefix)
    driver.take('revision', 'watch')
    for count in 1, 2, 3:
        revision = workload.put(driver)['revision']
        assert driver.take('revision', 'watch')['number'] == revision
        assert len(workload.sign_ins()) == len(workload.used_tokens()) == count
        workload.call('DELETE', f'access/tokens/{workload.used_tokens()[-1]}')

    workload.call('DELETE', f'access/issuers/{workload.name}')
    assert workload.put(driver)['error'] == driver.take('ended', 'watch')['error'] == 'invalid-jwt'


@with_access_control
def test_a_request_is_repeated_only_once_after_a_401(setup: SharedSetup) -> None:
    driver, rejection = Workload(setup).driver(), Rejection(401, 'unauthenticated')
    sent = driver.faults.script(Fault.NONE, rejection, Fault.NONE, rejection)
    assert driver.ask('get', key='a')['error'] == 'unauthenticated'
    assert [each.startswith(SIGN_IN) for each in sent] == [True, False, True, False]


@with_access_control
def test_a_token_is_used_until_it_expires_while_its_renewal_fails(setup: SharedSetup) -> None:
    workload = Workload(setup, SHORT_TTL)
    driver = workload.driver()
    assert 'error' not in workload.put(driver)
    expired = workload.issuer.mint(lifetime=-3600)
    workload.project(expired.encode())
    for _ in range(5):
        assert 'error' not in workload.put(driver)
    assert expired in workload.sign_ins() and len(workload.used_tokens()) == 1

    await_that('the token has expired', lambda: workload.has_expired(workload.used_tokens()[0]))
    assert workload.put(driver)['error'] == 'invalid-jwt'
    assert driver.log().count('was not renewed') == 1 and expired not in driver.log()

    workload.project(workload.issuer.mint().encode())
    assert 'error' not in workload.put(driver)


@with_access_control
def test_a_request_succeeds_although_the_renewal_gets_no_response(setup: SharedSetup) -> None:
    workload = Workload(setup)
    driver = workload.driver()
    assert 'error' not in workload.put(driver)
    workload.on_sign_in = Fault.HANG
    workload.project(workload.issuer.mint().encode())
    driver.send('get', 'renewing', key='a')
    await_that('the renewal is sent', lambda: len(workload.sign_ins()) == 2)
    assert 'error' not in workload.put(driver) and not driver.has('done', 'renewing')
    assert 'error' not in driver.take('done', 'renewing')
    assert 'error' not in workload.put(driver) and len(workload.sign_ins()) == 2


@with_access_control
def test_a_watch_outlives_tokens_that_are_shorter_than_its_polls(setup: SharedSetup) -> None:
    workload = Workload(setup, '1s')
    driver = workload.driver()
    driver.send('watch', 'watch', prefix=setup.prefix)
    driver.take('revision', 'watch')
    await_that('four tokens are used', lambda: len(workload.used_tokens()) >= 4 or driver.events)
    revision = setup.write({f'{setup.prefix}key': ''})
    assert driver.take('revision', 'watch')['number'] == revision


def expect_prompt_error(ask: Callable[[], dict], code: str, *words: str) -> str:
    began = time.monotonic()
    result = ask()
    assert result['error'] == code and all(each in result['message'] for each in words), result
    assert result['heard'] - began < AT_ONCE_S
    return str(result['message'])


@with_access_control
def test_an_unusable_jwt_causes_an_error_that_names_the_file_but_not_the_jwt(setup: SharedSetup) -> None:
    workload = Workload(setup)
    driver, mint = workload.driver(), workload.issuer.mint
    put, file, valid = functools.partial(workload.put, driver), str(workload.file), mint()
    workload.project(None)
    assert put()['error'] == 'bad-file'  # This also waits until the driver has started.
    for contents, cause in ((None, 'cannot be read'), (b'', 'is empty'), (b'\n', 'is empty'),
                            (b'gavel_0123456789abcdef_' + b'0' * 64, 'one JWT'),
                            (f'{valid}\n{valid}'.encode(), 'one JWT'),
                            (valid.encode() + b'A' * 20_000, '16 KiB')):
        workload.project(contents)
        assert valid not in expect_prompt_error(put, 'bad-file', file, cause)
    assert not workload.sent

    stranger = JwtIssuer(setup.cluster.folder, workload.issuer.issuer)
    for jwt in mint(lifetime=-3600), mint({'aud': 'other'}), stranger.mint():
        workload.project(jwt.encode())
        assert jwt not in expect_prompt_error(put, 'invalid-jwt', file)
    driver.send('hold', names=[f'{setup.prefix}deploy'])
    assert driver.take('ended')['error'] == 'invalid-jwt'
    assert not workload.used_tokens()

    mistaken = workload.put(workload.driver(GAVEL_JWT_FILE=valid))
    assert mistaken['error'] == 'bad-file' and valid.split('.')[2] not in mistaken['message']
    as_token = workload.put(workload.driver(GAVEL_JWT_FILE=None, GAVEL_TOKEN_FILE=file))
    assert as_token['error'] == 'bad-file' and 'GAVEL_JWT_FILE' in as_token['message']


@with_access_control
def test_an_option_overrides_the_environment_and_two_credentials_conflict(setup: SharedSetup) -> None:
    workload = Workload(setup)
    jwt, token = str(workload.file), workload.folder / 'ordinary'
    token.write_text(workload.cluster.token_for(workload.name).token)
    assert 'error' not in workload.put(workload.driver(GAVEL_TEST_TOKEN_FILE=str(token)))
    for variables, cause in (
            ({'GAVEL_TOKEN_FILE': str(token)}, 'cannot be used together'),
            ({'GAVEL_TEST_TOKEN_FILE': str(token), 'GAVEL_TEST_JWT_FILE': jwt}, 'cannot be used together'),
            ({'GAVEL_ENDPOINTS': f'http://0.0.0.0:{setup.cluster.members[0].port}'}, 'requires an https://')):
        assert cause in workload.put(workload.driver(**variables))['message']
    assert not workload.sign_ins()
    driver = workload.driver(GAVEL_JWT_FILE=None, GAVEL_TOKEN_FILE=str(token), GAVEL_TEST_JWT_FILE=jwt)
    assert 'error' not in workload.put(driver) and len(workload.sign_ins()) == 1


@functools.partial(in_one_cluster, cluster=AccessCluster, start=AccessCluster.deny_by_default)
def test_a_sign_in_fails_over_from_a_member_that_freezes_or_is_down(setup: SharedSetup) -> None:
    workload, first = Workload(setup), setup.cluster.members[0]
    setup.together(lambda: first.send(signal.SIGSTOP))
    driver = workload.driver()
    driver.send('put', key=f'{setup.prefix}key', value='')
    await_that('the sign-in is sent', workload.sign_ins)
    assert 'error' not in driver.take('done') and len(workload.sign_ins()) >= 2

    setup.together(first.kill)
    driver = workload.driver()
    sent = driver.faults.script(Fault.LOSE_RESPONSE)
    driver.hold(f'{setup.prefix}deploy')
    assert sent[0].startswith(SIGN_IN) and sent[1].startswith(SIGN_IN) and driver.end() is None
