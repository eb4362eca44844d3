"""Slow lines, long lists, and servers that are not Gavel."""
import json
import os
import re
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from asking import await_that
from desk import Desk
from parts import Run
from ports import free_ports

PIECES = 64
PIECE = b'x' * 16_384


class Server(BaseHTTPRequestHandler):
    """Takes and gives a mebibyte in eight seconds. An attempt of gavel has five."""

    def head(self, length: int) -> None:
        self.send_response(200)
        self.send_header('Content-Length', str(length))
        if 'slow' in self.path:
            self.send_header('Gavel-Revision', '1')
        self.end_headers()

    def do_GET(self) -> None:
        pieces = PIECES if 'slow' in self.path else 1
        self.head(pieces * len(PIECE))
        for _ in range(pieces):
            self.wfile.write(PIECE)
            time.sleep(8 / PIECES)

    def do_PUT(self) -> None:
        for _ in range(PIECES):
            self.rfile.read(len(PIECE))
            time.sleep(8 / PIECES)
        self.head(2)
        self.wfile.write(b'{}')

    def log_message(self, format: str, *_: object) -> None:
        pass


def serve(desk: Desk) -> str:
    server = desk.enter_context(ThreadingHTTPServer(('127.0.0.1', 0), Server))
    server.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65_536)
    threading.Thread(target=server.serve_forever).start()
    desk.callback(server.shutdown)
    return f'--endpoint=127.0.0.1:{server.server_port}'


def test_a_slow_transfer_goes_on_while_it_makes_progress(run: Run) -> None:
    with Desk(run) as desk:
        endpoint = serve(desk)
        (desk.folder / 'value').write_bytes(PIECES * PIECE)
        writer = desk.start('gavel', endpoint, 'put', 'slow', '--file=value')
        assert desk.run('gavel', endpoint, 'get', 'slow') == (0, PIECES * PIECE)
        assert writer.wait(30) == 0


def test_another_web_server_does_not_pass_for_a_member(run: Run) -> None:
    with Desk(run) as desk:
        endpoint = serve(desk)
        for command in 'get', 'watch':
            code, said = desk.run('gavel', endpoint, command, 'k')
            assert code == 125 and b'no Gavel server' in said, said[:200]
        assert desk.ask('PUT', '/v1/config/k', b'v').ok
        assert desk.run('gavel', endpoint, f'--endpoint=127.0.0.1:{desk.port}', 'get', 'k') == (0, b'v')


def test_a_list_of_several_pages_is_printed_whole_and_completed_no_further_than_it_agrees(run: Run) -> None:
    with Desk(run) as desk:
        keys = [f'k{number:04}' for number in range(1_100)]
        for first in range(0, len(keys), 100):
            puts = [{'put': {'key': key, 'value': 1}} for key in keys[first:first + 100]]
            assert desk.ask('POST', '/v1/transactions', json.dumps({'then': puts}).encode()).ok
        assert desk.run('gavel', '-o', 'value', 'ls')[1].decode().split() == keys
        text = desk.run('gavel', '-o', 'json', 'ls')[1].decode()
        assert [each['key'] for each in json.loads(text)] == keys
        assert text == json.dumps(json.loads(text), indent=2) + '\n'
        offered = desk.run('gavel', '__complete', 'fish', 'get', 'k')[1].splitlines()
        assert os.path.commonprefix(offered) == b'k'


def test_a_write_whose_answer_was_lost_is_not_said_to_be_undone(run: Run) -> None:
    with Desk(run) as desk:
        with socket.create_server(('127.0.0.1', 0)) as server:
            server.settimeout(20)
            put = ['gavel', f'--endpoint=127.0.0.1:{server.getsockname()[1]}', 'put', 'k', 'v']
            writer = desk.start(*put)
            link = server.accept()[0]
        link.close()
        assert b'the write may have been done' in writer.communicate(timeout=60)[0]
        assert b'may have been done' not in desk.run(*put)[1]


def test_a_backup_waits_for_its_turn(run: Run) -> None:
    with Desk(run) as desk:
        for number in range(8):
            assert desk.ask('PUT', f'/v1/config/k{number}', PIECES * PIECE).ok
        stalled = [desk.start('gavel', 'backup', '-') for _ in range(2)]
        assert all(each.stdout and each.stdout.read(1) for each in stalled)
        endpoints = (f'--endpoint=127.0.0.1:{port}' for port in (desk.port, *free_ports(1)))
        third = desk.start('gavel', *endpoints, 'backup', 'file')
        await_that('it is refused twice', lambda: re.search(
            rb'backup.*"503"} ([2-9]|\d\d)', desk.ask('GET', '/metrics').body), 9)
        assert stalled[0].communicate(timeout=60)[0] and stalled[0].returncode == 0
        assert third.wait(30) == 0


def test_json_that_is_too_deep_for_a_member_is_put_as_text(run: Run) -> None:
    with Desk(run) as desk:
        for levels, kind in (512, 'application/json'), (513, 'text/plain'):
            assert desk.run('gavel', 'put', 'k', '[' * levels + r'"\"["' + ']' * levels)[0] == 0
            assert desk.ask('GET', '/v1/config/k?meta=true').json()['content_type'].startswith(kind)
