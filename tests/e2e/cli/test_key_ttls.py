"""Tests how the commands on keys write and show a TTL."""
import json

from support.run import Run
from support.user_environment import UserEnvironment


def test_an_expiry_is_shown_as_such(run: Run) -> None:
    with UserEnvironment(run) as user:
        revision = int(user.run('gavel', '-o', 'value', 'put', 'app/a', 'x', '--ttl=1s')[1])
        watch = 'gavel', 'watch', 'app/', f'--since={revision - 1}', '--count=2'
        put, deletion = user.run(*watch)[1].splitlines()
        assert put.endswith(b'(TTL 1s)') and deletion.endswith(b'delete  app/a  expired')
        script = 'echo "$GAVEL_EVENT,$GAVEL_KEY_TTL,$GAVEL_KEY_EXPIRED"'
        assert user.run(*watch, '--exec', 'sh', '-c', script) == (0, b'put,1s,\ndelete,,true\n')
        for name in 'app/a', 'app/':
            assert b' expire' in user.run('gavel', 'history', name)[1]


def test_a_key_keeps_its_ttl_when_edited_and_is_no_part_of_a_tree(run: Run) -> None:
    with UserEnvironment(run) as user:
        def gavel(*words: str) -> bytes:
            code, printed = user.run('gavel', *words)
            assert code == 0, printed
            return printed

        gavel('put', 'app/kept', 'x')
        gavel('put', 'app/brief', 'x', '--ttl=720h')
        assert user.run('gavel', 'put', 'app/brief', 'x', '--ttl=1h', '--session=s1')[0] == 2
        assert b' 720h ' in gavel('ls', 'app/')
        user.environment['EDITOR'] = 'sed -i s/x/y/'
        gavel('edit', 'app/brief')
        gavel('export', 'app/', 'files')
        gavel('export', 'app/', 'mirror', '--once')
        for folder in 'files', 'mirror/current':
            assert [each.name for each in (user.folder / folder).glob('[!.]*')] == ['kept']
        gavel('diff', 'app/', 'files', '--exit-code')
        gavel('apply', 'files', 'app/', '--prune')
        gavel('cp', 'app/', 'copy/')
        assert gavel('ls', 'copy/', '-o', 'value') == b'copy/kept\n'
        brief = json.loads(gavel('get', 'app/brief', '-o', 'json'))
        assert (brief['value'], brief['ttl']) == ('y', '2592000s')
