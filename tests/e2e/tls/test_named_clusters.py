"""gavel uses the named clusters in its config.toml."""
import subprocess

from support.authority import replace
from support.run import Run
from support.tls import TlsCluster


def test_each_cluster_is_contacted_with_its_own_certificates(run: Run) -> None:
    with TlsCluster(run) as secure, TlsCluster(run, 1) as plain:
        secure.secure()
        secure.start()
        plain.start()
        (folder := plain.folder / '.config/gavel').mkdir(parents=True)
        replace(folder / 'ca.crt', secure.member_ca.file)
        replace(plain.folder / 'me.pem', secure.tester)
        endpoints = [f'127.0.0.1:{each.port}' for each in secure.members]
        (folder / 'config.toml').write_text(f"""default = "lab"
            [clusters.lab]
            endpoints = "127.0.0.1:{plain.members[0].port}"
            [clusters.prod]
            endpoints = {endpoints}
            ca = "ca.crt"
            cert = "~/me.pem"
            """)

        def gavel(line: str, **variables: str) -> subprocess.CompletedProcess[str]:
            """GAVEL_CA and GAVEL_CERT name files that neither cluster accepts."""
            return plain.gavel(line, HOME=str(plain.folder), XDG_CONFIG_HOME='', GAVEL_ENDPOINTS='',
                               **variables)

        for line in 'put where lab', '--cluster prod put where prod':
            assert (ran := gavel(line)).returncode == 0, ran
        assert plain.members[0].ask('GET', '/v1/config/where').body == b'lab'
        assert '[clusters.prod]' in gavel(f'doctor --cluster prod --endpoint {endpoints[2]}').stdout
        secure.members[0].kill()
        assert gavel('get where', GAVEL_CLUSTER='prod').stdout.strip() == 'prod'
        assert gavel('--cluster prod lock one -- gavel get where').stdout.strip() == 'prod'
        # The command fails, which ends the watch.
        (job := plain.folder / 'job').write_text('gavel get where; exit 3')
        assert gavel(f'--cluster prod watch where --snapshot --exec sh {job}').stdout.strip() == 'prod'
        assert gavel(f'get where --cluster prod --endpoint {endpoints[2]}').stdout.strip() == 'prod'
        assert gavel('__complete fish --cluster p').stdout == f'prod\t{endpoints[0]}\n'
        assert gavel('__complete fish --cluster prod get w').stdout == 'where\n'

        (folder / 'config.toml').write_text('default =')
        assert (ran := gavel('get where')).returncode == 2 and 'config.toml:1: ' in ran.stderr, ran
        for line in f'cert show {secure.tester}', 'completion bash', 'version':
            assert (ran := gavel(line)).returncode == 0, ran
