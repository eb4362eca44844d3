"""Members with TLS work together with the released binary, which supports only plaintext."""
from e2e.tls.helpers import plain_members
from support.asking import await_that
from support.levels import gaveld_of
from support.run import Run
from support.tls import TlsCluster, set_option


def test_prefer_works_together_with_the_released_binary(run: Run) -> None:
    with TlsCluster(run) as cluster:
        *newer, older = cluster.members
        older.gaveld = gaveld_of(1)
        for member in newer:
            cluster.secure_peers(member)
            set_option(member, 'peer-tls', 'prefer')
        cluster.start()
        cluster.expect_healthy()
        await_that('only n3 speaks plain', lambda: [plain_members(each) for each in newer] == [['n3']] * 2)
