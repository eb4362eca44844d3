"""Reads the GAVEL_* variables."""
from collections.abc import Mapping


def variable(environment: Mapping[str, str], name: str) -> str | None:
    """An empty variable is usually a failed substitution, so it must not select the default."""
    if (value := environment.get(name)) is not None and not value.replace(',', '').strip():
        raise ValueError(f'{name} is set, but empty: give it a value, or unset it')
    return value
