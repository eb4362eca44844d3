"""Models locks and sessions: acquires of one or several locks, with and without waits, and each release."""
import time
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote

from e2e.models.client import PATIENCE_S, Answer, Client, Request, Waiter, expect, path, same
from e2e.models.model import Event, EventGroup, Model
from e2e.models.queues import Ask, Hold, Locks, Session, Want
from e2e.models.values import render

GRANTED = '201 when granted, 200 when the session held it already (same token).'
NOT_GOT = 'Not got within `wait`: 409 `lock-held` with `holders` and `position`'
NEVER = 'Or it could not be got by waiting either: the problem says why.'
DEADLOCK = 'An acquire that would have to wait for itself is not queued but refused at once'
NEXT = 'Who waits for a lock gets it in the order of asking'
AGAIN = 'the request before it is answered at once with 409 `lock-held` and the `position`'
LEFT = 'A session that only waits leaves the queue by the same DELETE'
RELEASED = '`DELETE` lets go of the lock that a session or a token names'
FORCED = 'An operator takes a lock away from whoever holds it, or from one holder'
ENDED = '`DELETE /v1/sessions/s12` ends it at once, with 204 when all that it held is free.'
VIEW = 'Who holds the lock, who waits for it, and how it was last let go.'
LIVE = '200 if this is the live token, 409 `stale-token` if not.'
LISTED = 'List locks that are held, waited for, or remembered for their last release.'
OF_SESSION = 'One session, with the locks it holds and waits for.'
EXPIRES = 'A session does not end before its TTL'
DELAY = 'how long nobody gets a lock that this session lost by lapsing'
STILL_SO = 'By the cluster\'s word a lock has one holder, or some that share it'
ONE_CALL = 'Without a session in the body, `?ttl=` makes one in the same command'
NEVER_HEARD = 'So is the repeat of an acquire with `?ttl=` whose session ended while it waited.'

NEW = 'new'  # This stands for a session that the acquire creates.
LONG = '100s'
LONG_S = 100


@dataclass
class Waiting:
    ask: Ask
    waiter: Waiter
    maker: Request | None = None  # This is the waiting request, if it created the session.


@dataclass(frozen=True)
class Grant:
    """Records an acquire that was granted under an Idempotency-Key."""

    request: Request
    ask: Ask
    token: int


