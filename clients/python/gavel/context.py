"""Holds the state that all calls of one client share."""
import math
import os
import socket

from .clock import Clock
from .credentials import Credentials
from .endpoints import Endpoint
from .members import Members
from .processes import PerProcess
from .sequencer import Sequencer
from .sign_in import SignIn
from .slots import Slots, share_of_files
from .waiters import Waiters

# The client remembers for this long that the cluster lacks a feature.
OLD_CLUSTER_TIME = 60.0


class Context:
    def __init__(self, endpoints: list[Endpoint], credentials: Credentials, clock: Clock, author: str | None,
                 session_name: str | None) -> None:
        self._settings = endpoints, credentials, clock, author, session_name
        self.clock, self.author, self._session_name = clock, author, session_name
        sign_in = SignIn(credentials, clock) if credentials.jwt_file else None
        self.members = Members(endpoints, credentials, sign_in, share=16)
        # Keep-alives have their own connections. Other requests cannot move them back to a failed member.
        self.keep_alives = Members(endpoints, credentials, sign_in, share=32)
        self.polls = PerProcess(lambda: Slots(share_of_files(4)))
        self.waiters = PerProcess(Waiters)
        self.sequencer = Sequencer(self.members, clock)
        # Until this clock time, the cluster counts as too old to open a session within an acquire.
        self.old_cluster_until = -math.inf
        # Until this clock time, it counts as too old for linearizable polls.
        self.plain_polls_until = -math.inf

    def __reduce__(self) -> tuple[object, ...]:
        """A pickled client, as multiprocessing passes it, has only the settings."""
        return Context, self._settings

    def session_name(self) -> str:
        return self._session_name or f'{socket.gethostname()}:{os.getpid()}'[-200:]
