"""Client for Gavel: distributed locks, leader election and configuration.

    with Gavel().lock('deploy', timeout=60) as lock:
        lock.check()  # Raises LockLost.
        store(part, token=lock.token)
"""
from .aio import AsyncGavel, AsyncLock
from .client import Gavel
from .config import Change, Entry, Outcome, Reset, Revision
from .errors import Conflict, GavelError, LockLost, LockTimeout, Unavailable
from .lock import Lock
from .session import Session

__all__ = ['AsyncGavel', 'AsyncLock', 'Change', 'Conflict', 'Entry', 'Gavel', 'GavelError', 'Lock',
           'LockLost', 'LockTimeout', 'Outcome', 'Reset', 'Revision', 'Session', 'Unavailable']
