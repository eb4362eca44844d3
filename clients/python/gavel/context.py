"""Holds the state that all calls of one client share."""
import os
import socket

from .clock import Clock
from .credentials import Credentials
from .directory import Directory
from .feed import Feed
from .members import Members
from .processes import PerProcess
from .sequencer import Sequencer
from .sign_in import SignIn
from .slots import Slots, share_of_files
from .waiters import Waiters


class Context:
    def __init__(self, directory: Directory, credentials: Credentials, clock: Clock, author: str | None,
                 session_name: str | None, enclosing_sessions: frozenset[str]) -> None:
        self._settings = directory, credentials, clock, author, session_name, enclosing_sessions
        self.directory, self.enclosing_sessions = directory, enclosing_sessions
        self.clock, self.author, self._session_name = clock, author, session_name
        sign_in = SignIn(credentials, clock) if credentials.jwt_file else None
        self.members = members = Members(directory, directory.requests, credentials, sign_in, share=16)
        # Other requests cannot move the keep-alives back to a failed member.
        self.keep_alives = Members(directory, directory.keep_alives, credentials, sign_in, share=32,
                                   is_urgent=True)
        self.feed = PerProcess(lambda: Feed(members, clock))
        self.polls = PerProcess(lambda: Slots(share_of_files(4)))
        self.waiters = PerProcess(Waiters)
        self.sequencer = Sequencer(self.members, clock)

    def __reduce__(self) -> tuple[object, ...]:
        """A pickled client, as multiprocessing passes it, has only the settings."""
        return Context, self._settings

    def session_name(self) -> str:
        return self._session_name or f'{socket.gethostname()}:{os.getpid()}'[-200:]
