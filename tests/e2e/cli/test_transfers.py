"""gavel copes with slow links, long lists, and servers that are not Gavel."""
import json
import os
import re
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from support.asking import await_that
from support.ports import free_ports
from support.proxy import Proxy
from support.run import Run
from support.user_environment import UserEnvironment

MEBIBYTE = b'x' * (1 << 20)


class Server(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response(200)
        self.send_header('Content-Length', '5')
        self.end_headers()
        self.wfile.write(b'hello')

    def log_message(self, format: str, *_: object) -> None:
        pass


def serve(user: UserEnvironment) -> str:
    server = user.enter_context(ThreadingHTTPServer(('127.0.0.1', 0), Server))
    threading.Thread(target=server.serve_forever).start()
    user.callback(server.shutdown)
    return f'--endpoint=127.0.0.1:{server.server_port}'


def test_a_slow_transfer_continues_while_it_makes_progress(run: Run) -> None:
    with UserEnvironment(run) as user:
        # A mebibyte takes eight seconds, and one attempt of gavel times out after five.
        endpoint = f'--endpoint=127.0.0.1:{user.enter_context(Proxy(user.port, 1 << 17)).port}'
        (user.folder / 'value').write_bytes(MEBIBYTE)
        assert user.ask('PUT', '/v1/config/read', MEBIBYTE).ok
        writer = user.start('gavel', endpoint, 'put', 'written', '--file=value')
        assert user.run('gavel', endpoint, 'get', 'read') == (0, MEBIBYTE)
        assert writer.wait(30) == 0 and user.ask('GET', '/v1/config/written').body == MEBIBYTE


def test_a_transfer_that_stalls_continues_at_the_next_endpoint(run: Run) -> None:
    with UserEnvironment(run) as user:
        line = user.enter_context(Proxy(user.port, 1 << 17))
        assert user.ask('PUT', '/v1/config/k', MEBIBYTE).ok
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (line.port, user.port))
        reader = user.start('gavel', *endpoints, 'get', 'k')
        await_that('a part has passed', lambda: line.passed_bytes > 1 << 16)
        line.bytes_per_second = 0
        assert reader.communicate(timeout=60)[0] == MEBIBYTE and reader.returncode == 0


def test_a_waiter_gets_its_grant_from_a_slow_member_when_its_own_stops_responding(run: Run) -> None:
    with UserEnvironment(run) as user:
        line, slow = (user.enter_context(Proxy(user.port, rate)) for rate in (1 << 30, 600))
        assert user.ask('PUT', '/v1/locks/a?ttl=1h').ok
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (line.port, slow.port))
        waiter = user.start('gavel', *endpoints, 'lock', 'a', '--ttl=1h', '--timeout=20s',
                            '--', 'sh', '-c', 'exit 7')
        await_that('it queues', lambda: user.ask('GET', '/v1/locks/a').json()['queue_length'] == 1)
        line.bytes_per_second = 0
        assert user.run('gavel', 'locks', 'break', 'a', '--reason=test', '--immediately')[0] == 0
        assert waiter.wait(40) == 7


def test_a_waiter_with_a_timeout_stays_with_a_member_that_responds(run: Run) -> None:
    with UserEnvironment(run) as user:
        other = user.enter_context(Proxy(user.port, 1 << 30))
        assert user.ask('PUT', '/v1/locks/a?ttl=5s').ok
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (user.port, other.port))
        code, said = user.run('gavel', *endpoints, 'lock', 'a', '--ttl=1h', '--timeout=8s', '--', 'true')
        assert code == 0 and other.passed_bytes == 0, said


def test_a_waiter_with_a_timeout_does_not_leave_a_slow_member_for_an_unresponsive_one(run: Run) -> None:
    with UserEnvironment(run) as user, socket.create_server(('127.0.0.1', 0)) as silent:
        slow = user.enter_context(Proxy(user.port, 1_000))
        assert user.ask('PUT', '/v1/locks/a?ttl=8s').ok
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (slow.port, silent.getsockname()[1]))
        code, said = user.run('gavel', *endpoints, 'lock', 'a', '--ttl=1h', '--timeout=10s', '--', 'true')
        assert code == 0, said


def test_a_value_that_is_far_too_large_is_rejected_as_too_large(run: Run) -> None:
    with UserEnvironment(run) as user:
        (user.folder / 'value').write_bytes(15 * MEBIBYTE)
        code, said = user.run('gavel', 'put', 'k', '--file=value')
        assert code == 125 and b'body-too-large' in said, said


def test_another_web_server_is_not_mistaken_for_a_member(run: Run) -> None:
    with UserEnvironment(run) as user:
        endpoint = serve(user)
        for command in 'get', 'watch':
            code, said = user.run('gavel', endpoint, command, 'k')
            assert code == 125 and b'not a Gavel server' in said, said[:200]
        assert user.ask('PUT', '/v1/config/k', b'v').ok
        assert user.run('gavel', endpoint, f'--endpoint=127.0.0.1:{user.port}', 'get', 'k') == (0, b'v')


