"""Members with TLS beside the released program, which speaks only plain."""
from asking import await_that
from levels import gaveld_of
from moving import plain_members
from parts import Run
from secured import Secured, set_option


def test_prefer_works_beside_the_released_program(run: Run) -> None:
    with Secured(run) as cluster:
        *newer, older = cluster.members
        older.gaveld = gaveld_of(1)
        for member in newer:
            cluster.secure_peers(member)
            set_option(member, 'peer-tls', 'prefer')
        cluster.start()
        cluster.expect_whole()
        await_that('only n3 speaks plain', lambda: [plain_members(each) for each in newer] == [['n3']] * 2)
