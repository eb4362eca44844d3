"""Validates a manifest against the API models of python3-kubernetes."""
import importlib
from collections.abc import Iterator
from typing import Any

MODELS = importlib.import_module('kubernetes.client.models')
SCALARS = {'str': (str,), 'int': (int,), 'bool': (bool,), 'object': (str, int)}


def violations(value: Any, kind: str, path: str) -> Iterator[str]:
    if kind in SCALARS:
        if type(value) not in SCALARS[kind]:
            yield f'{path} is no {kind}'
    elif not isinstance(value, list if kind.startswith('list[') else dict):
        yield f'{path} is no {kind}'
    elif kind.startswith('list['):
        for number, element in enumerate(value):
            yield from violations(element, kind.removeprefix('list[')[:-1], f'{path}.{number}')
    elif kind.startswith('dict('):
        for key, element in value.items():
            yield from violations(element, kind.removeprefix('dict(str, ')[:-1], f'{path}.{key}')
    else:
        yield from object_violations(value, getattr(MODELS, kind), path)


def object_violations(value: dict[str, Any], model: Any, path: str) -> Iterator[str]:
    rest, arguments = dict(value), {}
    for attribute, field in model.attribute_map.items():
        if field in rest:
            arguments[attribute] = rest.pop(field)
            yield from violations(arguments[attribute], model.openapi_types[attribute], f'{path}.{field}')
    yield from (f'{path}.{field} is unknown' for field in rest)
    try:
        model(**arguments)
    except ValueError as lack:
        yield f'{path}: {lack}'


def document_violations(document: Any) -> list[str]:
    version = document['apiVersion'].split('/')[-1].capitalize()
    return list(violations(document, version + document['kind'], document['kind']))