def test_a_list_of_several_pages_is_printed_in_full_and_completed_to_its_common_prefix(run: Run) -> None:
    with UserEnvironment(run) as user:
        keys = [f'k{number:04}' for number in range(1_100)]
        for first in range(0, len(keys), 100):
            puts = [{'put': {'key': key, 'value': 1}} for key in keys[first:first + 100]]
            assert user.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode()).ok
        assert user.run('gavel', '-o', 'value', 'ls')[1].decode().split() == keys
        text = user.run('gavel', '-o', 'json', 'ls')[1].decode()
        assert [each['key'] for each in json.loads(text)] == keys
        assert text == json.dumps(json.loads(text), indent=2) + '\n'
        offered = user.run('gavel', '__complete', 'fish', 'get', 'k')[1].splitlines()
        assert os.path.commonprefix(offered) == b'k'


def test_a_write_whose_response_was_lost_is_reported_as_possibly_applied(run: Run) -> None:
    with UserEnvironment(run) as user:
        with socket.create_server(('127.0.0.1', 0)) as server:
            server.settimeout(20)
            put = ['gavel', f'--endpoint=127.0.0.1:{server.getsockname()[1]}', 'put', 'k', 'v']
            writer = user.start(*put)
            link = server.accept()[0]
        link.close()
        assert b'the write may have been applied' in writer.communicate(timeout=60)[0]
        assert b'may have been applied' not in user.run(*put)[1]


def test_a_backup_waits_while_other_backups_are_in_progress(run: Run) -> None:
    with UserEnvironment(run) as user:
        for number in range(8):
            assert user.ask('PUT', f'/v1/config/k{number}', MEBIBYTE).ok
        stalled = [user.start('gavel', 'backup', '-') for _ in range(2)]
        assert all(each.stdout and each.stdout.read(1) for each in stalled)
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (user.port, *free_ports(1)))
        third = user.start('gavel', *endpoints, 'backup', 'file')
        await_that('it is refused twice', lambda: re.search(
            rb'backup.*"503"} ([2-9]|\d\d)', user.ask('GET', '/metrics').body), 9)
        assert stalled[0].communicate(timeout=60)[0] and stalled[0].returncode == 0
        assert third.wait(30) == 0


def test_json_that_is_too_deep_for_a_member_is_put_as_text(run: Run) -> None:
    with UserEnvironment(run) as user:
        for levels, kind in (512, 'application/json'), (513, 'text/plain'):
            assert user.run('gavel', 'put', kind, '[' * levels + r'"\"["' + ']' * levels)[0] == 0
            assert user.ask('GET', f'/v1/config/{kind}?meta=true').json()['content_type'].startswith(kind)


def test_a_watch_prints_json_in_the_order_in_which_it_was_written(run: Run) -> None:
    with UserEnvironment(run) as user:
        written = r'{"value":[1.0,{"b":"} \",","a":1E2}],"a":-0,"a":2}'
        in_lines = written.replace(':', ':\n')
        assert user.run('gavel', 'put', 'k', '--content-type=application/json', in_lines)[0] == 0
        watch = ['watch', 'k', '--snapshot', '--count=1']
        assert user.run('gavel', '-o', 'value', *watch) == (0, in_lines.encode() + b'\n')
        assert written.encode() in user.run('gavel', '-o', 'jsonl', *watch)[1]


def test_a_watch_gives_up_on_a_dead_endpoint_that_is_listed_twice(run: Run) -> None:
    with UserEnvironment(run) as user:
        dead = f'--endpoint=127.0.0.1:{free_ports(1)[0]}'
        assert user.run('gavel', dead, dead, 'watch', 'k')[0] == 125


def test_the_byte_order_mark_and_line_ending_that_an_editor_adds_are_not_a_change(run: Run) -> None:
    with UserEnvironment(run) as user:
        for value, saved in [('abc', b'abc\r\n'), ('', b'\n'), ('', b'\r\n'),
                             ('ä', 'ä\r\n'.encode('utf-8-sig')), ('{}', b'\xef\xbb\xbf{}\n')]:
            assert user.run('gavel', 'put', 'k', value)[0] == 0
            (user.folder / 'saved').write_bytes(saved)
            assert b'no changes' in user.run('EDITOR=cp saved', 'gavel', 'edit', 'k')[1], saved
        assert user.ask('PUT', '/v1/config/bytes', b'hi').ok
        assert user.run('gavel', 'put', 'web', 'a', '--content-type=text/plain;charset=UTF-8')[0] == 0
        for key, saved, kept in [('bytes', b'\xff\xfe\1\0', b'\xff\xfe\1\0'),
                                 ('bytes', b'\0\2\r\n', b'\0\2\r'),
                                 ('bytes', b'\xfe\xff\0b\0\n', b'\xfe\xff\0b\0\n'),
                                 ('web', 'b'.encode('utf-8-sig'), b'b'), ('new', b'\xef\xbb\xbf{}', b'{}'),
                                 ('new-bytes', b'\xff\xfe\1\2', b'\xff\xfe\1\2')]:
            (user.folder / 'saved').write_bytes(saved)
            assert user.run('EDITOR=cp saved', 'gavel', 'edit', key)[0] == 0
            assert user.ask('GET', f'/v1/config/{key}').body == kept, saved
        (user.folder / 'saved').write_text('c', 'utf-16')
        code, output = user.run('EDITOR=cp saved', 'gavel', 'edit', 'web')[:2]
        assert code != 0 and b'is not UTF-8 text' in output
        assert user.ask('GET', '/v1/config/web').body == b'b'
