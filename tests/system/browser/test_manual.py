"""Tests the site that scripts/docs builds."""
import functools
import threading
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

from support.asking import await_that
from support.checkout import ROOT
from support.run import check
from system.browser.tab import Tab


def test_the_search_of_the_manual_works_without_the_internet() -> None:
    check('scripts/docs')
    handler = functools.partial(SimpleHTTPRequestHandler, directory=ROOT / 'build/site')
    with ThreadingHTTPServer(('127.0.0.1', 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            with Tab(None, server.server_port) as tab:
                tab.driver.get(f'{tab.origin}/index.html?q=disaster+recovery')
                first = 'return document.querySelector(".md-search-result__link")?.href ?? ""'
                await_that('the search has results', lambda: tab.script(first))
                assert '/recovery.html' in tab.script(first)
        finally:
            server.shutdown()
