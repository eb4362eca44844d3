"""Validates the arguments of calls."""
import enum
import math
import numbers
from datetime import UTC, datetime
from typing import Any, TypeVar

T = TypeVar('T')
Point = int | str | datetime


class _Default(enum.Enum):
    OMITTED = enum.auto()


# This is the default of an option that restricts a write.
OMITTED: Any = _Default.OMITTED


def given(name: str, value: T) -> T | None:
    """Returns None if the option was omitted. An explicit None usually comes from a failed lookup."""
    if value is None:
        hint = ', or 0 if the key must not exist' if name == 'if_revision' else ''
        raise TypeError(f'{name} is None: pass a value{hint}, or omit the option')
    return None if value is OMITTED else value


def point_text(point: Point) -> str:
    """The cluster resolves the text. As elsewhere in Python, a naive datetime is a local time."""
    if isinstance(point, datetime):
        return point.astimezone(UTC).isoformat(timespec='milliseconds').replace('+00:00', 'Z')
    if isinstance(point, bool) or not isinstance(point, (int, str)):
        raise TypeError(f'a point must be a revision, a datetime, an age or a tag, not {point!r}')
    return str(point)


def validate_seconds(name: str, value: object, is_optional: bool = False) -> None:
    if (value is not None or not is_optional) and (not isinstance(value, numbers.Real) or math.isnan(value)):
        raise TypeError(f'{name} must be a number of seconds, not {value!r}')


def validate_flag(name: str, value: object) -> None:
    """The text "false" would count as true."""
    if value not in (True, False, None):
        raise TypeError(f'{name} must be True or False, not {value!r}')
