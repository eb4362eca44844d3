"""A backup that is older than a revocation restores the revoked access only if the operator chooses so."""
import re
import subprocess

from support.access import ALL_KEYS, AccessCluster
from support.run import Run


def test_a_restore_requires_a_choice_between_keeping_and_resetting_access(run: Run) -> None:
    with AccessCluster(run) as cluster:
        cluster.deny_by_default()
        fired = cluster.enrol('fired', ALL_KEYS)
        fired.call('PUT', 'config/a', 1)
        cluster.root.call('PUT', 'access/policies/again', {'rules': [ALL_KEYS]}, Idempotency_Key='k')
        cluster.gavel('sudo backup backup')
        cluster.revoke(fired)
        cluster.stop()
        look = [str(run.programs / 'gaveld'), 'recover', f'--backup={cluster.folder}/backup']
        report = subprocess.check_output(look, text=True)
        assert f'identity fired, policies fired, tokens {fired.token_id}' in report
        for choice, status in ('keep', 200), ('reset', 401):
            member = cluster.make_member()
            make = [*look, f'--make-cluster={member.directory}', f'--name={member.name}',
                    f'--peer-address=127.0.0.1:{member.peer_port}',
                    f'--accept-loss={re.findall("[0-9a-f]{32}", report)[0]}']
            unasked = subprocess.run(make, text=True, capture_output=True)
            assert unasked.returncode and '--access' in unasked.stderr and not member.directory.exists()
            subprocess.run([*make, f'--access={choice}'], check=True, capture_output=True)
            cluster.members = [member]
            cluster.start()
            assert fired.at(member).ask('GET', 'config/a').status == status
            cluster.root.call('PUT', 'access/policies/again', {'rules': [ALL_KEYS]}, Idempotency_Key='k')
            assert cluster.root.ask('GET', 'access/policies/again').ok
            assert cluster.anonymous.ask('GET', 'config/a').status == 403
            assert cluster.root.call('GET', 'config/a') == 1
            member.stop()
