"""Follows the keys below app/. Usage: cache.py [FILE], where FILE lets it start during an outage."""
import signal
import sys
import threading

from gavel import Change, Gavel

printing = threading.Lock()  # The callbacks run on other threads.


def show(line: str) -> None:
    with printing:
        print(line, flush=True)


def show_changes(changes: list[Change], revision: int) -> None:
    for change in changes:
        show(f'{change.key} = {change.entry.text}' if change.entry else f'{change.key} deleted')


signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
with Gavel().cache('app/', file=sys.argv[1] if len(sys.argv) > 1 else None, on_change=show_changes,
                   on_state=lambda state: show(f'state: {state}')) as config:
    show(f'loaded {len(config.snapshot())} keys')
    show(f'state: {config.state}')
    threading.Event().wait()
