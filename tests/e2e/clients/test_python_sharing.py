"""These tests cover how the Python library shares requests: the batches of calls, and the feed of watches."""
import pytest

from e2e.clients.driver import one_member, setup_for
from e2e.clients.test_python import program
from e2e.clients.test_python_endpoints import run_program
from support.run import Run

pytestmark = pytest.mark.unsanitized('a client polls while its stream is slow')

UNTIL = '''
        def until(condition):
            end = time.monotonic() + 20
            while not condition():
                assert time.monotonic() < end
                time.sleep(0.01)
'''
BATCHES = r'''
        import asyncio, re
        from gavel.scheduling import background

        def receive_batch(handler):
            body = handler.rfile.read(int(handler.headers['Content-Length']))
            handler.server.requests.append((handler.path, body))
            return re.findall(rb'/v1/config/(\w+)', body)

        async def together(*calls):
            """Blocks the background Loop until all calls are ready."""
            async def block():
                is_blocked.set()
                are_ready.wait()
            is_blocked, are_ready = threading.Event(), threading.Event()
            background.get().spawn(block())
            is_blocked.wait()
            tasks = [asyncio.create_task(each) for each in calls]
            await asyncio.sleep(0)
            are_ready.set()
            return tasks

        def send_part(handler, index, body):
            handler.wfile.write(b'HTTP/1.1 200 OK\r\nGavel-Part: %d\r\nGavel-Revision: 1\r\nETag: 1\r\n'
                                b'Gavel-Version: 1\r\nContent-Type: a\r\nContent-Length: %d\r\n\r\n%b'
                                % (index, len(body), body))

        member = Member()
        gavel = AsyncGavel(member.url)
'''


def test_a_part_without_a_response_delays_no_other_and_keeps_its_own_timeout_and_cancellation() -> None:
    run_program(BATCHES + r'''
        def respond(handler):
            handler.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Type: application/http\r\n\r\n')
            for index, key in reversed([*enumerate(receive_batch(handler))]):
                if key != b'stuck':
                    send_part(handler, index, key)
            handler.rfile.read()
            is_closed.set()
        Handler.do_POST, is_closed = respond, threading.Event()

        async def main():
            cancelled, timed, a, b = await together(gavel.get('stuck'), gavel.get('stuck', timeout=2),
                                                    gavel.get('a'), gavel.get('b'))
            assert [(await each).text for each in (a, b)] == ['a', 'b'] and not cancelled.done()
            assert (await gavel.get('alone')).text == '' and member.requests[1][0] == '/v1/config/alone'
            cancelled.cancel()
            with raises(Unavailable):
                await timed
            assert is_closed.wait(20) and [path for path, _ in member.requests].count('/v1/batch') == 1
        asyncio.run(main())
        ''')


def test_the_parts_of_a_refused_batch_and_later_calls_are_sent_singly() -> None:
    run_program(BATCHES + '''
        Handler.do_POST = lambda handler: (receive_batch(handler), handler.send_error(404))
        async def main():
            for _ in range(2):
                assert all(await asyncio.gather(*await together(gavel.get('a'), gavel.get('b'))))
        asyncio.run(main())
        assert sorted(path for path, _ in member.requests) == [
            '/v1/batch', *['/v1/config/a'] * 2, *['/v1/config/b'] * 2]
        ''')


def test_the_unanswered_writes_of_a_broken_batch_are_retried_with_their_idempotency_keys() -> None:
    run_program(BATCHES + r'''
        def respond(handler):
            keys, handler.close_connection = receive_batch(handler), True
            handler.wfile.write(b'HTTP/1.1 200 OK\r\nContent-Type: application/http\r\n\r\n')
            for index in range(1 if len(member.requests) == 1 else len(keys)):
                send_part(handler, index, b'{"revision":%d}' % len(member.requests))
        Handler.do_POST = respond
        async def main():
            gavel = AsyncGavel([member.url, member.url])  # A second endpoint is tried without a pause.
            assert await asyncio.gather(*await together(*(gavel.put(key, '') for key in 'abc'))) == [1, 2, 2]
        asyncio.run(main())
        first, second = (re.findall(rb'Idempotency-Key: (\S+)', body) for _, body in member.requests)
        assert len(set(first)) == 3 and second == first[1:]
        ''')


def test_the_calls_of_a_batch_report_a_rejected_certificate() -> None:
    run_program(BATCHES + '''
        import ssl
        from gavel.connection import Connection
        async def reject(*_):
            raise ssl.SSLCertVerificationError('unknown issuer')
        Connection.open = reject
        async def main():
            calls = await together(gavel.get('a', timeout=1), gavel.get('b', timeout=1))
            return await asyncio.gather(*calls, return_exceptions=True)
        assert all('unknown issuer' in str(each) for each in asyncio.run(main()))
        ''')


def test_a_confirmation_is_no_fresher_than_the_members_intervals_or_the_present() -> None:
    run_program('''
        from gavel.clock import Stamp
        now = [0]
        requested = Stamp(lambda: now[0])
        now[0] = 1000
        assert requested.later(100).age() == 900
        early = requested.later(5000)
        now[0] = 1500
        assert early.age() == 500
        ''')


def test_a_watch_that_does_not_consume_leaves_the_feed_and_misses_nothing(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, UNTIL + '''
        from gavel import subscription
        subscription.BACKLOG_BYTES = 1000
        gavel = Gavel()
        feed, slow = gavel._context.feed.get(), gavel.watch('app/')
        next(slow), next(slow)
        with gavel.cache('app/') as cache:
            (reader := threading.Thread(target=next, args=[slow])).start()
            until(lambda: feed._stream and [each.source for each in feed._index.all()] == [feed._stream] * 2)
            cache.wait_for(gavel.put('app/first', ''), 20)
            reader.join()
            revisions = [gavel.put('app/key', number) for number in range(20)]
            cache.wait_for(revisions[-1], 20)
            until(lambda: len(feed._index.all()) == 1)
        assert [next(slow).number for _ in revisions] == revisions

        threading.Thread(target=lambda: (until(lambda: feed._stream), gavel.put('app/last', ''))).start()
        next(slow)
        del slow  # The last subscriber is dropped without being closed.
        until(lambda: not feed._stream)
            '''):
        pass


def test_a_cache_whose_callback_blocks_becomes_stale_at_its_revision_and_delays_no_other(run: Run) -> None:
    with setup_for(run, 'python', cluster=one_member) as setup, program(setup, UNTIL + '''
        import queue
        gavel, may_return, states = Gavel(), threading.Event(), queue.Queue()
        blocked = gavel.cache('app/', on_change=lambda *_: may_return.wait(), on_state=states.put)
        other = gavel.cache('app/')
        until(lambda: blocked._replica._is_monitor_idle)
        first, second = gavel.put('app/a', 1), gavel.put('app/a', 2)
        other.wait_for(second, 20)
        assert states.get(timeout=20) == blocked.state == 'stale'
        until(lambda: other.state == 'ready')
        assert blocked.snapshot().revision == blocked.get('app/a').revision == first
        may_return.set()
        assert states.get(timeout=20) == 'ready' and blocked.revision >= second
            '''):
        pass
