"""One record of each LMDB table is corrupted in turn. Its member refuses to start, or serves correctly."""
import shutil
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.cluster import Cluster
from support.member import MIB, Member
from support.run import Run


def dump(*arguments: str | Path) -> str:
    return subprocess.run(['mdb_dump', *arguments], check=True, capture_output=True, text=True).stdout


def records_of(environment: Path, table: str) -> tuple[str, list[tuple[str, str]]]:
    """Returns the header of the table's dump, and its keys and values in hexadecimal."""
    head, _, data = dump('-s', table, environment).partition('HEADER=END\n')
    words = data.split()[:-1]
    return head, list(zip(words[::2], words[1::2]))


def flip_a_bit(run: Run, environment: Path, table: str, index: int | None = None) -> None:
    head, records = records_of(environment, table)
    assert records, f'the test writes nothing to {table}'
    key, text = run.chance.choice(records) if index is None else records[index]
    value = bytearray.fromhex(text)
    value[run.chance.randrange(len(value))] ^= 1 << run.chance.randrange(8)
    subprocess.run(['mdb_load', environment], check=True, capture_output=True, text=True,
                   input=f'{head}HEADER=END\n {key}\n {value.hex()}\nDATA=END\n')
    assert (key, value.hex()) in records_of(environment, table)[1]


def places_in(directory: Path) -> Iterator[tuple[str, str, int | None]]:
    """Yields a random record of each table, and every record of `meta`, whose records all differ in kind."""
    for environment in ('log', 'state'):
        for table in dump('-l', directory / 'log').split() if environment == 'log' else ['meta']:
            count = len(records_of(directory / environment, table)[1])
            for index in [*range(count)] if table == 'meta' else [None]:
                yield environment, table, index


def settle(cluster: Cluster, member: Member) -> None:
    """Leaves the member stopped, with a long entry in the tables of its log."""
    for _ in range(2):
        cluster.write('long', 20_000, member)
    member.stop()
    cluster.start()
    assert member.stop() == 0


@pytest.mark.campaign
def test_a_corrupt_record_in_any_table_is_never_served(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        settle(cluster, cluster.members[2])
        places = list(places_in(cluster.members[2].directory))
        sound = cluster.folder / 'sound'
        refused = 0
        for place in places:
            member, (environment, table, index) = cluster.members[2], place
            shutil.rmtree(sound, ignore_errors=True)
            shutil.copytree(member.directory, sound)
            flip_a_bit(run, member.directory / environment, table, index)
            member.start()
            if member.serves():
                cluster.expect_healthy()
                member.stop()
                continue
            refused += 1
            assert member.wait() == 1 and 'corrupt' in member.log().splitlines()[-1], place
            if run.long or place == places[-1]:
                cluster.replace(member)
                cluster.expect_healthy()
                settle(cluster, cluster.members[2])
            else:  # The member has sent nothing since the copy was made.
                shutil.rmtree(member.directory)
                sound.rename(member.directory)
        print(f'  {len(places)} records, {refused} starts refused')


def test_a_corrupt_entry_does_not_keep_a_lagging_member_from_catching_up(run: Run) -> None:
    with Cluster(run) as cluster:
        cluster.start()
        lagging = cluster.members[2]
        lagging.stop()
        for number in range(12):
            cluster.write(f'k{number}', MIB // 2)
        for member in cluster.members[:2]:
            assert member.serves()
        cluster.stop()
        for member in cluster.members[:2]:
            flip_a_bit(run, member.directory / 'log', 'pieces', 0)

        cluster.start()

        cluster.expect_healthy()
        assert lagging.metric('gavel_snapshots_installed_total') >= 1


def test_a_missing_page_suggests_a_full_volume_before_a_corrupt_disk(run: Run) -> None:
    """A full copy-on-write volume raises this signal. Its member is intact, and must not be wiped."""
    with Cluster(run) as cluster:
        cluster.start()
        cluster.write('kept')
        member = cluster.members[0]

        assert member.stop(signal.SIGBUS) == 70
        last_words = member.log()
        assert 0 <= last_words.find('If the volume is full, free disk space') < last_words.find('rejoin it')
        cluster.start()
        cluster.expect_healthy()
