"""Runs headless Chromium and a site for it to load. This module speaks WebDriver directly, because only
Debian's Python has Selenium."""
import contextlib
import functools
import http.client
import http.server
import json
import os
import shutil
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from support.asking import Answer, ask, await_that
from support.ports import free_ports, release_ports

QUIET = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
         '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage', '--no-proxy-server',
         '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']


class Files(http.server.SimpleHTTPRequestHandler):
    def __init__(self, folder: Path, fields: dict[str, str], *more: Any) -> None:
        self.fields = fields
        super().__init__(*more, directory=str(folder))

    def end_headers(self) -> None:
        for name, value in self.fields.items():
            self.send_header(name, value)
        super().end_headers()

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def site_of(folder: Path, fields: dict[str, str]) -> Iterator[str]:
    """Serves the directory and yields its origin. The directory listing serves as a page, and each response
    has these header fields."""
    with http.server.ThreadingHTTPServer(('127.0.0.1', 0), functools.partial(Files, folder, fields)) as site:
        threading.Thread(target=site.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f'http://127.0.0.1:{site.server_port}'
        finally:
            site.shutdown()


def ask_driver(port: int, method: str, target: str, document: object = None) -> Answer:
    with contextlib.closing(http.client.HTTPConnection('127.0.0.1', port, timeout=90)) as connection:
        return ask(connection, method, target, b'' if document is None else json.dumps(document).encode())


class Page:
    def __init__(self, port: int) -> None:
        self.port, self.path = port, '/session'
        options = {'binary': shutil.which('chromium'),
                   'args': [*QUIET, *(['--no-sandbox'] if os.geteuid() == 0 else [])]}
        wish = {'goog:chromeOptions': options, 'goog:loggingPrefs': {'browser': 'SEVERE'}}
        self.path += '/' + self.post('', capabilities={'alwaysMatch': wish})['sessionId']

    def post(self, target: str, **document: object) -> Any:
        answer = ask_driver(self.port, 'POST', self.path + target, document)
        assert answer.ok, answer.body[:1000]
        return answer.json()['value']

    def go(self, url: str) -> None:
        self.post('/url', url=url)

    def run(self, program: str) -> Any:
        """Runs the program as the body of an async function."""
        return self.post('/execute/sync', script=f'return (async () => {{ {program} }})()', args=[])


@contextlib.contextmanager
def chromium() -> Iterator[Page]:
    assert shutil.which('chromium') and shutil.which('chromedriver'), 'Chromium is missing: run scripts/setup'
    with contextlib.ExitStack() as stack:
        [port] = ports = free_ports(1)
        stack.callback(release_ports, ports)
        driver = stack.enter_context(subprocess.Popen(['chromedriver', f'--port={port}', '--silent']))
        stack.callback(driver.kill)
        await_that('the driver answers', lambda: ask_driver(port, 'GET', '/status').ok)
        page = Page(port)
        stack.callback(ask_driver, port, 'DELETE', page.path)
        yield page
        faults = [each for each in page.post('/se/log', type='browser') if 'Uncaught' in each['message']]
        assert not faults, faults
