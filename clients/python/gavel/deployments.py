"""Deploys, tags and rolls back the keys with a prefix."""
import base64
import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any
from urllib.parse import quote

from .arguments import Point, point_text, validate_flag
from .config import Applied, Tag, encoded
from .errors import GavelError
from .keys import Keys, WriteOptions
from .request import Request, with_json


def _key_of(name: str, value: object) -> bytes:
    """Values in base64 need no escapes, so they bypass the JSON encoder, which is slow for large ones."""
    if not isinstance(name, str):
        raise TypeError(f'the name of a key must be a string, not {name!r}')
    body, content_type = encoded(value)
    # The cluster chooses the type of bytes and text by the name.
    stated = b',"content_type":"application/json"' if content_type == 'application/json' else b''
    return b'{"key":%b%b,"encoding":"base64","value":"%b"}' % (json.dumps(name).encode(), stated,
                                                               base64.b64encode(body))


def _tag_target(name: str, prefix: str) -> str:
    return f'/v1/tags/{quote(name, safe="")}?prefix={quote(prefix)}'


def _tag_of(item: Mapping[str, Any]) -> Tag:
    return Tag(item['name'], item['prefix'], item['revision'], item['keys'], item['bytes'],
               datetime.fromisoformat(item['time']), item.get('author', ''), item.get('reason', ''),
               item.get('identity'))


class Deployments(Keys):
    """Makes one call. Its requests can be large or slow, so they never share a batch."""

    async def apply(self, prefix: str, values: Mapping[str, object], prune: bool, dry_run: bool,
                    if_as_at: Point | None, options: WriteOptions) -> Applied:
        validate_flag('prune', prune)
        validate_flag('dry_run', dry_run)
        head: dict[str, object] = {'prefix': prefix, 'prune': bool(prune)}
        if if_as_at is not None:
            head['if_as_at'] = point_text(if_as_at)
        keys = b','.join(_key_of(name, value) for name, value in values.items())
        request = Request('POST', '/v1/apply' + ('?dry_run=true' if dry_run else ''),
                          b'%b,"keys":[%b]}' % (json.dumps(head).encode()[:-1], keys),
                          {'Content-Type': 'application/json'})
        done = await self._write(request, options)
        changes = {each['key']: each['kind'] for each in done['changes']} if 'changes' in done else None
        return Applied(done['revision'], done['previous_revision'], done['created'], done['changed'],
                       done['deleted'], done['unchanged'], changes)

    async def rollback(self, name: str, to: Point, options: WriteOptions) -> int:
        document = {'prefix' if name.endswith('/') else 'key': name, 'to_revision': point_text(to)}
        return int((await self._write(with_json('POST', '/v1/rollback', document), options))['revision'])

    async def set_tag(self, name: str, prefix: str, at: Point | None, replace: bool,
                      options: WriteOptions) -> Tag:
        validate_flag('replace', replace)
        document: dict[str, object] = {'replace': bool(replace)}
        if at is not None:
            document['revision'] = point_text(at)
        return _tag_of(await self._write(with_json('PUT', _tag_target(name, prefix), document), options))

    async def tags(self, prefix: str) -> list[Tag]:
        return list(map(_tag_of, (await self.read(f'/v1/tags?prefix={quote(prefix)}')).json()['tags']))

    async def delete_tag(self, name: str, prefix: str) -> bool:
        try:
            await self._write(Request('DELETE', _tag_target(name, prefix)), WriteOptions())
        except GavelError as error:
            if error.code == 'tag-not-found':
                return False
            raise
        return True
