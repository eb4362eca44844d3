"""Stored text reaches a terminal only in escaped form, and a pipe unchanged."""
import json
import re

import pytest

from support.access import AccessCluster
from support.run import Run
from support.user_environment import Terminal, UserEnvironment

# This would set the title, hide text, clear the screen by a C1 control, and overwrite the line.
TEXT = 'a\x1b]0;title\x07\x1b[8m\x9b2J\x7f\rb'
CONTROL = re.compile('[\x00-\x08\x0b-\x1f\x7f-\x9f]')


@pytest.mark.smoke
def test_no_stored_control_reaches_a_terminal(run: Run) -> None:
    with AccessCluster(run) as cluster, UserEnvironment(run) as user:
        cluster.start()
        user.environment |= cluster.environment()

        def shown(*words: str) -> str:
            terminal = Terminal(user, 'gavel', '--color', 'never', *words)
            terminal.process.wait(60)
            text = terminal.shown().decode().replace('\r\n', '\n')
            assert not CONTROL.search(text), (words, text)
            return text

        cluster.gavel('put text before')
        for key, value in ('text', TEXT.encode()), ('bytes', b'\x9b2J\xff'):
            (user.folder / 'value').write_bytes(value)
            assert user.run('gavel', 'put', key, '--file', 'value')[0] == 0
            assert user.run('gavel', 'get', key) == (0, value)
        cluster.anonymous.call('PUT', 'config/json', {TEXT: TEXT})
        cluster.anonymous.call('PUT', 'schemas/checked/', {'title': TEXT, 'required': [TEXT]})
        cluster.anonymous.call('PUT', 'locks/a?ttl=1m', {'metadata': {'note': TEXT}})

        assert shown('get', 'text') == 'a\\x1b]0;title\\x07\\x1b[8m\\u009b2J\\u007f\\x0db\n'
        assert shown('get', 'bytes') == '\\x9b2J\\xff\n'
        assert json.loads(shown('get', 'text', '-o', 'json'))['value'] == TEXT
        for line in ('get text -o value', 'get json', 'ls', 'ls -o jsonl', 'history text', 'diff text',
                     'diff text -o value', 'watch text --snapshot --count 1 -o value',
                     'watch json --snapshot --count 1 -o jsonl', 'schema get checked/', 'put checked/a {}',
                     'locks show a -o json'):
            assert 'title' in shown(*line.split()), line
        assert TEXT.encode() in user.run('gavel', 'diff', 'text')[1]
