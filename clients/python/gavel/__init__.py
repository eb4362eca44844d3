"""Client for Gavel: distributed locks, leader election and configuration.

    with Gavel().lock('deploy', timeout=60) as lock:
        store(part, token=lock.token)  # If the lock is lost, LockLost is raised here.
"""
from .aio import AsyncCache, AsyncGavel, AsyncLeadership, AsyncLock, AsyncRegistration
from .cache import Cache
from .client import Gavel
from .config import (Applied, Change, Contender, Entry, KeyChange, LockInfo, Outcome, Reset, Revision,
                     Snapshot, Tag)
from .errors import (CacheTimeout, Cancelled, Conflict, GavelError, LockLost, LockTimeout, SessionLost,
                     Unavailable)
from .lock import Leadership, Lock
from .registration import Registration
from .session import Session

__all__ = ['Gavel', 'Lock', 'Leadership', 'Session', 'Registration', 'Cache',
           'AsyncGavel', 'AsyncLock', 'AsyncLeadership', 'AsyncRegistration', 'AsyncCache',
           'Entry', 'Snapshot', 'Change', 'Reset', 'Revision', 'Outcome', 'KeyChange', 'LockInfo',
           'Contender', 'Applied', 'Tag',
           'GavelError', 'Unavailable', 'Conflict', 'LockTimeout', 'LockLost', 'SessionLost', 'CacheTimeout',
           'Cancelled']
