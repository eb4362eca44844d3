"""Drives a Chromium tab. It uses only the keyboard, so every tested action works without a pointer."""
import json
import os
import shutil
from pathlib import Path
from typing import Any

from selenium.webdriver import ActionChains, Chrome, ChromeOptions, Keys
from selenium.webdriver.chrome.service import Service

from support.asking import await_that
from support.member import Member

DESKTOP, PHONE = 1280, 390
QUIET = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking',
         '--disable-component-update', '--disable-sync', '--disable-dev-shm-usage', '--no-proxy-server',
         '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']


def program(name: str) -> str:
    found = shutil.which(name)
    assert found, f'{name} is missing: run scripts/setup'
    return found


class Tab:
    def __init__(self, member: Member | None, port: int = 0, width: int = DESKTOP) -> None:
        self.origin = f'http://127.0.0.1:{port or member and member.port}'
        options: Any = ChromeOptions()
        options.binary_location = program('chromium')
        for each in [*QUIET, *(['--no-sandbox'] if os.geteuid() == 0 else [])]:
            options.add_argument(each)
        options.set_capability('goog:loggingPrefs', {'browser': 'ALL', 'performance': 'ALL'})
        self.driver: Any = Chrome(service=Service(program('chromedriver')), options=options)
        self.asked: list[tuple[str, str]] = []
        self.width = width
        self.resize(width, 'light')

    def __enter__(self) -> 'Tab':
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        try:
            # The browser also logs each request that the member rejects.
            faults = [each['message'] for each in self.driver.get_log('browser')
                      if each['level'] == 'SEVERE' and each['source'] != 'network']
            if failure:
                print(f'---- the page\n{self.text()[:3000]}\n{faults}')
                return
            assert not faults, faults
            foreign = [url for _, url in self.requests()
                       if not url.startswith((f'{self.origin}/', 'data:', f'blob:{self.origin}'))]
            assert self.asked and not foreign, foreign
        finally:
            self.driver.quit()

    def requests(self) -> list[tuple[str, str]]:
        """Returns the method and URL of every request so far."""
        for entry in self.driver.get_log('performance'):
            message = json.loads(entry['message'])['message']
            if message['method'] == 'Network.requestWillBeSent':
                request = message['params']['request']
                self.asked.append((request['method'], request['url']))
        return self.asked

    def writes(self) -> list[str]:
        return [method for method, url in self.requests() if method != 'GET' and 'dry_run=true' not in url]

    def script(self, text: str, *arguments: object) -> Any:
        return self.driver.execute_script(text, *arguments)

    def go(self, place: str, *words: str) -> None:
        self.driver.get(f'{self.origin}/#/{place}')
        self.sees(*words)

    def text(self, selector: str = 'body') -> str:
        return str(self.script('return document.querySelector(arguments[0])?.innerText ?? ""', selector))

    def sees(self, *words: str, within: str = 'body') -> None:
        await_that(f'the page says {words}', lambda: all(each in self.text(within) for each in words))

    def misses(self, words: str) -> None:
        await_that(f'the page does not say {words}', lambda: words not in self.text())

    def is_disabled(self, button: str) -> bool:
        return bool(self.script('return [...document.querySelectorAll("button")]'
                                '.findLast((each) => each.textContent === arguments[0]).disabled', button))

    def type(self, *keys: str) -> None:
        chain: Any = ActionChains
        chain(self.driver).send_keys(*keys).perform()

    def type_over(self, text: str) -> None:
        chain: Any = ActionChains
        chain(self.driver).key_down(Keys.CONTROL).send_keys('a').key_up(Keys.CONTROL).perform()
        self.type(text)

    def tab_to(self, condition: str, *arguments: object) -> None:
        def has_come() -> bool:
            if self.script(f'return {condition}', *arguments):
                return True
            self.type(Keys.TAB)
            return False

        await_that(f'the focus comes to {condition} {arguments}', has_come)

    def enter(self, selector: str) -> None:
        self.tab_to('document.activeElement.matches(arguments[0])', selector)

    def press(self, label: str) -> None:
        self.tab_to('document.activeElement.matches("a, button") && '
                    'document.activeElement.textContent === arguments[0]', label)
        self.type(Keys.ENTER)

    def choose(self, label: str, group: str = 'body') -> None:
        """Selects a radio button in the group. Tab reaches only one button, and arrows reach the others."""
        self.enter(f'{group} [type=radio]')
        self.type(Keys.SPACE)
        if self.script('return document.activeElement.labels[0].textContent') != label:
            self.type(Keys.ARROW_RIGHT)
        assert self.script('return document.activeElement.labels[0].textContent') == label

    def texts(self, selector: str) -> list[str]:
        return list(self.script('return [...document.querySelectorAll(arguments[0])]'
                                '.map((each) => each.textContent)', selector))

    def search(self, text: str, *words: str) -> None:
        self.enter('h1, a, button')
        self.type('/', text, Keys.ENTER)
        self.sees(f'Search results for {text}', *words, within='main')

    def focused(self) -> str:
        return str(self.script('const it = document.activeElement; return `${it.tagName} ${it.innerText}`'))

    def resize(self, width: int, scheme: str) -> None:
        self.driver.execute_cdp_cmd('Emulation.setDeviceMetricsOverride', {
            'width': width, 'height': 800, 'deviceScaleFactor': 1, 'mobile': False})
        self.driver.execute_cdp_cmd('Emulation.setEmulatedMedia', {
            'features': [{'name': 'prefers-color-scheme', 'value': scheme}]})

    def check_layout(self, name: str) -> None:
        """Checks contrast, page width, the size of touch targets, and the visibility of dialog buttons."""
        self.script(Path(__file__).with_name('layout.js').read_text())
        for width, scheme in ((PHONE, 'dark'), (PHONE, 'light'), (DESKTOP, 'dark'), (DESKTOP, 'light')):
            self.resize(width, scheme)
            if folder := os.environ.get('GAVEL_PICTURES'):
                os.makedirs(folder, exist_ok=True)
                self.driver.save_screenshot(f'{folder}/{name}-{width}-{scheme}.png')
            faults = self.script('return faultsOfLooks()')
            assert not faults, (name, width, scheme, faults)
        self.resize(self.width, 'light')
