"""Generates many kinds of values and names, and predicts the JSON in which members return them."""
import base64
import json
import random
import re
import sys
from dataclasses import dataclass
from typing import Any

TEXT = 'text/plain; charset=utf-8'
BYTES = 'application/octet-stream'
JSON = 'application/json'
VALUE_MAX = 1 << 20
LEVELS_MAX = 512
sys.setrecursionlimit(20 * LEVELS_MAX)  # Some functions here recurse once for each level of nesting.

NUMBERS = ['0', '-0', '7', '1.0', '1e2', '1E+2', '0.1e-7', '-9223372036854775808',
           '18446744073709551615', '18446744073709551617', '1e400', '0.1',
           '123456789012345678901234567890.5', '1.0000000000000000000001', '5e-324']
STRINGS = ['""', '"a"', '"\\u0061"', '"\\ud83d\\ude00"', '"😀é"', '"\\u0000\\n\\/"', '"~/0"',
           '"\\u2028\x7f"']
NOT_JSON = [b'', b' ', b'01', b'[1,]', b'nul', b'{"a":1', b'"\x01"', b"'a'", b'\xef\xbb\xbf1',
            b'NaN', b'[1] 2', b'"\xff"', b'"\xed\xa0\x80"', b'+1', b'.5', b'1.', b'{"a" 1}',
            b'"\\x41"', b'[' * (LEVELS_MAX + 1) + b']' * (LEVELS_MAX + 1)]


@dataclass(frozen=True)
class Value:
    data: bytes
    content_type: str

    @property
    def is_json(self) -> bool:
        essence = self.content_type.split(';')[0].strip().lower()
        return essence == JSON or essence.endswith('+json')


class Written(str):
    """Holds a number as it was written, or JSON that goes into a body verbatim."""


Members = list[tuple[str, Any]]


def exact(text: bytes) -> Any:
    """Parses JSON so that `1` and `1.0` differ, and duplicate members are kept."""
    return json.loads(text.decode(), parse_int=Written, parse_float=Written,
                      object_pairs_hook=lambda pairs: ('object', pairs))


def has_duplicates(parsed: Any) -> bool:
    """Returns whether any object in a result of exact() has a duplicate member."""
    if isinstance(parsed, tuple):
        names = [name for name, _ in parsed[1]]
        return len(set(names)) < len(names) or any(has_duplicates(value) for _, value in parsed[1])
    return isinstance(parsed, list) and any(map(has_duplicates, parsed))


def member(parsed: Any, name: str) -> Any:
    """Returns a member of an object that exact() has parsed."""
    return dict(parsed[1]).get(name)


def render(value: object) -> str:
    if isinstance(value, Written):
        return str(value)
    if isinstance(value, dict):
        return '{' + ','.join(f'{json.dumps(name)}:{render(each)}'
                              for name, each in value.items()) + '}'
    if isinstance(value, list):
        return '[' + ','.join(render(each) for each in value) + ']'
    return json.dumps(value, ensure_ascii=False)


def shown(value: Value) -> dict[str, Any]:
    """Returns the value as lists, events and transactions show it, parsed by exact()."""
    if value.is_json:
        return {'value': exact(value.data)}
    try:
        return {'value': value.data.decode()}
    except UnicodeDecodeError:
        return {'value': base64.b64encode(value.data).decode(), 'encoding': 'base64'}


def compact(data: bytes) -> bytes:
    """Removes the whitespace between JSON tokens."""
    return re.sub(rb'("(?:[^"\\]|\\.)*")|[ \t\r\n]+', lambda match: match[1] or b'', data)


def draw_json(chance: random.Random, depth: int = 3, twice: bool = False) -> str:
    blank = chance.choice(['', '', ' ', '\n\t'])
    kind = chance.randrange(6 if depth else 3)
    if kind == 0:
        return chance.choice(['null', 'true', 'false'])
    if kind == 1:
        return chance.choice(NUMBERS)
    if kind == 2:
        return chance.choice(STRINGS)
    parts = [draw_json(chance, depth - 1, twice) for _ in range(chance.randrange(4))]
    if kind == 3:
        return f'[{blank}' + f'{blank},'.join(parts) + ']'
    names = [chance.choice(STRINGS) for _ in parts] if twice else STRINGS[:1] + STRINGS[3:]
    return '{' + ','.join(f'{blank}{name}{blank}:{blank}{part}'
                          for name, part in zip(names, parts)) + f'{blank}}}'


def draw_text(chance: random.Random) -> str:
    letters = 'a"\\\n\x00\x7f\x85é߿ࠀ€\uffff😀\U0010ffff'
    return ''.join(chance.choices(letters, k=chance.randrange(12)))


def draw_value(chance: random.Random) -> Value:
    kind = chance.randrange(12)
    if kind < 4:
        essence = chance.choice([JSON, JSON, 'Application/JSON; charset=utf-8', 'application/x+json'])
        return Value(draw_json(chance, twice=True).encode(), essence)
    if kind < 7:
        return Value(draw_text(chance).encode(), chance.choice([TEXT, 'text/html', BYTES]))
    if kind < 9:
        return Value(chance.randbytes(chance.randrange(40)), chance.choice([TEXT, BYTES]))
    if kind == 9:
        levels = chance.choice([32, 33, 100, LEVELS_MAX])
        return Value(b'[' * levels + b']' * levels, JSON)
    if kind == 10 and chance.random() < 0.2:
        return Value(b'x' * chance.choice([VALUE_MAX, VALUE_MAX - 1, 70000]), BYTES)
    return Value(b'', chance.choice([TEXT, BYTES]))


def names_below(root: str) -> list[str]:
    """Returns names that are adjacent in byte order, names with each kind of character, and a longest name.
    """
    ends = ['a', 'a-b', 'a/b', 'a/b/c', 'a0', 'x y+%41?#&;="', 'é', '\uffff', '😀/\xa0', '...']
    full = root + 'é' * ((400 - len(root)) // 2)
    return [root + end for end in ends] + [full + 'z' * (400 - len(full.encode()))]


def bad_names(root: str) -> list[str]:
    full = root + 'z' * (2048 - len(root))
    return [full + 'z', root + 'a//b', root + './a', root + 'a/..', root + 'a/', root + '\x1f',
            root + '\x7f', root + '\x80', root + '\x9f']
