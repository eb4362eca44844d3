"""Puts the key of an election or a registration, without destroying what is not its own."""
from collections.abc import Container
from dataclasses import replace

from .errors import Conflict, GavelError
from .keys import Keys, WriteOptions, key_target


async def put_ephemeral(keys: Keys, key: str, value: object, session: str, options: WriteOptions,
                        content_type: str | None = None, only_from: Container[str] | None = None) -> int:
    """Returns the revision. `options.if_revision` is the revision at which the key is expected.

    It raises `key-not-ephemeral` for an ordinary key. With `only_from`, it raises Conflict for the key of a
    session that is not listed."""
    while True:
        try:
            return await keys.put(key, value, options, session, content_type)
        except Conflict as conflict:
            options = replace(options, if_revision=await _replaceable(keys, key, conflict, only_from))
        except GavelError as error:
            if error.code != 'forbidden' or options.if_revision is None:
                raise
            # A condition needs the right to read. From format level 9, the cluster protects ordinary keys.
            options = replace(options, if_revision=None)


async def _replaceable(keys: Keys, key: str, conflict: Conflict, only_from: Container[str] | None) -> int:
    if not conflict.problem.get('revision'):
        return 0
    try:
        existing = (await keys.read(f'{key_target(key)}?meta=true')).json()
    except GavelError as error:
        if error.code == 'key-not-found':
            return 0
        raise
    if not existing.get('session'):
        raise GavelError('key-not-ephemeral', f'{key} is an ordinary key, which would be deleted with the '
                         'session: use another name, or delete the key', 409)
    if only_from is not None and existing['session'] not in only_from:
        raise Conflict(conflict.code, f'{key} belongs to session {existing["session"]}', conflict.status)
    return int(existing['revision'])
