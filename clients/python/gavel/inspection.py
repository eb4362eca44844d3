"""Reads who holds a lock and who waits for it."""
from datetime import datetime
from typing import Any
from urllib.parse import quote

from .config import Contender, LockInfo
from .context import Context
from .request import Request
from .scheduling import Stop


async def inspect_lock(context: Context, name: str, stop: Stop) -> LockInfo:
    lock = (await context.members.call(Request('GET', f'/v1/locks/{quote(name)}'), stop=stop)).json()
    return LockInfo(name, [_contender(each) for each in lock['holders']],
                    [_contender(each) for each in lock['queue']], lock['holder_count'], lock['queue_length'])


def _contender(item: dict[str, Any]) -> Contender:
    since = datetime.fromisoformat(item['since']) if 'since' in item else None
    return Contender(item['session'], item.get('session_name', ''), item.get('token'),
                     item.get('mode', 'exclusive'), since, item.get('metadata') or {})
