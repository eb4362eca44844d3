"""These tests check the Python library's parsers and cache structures with seeded random input."""
import pytest

from e2e.clients.test_python_endpoints import run_program

pytestmark = pytest.mark.untimed

HELPERS = '''
        import contextlib, json, random, tempfile
        from gavel.contents import Contents
        chance = random.Random(1)

        def parsed(parser, data):
            cuts = sorted(chance.choices(range(len(data) + 1), k=chance.randrange(20)))
            return [each for start, end in zip([0, *cuts], [*cuts, None])
                    for each in parser.feed(data[start:end])]

        def corrupted(data):
            at = chance.randrange(len(data))
            middle = chance.choice([b'', b'\\n', b'\\r\\n', b':', b'-', b'[', chance.randbytes(1)])
            return data[:at] + middle + data[at + chance.randrange(3):]

        def change_at_random(contents, model, revision):
            for key in chance.sample([f'a/{number}' for number in range(60)], chance.randrange(4)):
                entry = chance.choice([None, Entry(key, chance.randbytes(30), 'a/b', revision, 1)])
                contents.apply(revision, [Change(key, entry)])
                model.update({key: entry}) if entry else model.pop(key, None)
            contents.apply(revision, [])
'''


def test_events_are_parsed_in_any_pieces_and_corrupt_ones_raise_only_value_error() -> None:
    run_program(HELPERS + r'''
        from gavel.events import EventParser
        for _ in range(1000):
            events = [(chance.choice(['put', 'bookmark']), {'key': 'ü:\n' * chance.randrange(4)},
                       chance.choice([None, '7.c1a2b3c4'])) for _ in range(chance.randrange(1, 6))]
            data = ''.join(chance.choice(['', ': a comment\n\n', 'retry: 1000\n\n']) + f'event: {kind}\n'
                           + f'data: {json.dumps(data, ensure_ascii=False)}\n' + f'id: {id}\n' * bool(id)
                           + '\n' for kind, data, id in events).encode()
            assert parsed(parser := EventParser(), data) == events and parser.is_between_events()
            with contextlib.suppress(ValueError):
                parsed(EventParser(), corrupted(data))
        ''')


def test_parts_are_parsed_in_any_pieces_and_corrupt_ones_raise_only_value_error() -> None:
    run_program(HELPERS + r'''
        from gavel.batching import PartParser
        for _ in range(1000):
            parts = [(index, chance.choice([200, 404]), b'\r\n\r\nx' * chance.randrange(3))
                     for index in chance.sample(range(256), chance.randrange(1, 6))]
            data = b''.join(b'HTTP/1.1 %d Any\r\nGavel-Part: %d\r\n' % (status, index)
                            + b'Content-Length: %d\r\n' % len(body) * bool(body) + b'\r\n' + body
                            for index, status, body in parts)
            assert [(index, each.status, each.body) for index, each in parsed(PartParser(), data)] == parts
            with contextlib.suppress(ValueError):
                parsed(PartParser(), corrupted(data))
        ''')


def test_no_later_change_affects_a_snapshot() -> None:
    run_program(HELPERS + '''
        contents, model, taken = Contents(lambda: 0), {}, []
        for revision in range(1, 2000):
            change_at_random(contents, model, revision)
            assert contents.get('a/7') == model.get('a/7')
            if chance.random() < 0.2:
                taken.append((contents.snapshot(), revision, model.copy()))
        for snapshot, revision, expected in taken:
            assert (snapshot.revision, len(snapshot)) == (revision, len(expected))
            assert dict(snapshot) == dict(snapshot.items()) == expected
            assert ('a/7' in snapshot) == ('a/7' in expected)
        ''')


def test_a_cache_file_grows_by_its_changes_until_they_outweigh_it_or_another_writer_replaces_it() -> None:
    run_program(HELPERS + '''
        from pathlib import Path
        from unittest import mock
        from gavel import cache_file
        cache_file.LEAST_APPENDED = 0
        cache_file.log.disabled = True
        with tempfile.TemporaryDirectory() as folder, mock.patch('os.fsync'):
            path, other = Path(folder, 'cache'), Path(folder, 'other')
            file, contents, model, appends = cache_file.CacheFile(path, 'a/'), Contents(lambda: 0), {}, 0
            for revision in range(1, 300):
                change_at_random(contents, model, revision)
                if is_replaced := revision % 50 == 1:
                    other.write_bytes(path.read_bytes() if path.exists() else b'')
                    other.replace(path)
                before = path.read_bytes()
                assert file.save(contents.take_unsaved)
                saved = path.read_bytes()
                assert (file.load().revision, dict(file.load())) == (revision, model)
                assert len(saved) <= 2 * (saved.index(b'\\n') + 1)
                if saved.count(b'\\n') > 1:
                    appends += 1
                    assert not is_replaced and saved.startswith(before)
                    other.write_bytes(saved[:chance.randrange(len(before), len(saved))])
                    assert cache_file.CacheFile(other, 'a/').load().revision == revision - 1
                other.write_bytes(corrupted(saved))
                with contextlib.suppress(GavelError):
                    cache_file.CacheFile(other, 'a/').load()
            assert appends > 200
        ''')
