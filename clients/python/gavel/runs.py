"""Acquires a lock as a run of a job. The cluster decides whether the label may still run."""
from collections.abc import Sequence
from dataclasses import replace

from .acquiring import Acquire
from .arguments import given, validate_seconds
from .clock import duration
from .context import Context
from .errors import GavelError
from .hold import Hold, LockOptions
from .scheduling import Stop


def as_run(options: LockOptions, name: str, label: str, every: float, offset: float,
           attempts: int) -> LockOptions:
    terms: dict[str, object] = {'attempts': attempts}
    if given('label', label) is not None:
        terms['once'] = label
    if given('every', every) is not None:
        validate_seconds('every', every)
        terms['every'] = duration(every)
    if label == '' or len(terms) == 1:
        raise ValueError('run_once() requires a label that is not empty, or every')
    validate_seconds('offset', offset)
    if offset:
        terms['offset'] = duration(offset)
    if not isinstance(name, str) or options.shared or options.limit:
        raise ValueError('a job must have a single exclusive lock')
    return replace(options, run=terms)


async def acquire_run(context: Context, name: str, options: LockOptions, enclosing: Sequence[Hold],
                      stop: Stop) -> Hold | None:
    """Returns None if the label can have no further run."""
    try:
        return await Acquire(context, name, options, enclosing, stop).run()
    except GavelError as error:
        if error.code == 'already-run':
            return None
        # A member before 0.4.0 sends no fingerprint, and does not know the fields of a run.
        if error.code == 'malformed-body' and not context.directory.fingerprint:
            raise GavelError('needs-level', f'runs require a cluster of Gavel 0.4.0 ({error.detail})',
                             error.status, error.problem) from None
        raise
