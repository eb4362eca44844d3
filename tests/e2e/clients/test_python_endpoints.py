"""These tests cover how the Python library chooses among endpoints, with stand-ins for the members."""
import os
import subprocess
import sys
import textwrap

from e2e.clients.driver import PYTHON

HELPERS = '''
import http.server, os, pickle, socket, threading, time
from unittest import TestCase
from gavel import *

class Member(http.server.ThreadingHTTPServer):
    """Responds to everything with `status`, and records the requests."""
    def __init__(self, cluster='0000000a', status=200, advertises=()):
        super().__init__(('127.0.0.1', 0), Handler)
        self.cluster, self.status, self.advertises, self.requests = cluster, status, advertises, []
        self.url = f'http://127.0.0.1:{self.server_port}'
        threading.Thread(target=self.serve_forever, daemon=True).start()

class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = 'HTTP/1.1'
    def do_GET(self):
        member = self.server
        member.requests.append((self.path, self.headers.get('Authorization')))
        self.send_response_only(member.status)
        for name, value in {'Gavel-Cluster': member.cluster, 'Gavel-Revision': 1, 'Gavel-Version': 1,
                            'Gavel-Endpoints': ' '.join(['1', *member.advertises]), 'ETag': 1,
                            'Content-Type': 'text/plain', 'Content-Length': 0}.items():
            self.send_header(name, value)
        self.end_headers()

def unreachable():
    """Returns a socket whose backlog is full, so that the kernel drops further connection attempts."""
    server = socket.create_server(('127.0.0.1', 0), backlog=0)
    kept.extend([server, socket.create_connection(server.getsockname())])
    return server.getsockname()[1]

kept, raises = [], TestCase().assertRaises
'''


def run_program(text: str) -> None:
    subprocess.run([sys.executable, '-c', HELPERS + textwrap.dedent(text)], env={**os.environ, **PYTHON},
                   check=True, timeout=60)


def test_an_advertised_address_of_another_cluster_gets_no_token() -> None:
    run_program('''
        import tempfile
        foreign, own = Member('0000000b'), Member()
        first = Member(status=503, advertises=[foreign.url, 'not a:url', own.url])
        with tempfile.NamedTemporaryFile('w', buffering=1) as file:
            file.write('secret\\n')
            assert Gavel(first.url, token_file=file.name).get('key')
        assert foreign.requests == [('/livez', None)]
        assert own.requests == [('/livez', None), ('/v1/config/key', 'Bearer secret')]
        ''')


def test_unreachable_advertised_addresses_do_not_keep_a_client_from_its_balancer() -> None:
    run_program('''
        balancer = Member(status=503, advertises=[f'http://127.0.0.1:{unreachable()}' for _ in range(7)])
        threading.Timer(0.5, setattr, [balancer, 'status', 200]).start()
        assert Gavel(balancer.url).get('key', timeout=5)
        ''')


def test_keep_alives_wait_for_no_unreachable_advertised_address_but_find_a_working_one() -> None:
    run_program('''
        from gavel.request import Request
        from gavel.scheduling import Stop, run
        def keep_alive():
            try:
                return run(gavel._context.keep_alives.attempt(Request('GET', '/alive'), 5, Stop()))
            except Unavailable:
                return None
        balancer = Member(status=503, advertises=[f'http://127.0.0.1:{unreachable()}' for _ in range(3)])
        gavel = Gavel(balancer.url)
        assert not any(keep_alive() for _ in range(5)) and len(balancer.requests) == 5
        balancer.advertises.append(Member().url)
        while not keep_alive():
            time.sleep(0.01)
        ''')


def test_a_client_without_credentials_returns_to_the_endpoint_that_identifies_it() -> None:
    run_program('''
        proxy = Member(status=503, advertises=[Member(status=403).url])
        threading.Timer(0.5, setattr, [proxy, 'status', 200]).start()
        assert Gavel(proxy.url).get('key', timeout=5)
        ''')


def test_a_rate_limit_is_no_reason_to_try_an_advertised_address() -> None:
    run_program('''
        other = Member()
        raises(Unavailable, Gavel(Member(status=429, advertises=[other.url]).url).get, 'key', timeout=0.3)
        assert not other.requests
        ''')


def test_a_pickled_client_keeps_its_cluster_and_its_choice_not_to_discover() -> None:
    run_program('''
        other = Member()
        gavel = Gavel((member := Member(advertises=[other.url])).url, discover=False)
        gavel.get('key')
        member.cluster = '0000000b'
        with raises(Unavailable) as caught:
            pickle.loads(pickle.dumps(gavel)).get('key', timeout=0.3)
        assert caught.exception.code == 'wrong-cluster' and not other.requests
        ''')


def test_the_addresses_of_a_name_are_dialled_in_parallel_and_failed_ones_go_last() -> None:
    run_program('''
        failing, healthy = Member(status=503), Member()
        ports = [unreachable(), unreachable(), unreachable(), failing.server_port, healthy.server_port]
        found = [socket.getaddrinfo('127.0.0.1', port)[0] for port in ports]
        socket.getaddrinfo = lambda *_, **options: found
        gavel = Gavel('localhost')
        assert gavel.get('key', timeout=4)
        gavel.close()
        assert gavel.get('key', timeout=4) and len(failing.requests) == 1
        ''')
