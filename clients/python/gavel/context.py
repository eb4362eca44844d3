"""What all calls of one client share."""
from collections.abc import Callable

from .members import Members
from .sequencer import Sequencer

Clock = Callable[[], float]


class Context:
    def __init__(self, members: Members, clock: Clock) -> None:
        self.members, self.clock = members, clock
        self.sequencer = Sequencer(members, clock)
