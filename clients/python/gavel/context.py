"""Holds the state that all calls of one client share."""
import math
from collections.abc import Callable

from .members import Members
from .sequencer import Sequencer

Clock = Callable[[], float]


class Context:
    def __init__(self, members: Members, clock: Clock) -> None:
        self.members, self.clock = members, clock
        self.sequencer = Sequencer(members, clock)
        # Until this clock time, the cluster counts as too old to open a session within an acquire.
        self.old_cluster_until = -math.inf
