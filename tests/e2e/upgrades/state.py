"""Reads a member's state through the API, and checks that a later binary reports the same."""
from typing import Any
from urllib.parse import quote

from e2e.upgrades.usage import call
from support.member import Member

# These fields depend on the clock or the leader, not on the stored state.
VOLATILE = {'expires_in', 'held_for', 'leader_start'}


def listed(member: Member, target: str, field: str) -> list[Any]:
    page = call(member, 'GET', target)
    items: list[Any] = page[field]
    while cursor := page.get('next_cursor'):
        page = call(member, 'GET', f'{target}{"&" if "?" in target else "?"}cursor={cursor}')
        items += page[field]
    return items


def history_of(member: Member, key: str) -> list[Any]:
    return listed(member, f'history?key={quote(key)}', 'changes')


def read_state(member: Member) -> dict[str, Any]:
    told = {each: listed(member, each, each) for each in ('sessions', 'schemas', 'quotas')}
    told['keys'] = listed(member, 'config', 'items')
    told['locks'] = [{**call(member, 'GET', f'locks/{quote(each["name"])}'), 'revision': 0}
                     for each in listed(member, 'locks', 'locks')]
    told['members'] = [{field: each[field] for field in ('member_id', 'name', 'role')}
                       for each in listed(member, 'members', 'members')]
    return told


def expect_kept(before: Any, now: Any, place: str = '') -> None:
    """Asserts that `now` has everything in `before`. Responses may gain fields."""
    if isinstance(before, dict):
        for field in before.keys() - VOLATILE:
            assert field in now, f'{place}.{field} is gone'
            expect_kept(before[field], now[field], f'{place}.{field}')
    elif isinstance(before, list):
        assert len(now) == len(before), f'{place} has {len(now)} items, not {len(before)}'
        for at, (one, other) in enumerate(zip(before, now)):
            expect_kept(one, other, f'{place}[{at}]')
    else:
        assert now == before, f'{place} is {now!r:.200}, not {before!r:.200}'
