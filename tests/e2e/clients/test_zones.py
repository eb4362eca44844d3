"""These tests cover endpoints with an IPv6 zone."""
import socket

from e2e.clients.driver import SharedSetup, at_one_member


@at_one_member
def test_a_zone_is_accepted_in_both_spellings_and_is_not_sent(setup: SharedSetup) -> None:
    interface = socket.if_nametoindex('lo')
    for zone in (f'%{interface}', f'%25{interface}'):
        with socket.create_server(('::1', 0), family=socket.AF_INET6) as server:
            server.settimeout(20)
            port = server.getsockname()[1]
            setup.driver(GAVEL_ENDPOINTS=f'http://[::1{zone}]:{port}').send('get', key='a')
            with server.accept()[0] as connection:
                assert f'\r\nHost: [::1]:{port}\r\n'.encode() in connection.recv(4096)