class LockUsers(Model):
    def __init__(self, client: Client, seed: int, root: str) -> None:
        super().__init__(client, seed, root)
        self.names = [root + end for end in ('a', 'a/b', 'é x', 'z')]
        self.table = Locks()
        self.waiting: list[Waiting] = []
        self.grants: list[Grant] = []
        self.groups: list[EventGroup] = []
        self.ended = 's1'
        for _ in range(3):
            self.open_session()
        self.operations = {
            'open': (3, self.one_more), 'end': (3, self.end_session), 'acquire': (30, self.acquire),
            'release': (18, self.release), 'force': (3, self.force), 'view': (6, self.view),
            'token': (4, self.check_token), 'list': (3, self.list_locks), 'session': (4, self.view_session),
            'again': (4, self.ask_again), 'repeat': (4, self.repeat), 'lapse': (0.3, self.expire)}

    def finish(self) -> None:
        """Ends all sessions, and with them all waits, and then causes one last event."""
        for name in self.names:
            self.check_lock(name)
        while self.table.sessions:
            self.end_session()
        session = self.open_session()
        ask = Ask(session, (Want(self.root + 'the end'),))
        self.be_granted(ask, self.client.send(self.request(ask, '')))

    def watched(self) -> str:
        return f'locks={quote(self.root, safe="")}'

    def expected_events(self) -> list[EventGroup]:
        return [group for group in self.groups if group[1]]

    def events(self, change: str, names: list[tuple[str, Hold]], **more: str) -> list[Event]:
        return [{'event': 'lock', 'lock': name, 'change': change, 'session': hold.session,
                 'token': hold.token, 'mode': hold.mode, **more} for name, hold in names]

    # These operations acquire locks.

    def request(self, ask: Ask, wait: str) -> Request:
        wait_s = LONG_S if wait == LONG else 0
        wants = [mode_of(want) for want in ask.wants]
        who = {'ttl': '10m'} if ask.session == NEW else {'session': ask.session}
        if len(ask.wants) > 1:
            locks: object = [{'name': want.name, **how} for want, how in zip(ask.wants, wants)]
            body: dict[str, object] = {'locks': locks}
            body.update(who)
            if wait:
                body['wait'] = wait
            return Request('POST', '/v1/locks', {}, render(body).encode(), wait_s)
        query = [f'wait={wait}'] * bool(wait)
        if 'ttl' in who:
            query.append(f'ttl={who.pop("ttl")}')
        target = f'/v1/locks/{path(ask.wants[0].name)}' + ('?' + '&'.join(query) if query else '')
        return Request('PUT', target, {}, render(who | wants[0]).encode(), wait_s)

    def draw_ask(self) -> Ask:
        count = self.chance.choice([1, 1, 1, 1, 2, 3])
        wants = []
        for name in self.chance.sample(self.names, count):
            shared = self.chance.random() < 0.5
            limit = self.table.limit(name)
            if limit is None or self.chance.random() < 0.1:
                limit = self.chance.choice([0, 0, 1, 2])
            wants.append(Want(name, shared, limit if shared else 0))
        who = [*self.table.sessions] * 4 + [self.ended, NEW]
        return Ask(self.chance.choice(who), tuple(wants))

    def acquire(self) -> None:
        ask = self.draw_ask()
        wait = self.chance.choice(['', '0s', '10ms', LONG, LONG, LONG])
        if self.table.is_waiting(ask) and not self.table.refusals(ask):
            return
        if ask.session == NEW:
            self.table.sessions[NEW] = Session(ends_with_locks=True)
        self.acquire_as(ask, wait)
        self.table.sessions.pop(NEW, None)

    def acquire_as(self, ask: Ask, wait: str) -> None:
        request = self.request(ask, wait)
        refusals = self.table.refusals(ask)
        if refusals:
            answer = self.send_keyed(request, ask)
            status = 404 if answer.code == 'session-not-found' else 409
            same(status, answer.status, NEVER)
            expect(answer.code in refusals, ' or '.join(sorted(refusals)), answer.code, NEVER)
        elif token := self.table.has_all(ask):
            answer = self.send_keyed(request, ask)
            same((200, token, ask.session), said(answer), GRANTED)
        elif self.table.is_free(ask):
            self.be_granted(ask, self.send_keyed(request, ask))
        elif wait in (LONG, '10ms') and self.table.would_deadlock(ask):
            self.check_deadlock(ask, self.send_keyed(request, ask))
        elif wait == LONG:
            self.wait_in_queue(ask, request)
        else:
            self.check_not_got(ask, self.send_keyed(request, ask))
            if wait == '10ms':
                self.table.ended_with_locks([ask.session])

    def send_keyed(self, request: Request, ask: Ask) -> Answer:
        """Sends some requests with an idempotency key, so that they can be retried later."""
        if self.chance.random() < 0.4:
            request = request.under(self.client.fresh_key())
        answer = self.checked(self.client.send(request))
        if 'Idempotency-Key' in request.headers and answer.status == 201:
            session = str(answer.json['session'])
            self.grants = [*self.grants[-10:], Grant(request, replace(ask, session=session),
                                                     int(answer.json['token']))]
        return answer

    def be_granted(self, ask: Ask, answer: Answer) -> None:
        same(201, answer.status, GRANTED)
        token = self.grown(answer, int(answer.json['token']))
        if ask.session == NEW:
            ask = replace(ask, session=str(answer.json['session']))
            same(f's{token}', ask.session, ONE_CALL)
            self.table.sessions[ask.session] = Session(ends_with_locks=True)
        same((201, token, ask.session), said(answer), GRANTED)
        self.table.grant(ask, token)
        self.groups.append((token, self.acquired([ask])))

    def acquired(self, asks: list[Ask]) -> list[Event]:
        holds = [(want.name, self.table.lock(want.name).hold(ask.session))
                 for ask in asks for want in ask.wants]
        return self.events('acquired', [(name, hold) for name, hold in holds if hold])

    def check_not_got(self, ask: Ask, answer: Answer) -> None:
        same((409, 'lock-held'), (answer.status, answer.code), NOT_GOT)
        name = answer.json.get('lock', ask.wants[0].name)
        lock = self.table.lock(name)
        same(len(lock.holds), answer.json.get('holder_count'), NOT_GOT)
        # Holders that one command granted have all held the lock equally long.
        longest = [{'session': hold.session, 'token': hold.token} for hold in lock.holds
                   if hold.token == lock.holds[0].token]
        got = answer.json['holders']
        expect(got == [] if not longest else len(got) == 1 and got[0] in longest, longest, got, NOT_GOT)

    def check_deadlock(self, ask: Ask, answer: Answer) -> None:
        same((409, 'deadlock'), (answer.status, answer.code), DEADLOCK)
        cycle = answer.json['cycle']
        same(ask.session, cycle[0]['session'], DEADLOCK)
        for step, after in zip(cycle, [*cycle[1:], cycle[0]]):
            lock = self.table.lock(step['lock'])
            waits = step['session'] == ask.session or lock.waits(step['session'])
            ahead = lock.hold(after['session']) or lock.waits(after['session'])
            expect(bool(waits and ahead), 'a wait for the next one', step, DEADLOCK)

    def wait_in_queue(self, ask: Ask, request: Request) -> None:
        """Returns once the request is in the queue, so that all later requests queue after it."""
        maker = request.under(self.client.fresh_key()) if ask.session == NEW else None
        waiter = Waiter(self.client, maker or request)
        end = time.monotonic() + PATIENCE_S
        name = ask.wants[0].name
        place = len(self.table.lock(name).queue)
        while waiter.outcome is None:
            queue = self.send('GET', f'/v1/locks/{path(name)}').json['queue']
            if len(queue) > place:
                break
            expect(time.monotonic() < end, 'a place in the queue', 'none', NOT_GOT)
        else:
            expect(False, 'no answer yet, for the lock is not free', waiter.outcome, NEXT)
        if ask.session == NEW:
            ask = replace(ask, session=str(queue[place]['session']))
            self.table.sessions[ask.session] = Session(ends_with_locks=True)
        same(ask.session, queue[place]['session'], NEXT)
        self.table.enqueue(ask)
        self.waiting.append(Waiting(ask, waiter, maker))

    def ask_again(self) -> None:
        """A second request keeps the place in the queue.

        This is skipped under faults, because the first request would itself be retried when a member dies.
        """
        if not self.waiting or self.client.disturbed:
            return
        old = self.chance.choice(self.waiting)
        positions = {self.table.lock(want.name).queue.index(old.ask) + 1 for want in old.ask.wants}
        waiter = Waiter(self.client, self.request(old.ask, LONG))
        answer = self.checked(old.waiter.answer(AGAIN))
        self.refusal(answer, 409, 'lock-held', AGAIN)
        expect(answer.json['position'] in positions, f'position in {positions}', answer, AGAIN)
        old.waiter, old.maker = waiter, None

    def repeat(self) -> None:
        """A retry returns the original grant, but never reports a released lock as held."""
        if not self.grants:
            return
        grant = self.chance.choice(self.grants)
        answer = self.checked(self.client.send(grant.request))
        live = self.table.has_all(grant.ask) == grant.token
        if live or answer.status < 400:
            same((201, grant.token, grant.ask.session) if live else 'a problem', said(answer), STILL_SO)

    # These operations release locks.

    def freed(self, revision: int | None, events: list[Event]) -> None:
        """Records that a command released something. The same command grants it to the next waiter."""
        sessions = [event['session'] for event in events]
        if revision is None and (following := self.table.next_one()):
            revision = int(self.answer_of(following).json.get('token', 0))
        granted = self.table.serve(revision or 0)
        for ask in granted:
            answer = self.answer_of(ask)
            same((201, revision, ask.session), said(answer), NEXT)
            self.waiting = [each for each in self.waiting if each.ask != ask]
        self.newest = max(self.newest, revision or 0)
        self.table.ended_with_locks(sessions)
        self.groups.append((revision, events + self.acquired(granted)))

    def answer_of(self, ask: Ask) -> Answer:
        waiting = next(each for each in self.waiting if each.ask == ask)
        return self.checked(waiting.waiter.answer(NEXT))

    def release(self) -> None:
        name = self.chance.choice(self.names)
        lock = self.table.lock(name)
        mine = [hold.session for hold in lock.holds] + [ask.session for ask in lock.queue]
        if not self.table.sessions and not mine:
            return
        session = self.chance.choice(mine if mine and self.chance.random() < 0.9
                                     else [*self.table.sessions, self.ended])
        hold, waiting = lock.hold(session), lock.waits(session)
        query = f'session={session}'
        if hold and self.chance.random() < 0.5:
            alone = sum(each.token == hold.token for each in lock.holds) == 1
            query = f'token={hold.token}' + ('' if alone else f'&{query}')
        answer = self.send('DELETE', f'/v1/locks/{path(name)}?{query}')
        if hold:
            revision = self.changed(answer, RELEASED)
            same(True, answer.json.get('released'), RELEASED)
            gone = self.table.release(name, session, 'released')
            self.freed(revision, self.events('released', [(name, gone)]))
        elif waiting:
            revision = self.changed(answer, LEFT)
            same(True, answer.json.get('left_queue'), LEFT)
            self.stop_waiting(waiting, {'lock-held', 'not-holder', 'session-not-found'}, LEFT)
            self.freed(revision, [])
            self.table.ended_with_locks([session])
        else:
            self.refusal(answer, 409, 'not-holder', RELEASED)

    def stop_waiting(self, ask: Ask, codes: set[str], sentence: str) -> None:
        answer = self.answer_of(ask)
        expect(answer.code in codes, ' or '.join(sorted(codes)), answer, sentence)
        self.waiting = [each for each in self.waiting if each.ask != ask]
        self.table.leave(ask)

    def force(self) -> None:
        name = self.chance.choice(self.names)
        lock = self.table.lock(name)
        if not lock.holds:
            return
        target = f'/v1/locks/{path(name)}?force=true&ask_first=false'
        same(400, self.send('DELETE', target).status, 'A `reason` is needed.')
        one = self.chance.choice(lock.holds) if self.chance.random() < 0.5 else None
        target += '&reason=hangs%20%C3%A9&author=ada' + (f'&session={one.session}' if one else '')
        revision = self.changed(self.send('DELETE', target), FORCED)
        gone = [(name, self.table.release(name, hold.session, 'forced'))
                for hold in list(lock.holds) if one in (None, hold)]
        self.freed(revision, self.events('broken', gone, author='ada', comment='hangs é'))

    # These operations open and end sessions.

    def one_more(self) -> None:
        self.open_session()

    def open_session(self) -> str:
        if len(self.table.sessions) > 6:
            return ''
        body: dict[str, object] = {'ttl': '10m'}
        ends_with_locks = self.chance.random() < 0.2
        body |= {'ends_with_locks': True} if ends_with_locks else {}
        answer = self.send('POST', '/v1/sessions', {}, render(body).encode())
        same(201, answer.status, 'Make a session.')
        session = str(answer.json['id'])
        self.grown(answer, int(session[1:]))
        self.table.sessions[session] = Session(ends_with_locks)
        return session

    def end_session(self) -> None:
        if not self.table.sessions:
            return
        session = self.chance.choice([*self.table.sessions])
        same(204, self.send('DELETE', f'/v1/sessions/{session}').status, ENDED)
        for name in self.table.awaited(session):
            waiting = self.table.lock(name).waits(session)
            if waiting:
                self.end_wait(waiting)
        gone = self.table.release_all(session, 'ended')
        self.ended = session
        self.freed(None, self.events('released', gone))

    def end_wait(self, ask: Ask) -> None:
        """Checks the response to a waiter whose session has ended."""
        codes = {'session-not-found', 'lock-held'}
        maker = next(each.maker for each in self.waiting if each.ask == ask)
        if maker and self.client.disturbed:
            codes.add('stale-token')  # Its member may have died, and then this is the response to a retry.
        self.stop_waiting(ask, codes, ENDED)
        if maker:
            self.refusal(self.checked(self.client.send(maker)), 409, 'stale-token', NEVER_HEARD)

    def expire(self) -> None:
        """Keeps a session alive for a while, and lets it expire while another session waits for its lock."""
        if self.client.disturbed:
            return  # A response may arrive too late to show what happened; leases.py covers that.
        delay_s = self.chance.choice([0, 0.5, 60])
        name = self.root + 'lapse'
        lock = f'/v1/locks/{path(name)}'
        body = render({'ttl': '1s', 'lock_delay': f'{delay_s}s'}).encode()
        kept = time.monotonic()
        session = str(self.send('POST', '/v1/sessions', {}, body).json['id'])
        answer = self.send('PUT', lock, {}, render({'session': session}).encode())
        if answer.status == 404 and time.monotonic() > kept + 1:
            return
        self.table.sessions[session] = Session()
        self.be_granted(Ask(session, (Want(name),)), answer)
        if self.chance.random() < 0.5:
            sent = time.monotonic()
            answer = self.send('POST', f'/v1/sessions/{session}/keepalive')
            kept = sent if answer.status == 200 else kept
        heir = Ask(self.open_session() or self.chance.choice([*self.table.sessions][:-1]), (Want(name),))
        mine = render({'session': heir.session}).encode()
        if delay_s == 60:
            self.end_delay(lock, mine)
        answer = self.send('PUT', f'{lock}?wait=30s', {}, mine, 30)
        lasted = time.monotonic() - kept
        same(201, answer.status, 'A client dies with a lock: the next waiter gets it with a higher token')
        least_s = 1 + delay_s % 60
        expect(lasted >= least_s, f'{least_s} s or more', f'{lasted:.3f} s', DELAY if delay_s else EXPIRES)
        [(_, hold)] = self.table.release_all(session, 'expired')
        expired = self.events('expired', [(name, hold)])
        self.ended = session
        if delay_s:
            self.groups.append((None, expired))
            expired = []
        if delay_s == 60:
            self.table.lock(name).last = (session, hold.token, 'expired')
            self.groups.append((None, self.events('delay_ended', [(name, hold)], author='ada',
                                                  comment='enough')))
        self.table.grant(heir, self.grown(answer, int(answer.json['token'])))
        self.groups.append((self.newest, expired + self.acquired([heir])))
        self.check_lock(name)
        revision = self.changed(self.send('DELETE', f'{lock}?session={heir.session}'), RELEASED)
        gone = self.table.release(name, heir.session, 'released')
        self.freed(revision, self.events('released', [(name, gone)]))

    def end_delay(self, lock: str, mine: bytes) -> None:
        """No session gets the lock until an operator ends the lock-delay."""
        end = time.monotonic() + PATIENCE_S
        while 'delay' not in self.send('GET', lock).json:
            expect(time.monotonic() < end, 'a delay', 'none', DELAY)
            time.sleep(0.01)
        self.refusal(self.send('PUT', lock, {}, mine), 409, 'lock-held', DELAY, holder_count=0)
        answer = self.send('DELETE', f'{lock}?force=true&ask_first=false&reason=enough&author=ada')
        same(200, answer.status, 'it also ends a lock-delay')

    # These operations read locks and sessions.

    def view(self) -> None:
        self.check_lock(self.chance.choice(self.names))

    def check_lock(self, name: str) -> None:
        lock = self.table.lock(name)
        answer = self.send('GET', f'/v1/locks/{path(name)}')
        wanted = {'name': name, 'held': bool(lock.holds), 'holder_count': len(lock.holds),
                  'queue_length': len(lock.queue), 'limit': self.table.limit(name) or None}
        same(wanted, {field: answer.json.get(field) for field in wanted}, VIEW)
        holders = [(hold.session, hold.token, hold.mode) for hold in lock.holds]
        same(sorted(holders), sorted((each['session'], each['token'], each['mode'])
                                     for each in answer.json['holders']), VIEW)
        same([(ask.session, place) for place, ask in enumerate(lock.queue, 1)],
             [(each['session'], each['position']) for each in answer.json['queue']], VIEW)
        last = answer.json.get('last_release')
        same(lock.last, (last['session'], last['token'], last['reason']) if last else None, VIEW)

    def check_token(self) -> None:
        name = self.chance.choice(self.names)
        lock = self.table.lock(name)
        tokens = [hold.token for hold in lock.holds] + [lock.last[1] if lock.last else 1]
        token = self.chance.choice(tokens)
        session = self.chance.choice(['', self.ended, *self.table.sessions])
        live = any(hold.token == token and session in ('', hold.session) for hold in lock.holds)
        target = f'/v1/locks/{path(name)}?token={token}' + (f'&session={session}' if session else '')
        answer = self.send('GET', target)
        if not live:
            return self.refusal(answer, 409, 'stale-token', LIVE)
        same((200, token), (answer.status, answer.json['token']), LIVE)

    def list_locks(self) -> None:
        target = f'/v1/locks?prefix={quote(self.root, safe="")}&limit={self.chance.choice([1, 2, 100])}'
        answer = self.send('GET', target)
        got = []
        while True:
            same(200, answer.status, LISTED)
            got += [(each['name'], each['held'], each['holder_count'], each['queue_length'])
                    for each in answer.json['locks']]
            cursor = answer.json.get('next_cursor')
            if cursor is None:
                break
            answer = self.send('GET', f'{target}&cursor={quote(cursor, safe="")}')
        there = [(name, bool(lock.holds), len(lock.holds), len(lock.queue))
                 for name, lock in self.table.locks.items() if lock.holds or lock.queue or lock.last]
        same(sorted(there, key=lambda each: each[0].encode()), got, LISTED)

    def view_session(self) -> None:
        session = self.chance.choice([self.ended, *self.table.sessions])
        answer = self.send('GET', f'/v1/sessions/{session}')
        if session not in self.table.sessions:
            return self.refusal(answer, 404, 'session-not-found', OF_SESSION)
        same(200, answer.status, OF_SESSION)
        held, waiting = sorted(self.table.held(session)), sorted(self.table.awaited(session))
        same((held, waiting, len(held), len(waiting)),
             (sorted(answer.json['held']), sorted(answer.json['waiting']), answer.json['held_count'],
              answer.json['waiting_count']), OF_SESSION)


def mode_of(want: Want) -> dict[str, Any]:
    if want.limit:
        return {'limit': want.limit}
    return {'mode': 'shared' if want.shared else 'exclusive'}


def said(answer: Answer) -> tuple[int, object, object]:
    return answer.status, answer.json.get('token'), answer.json.get('session')
