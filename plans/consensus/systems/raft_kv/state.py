"""The state of a Raft node: its role, timing, follower progress and membership."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum

from .log import Log


class Lost(Exception):
    """This node is not the leader, and the request definitely had no effect."""


class Role(StrEnum):
    FOLLOWER = "follower"
    CANDIDATE = "candidate"
    LEADER = "leader"


@dataclass(frozen=True)
class Timing:
    election: float = 0.3
    """The election timeout in seconds, which is randomized up to twice this value."""
    heartbeat: float = 0.05
    batch: int = 64
    """The maximum number of entries in one message."""


@dataclass
class Progress:
    """The leader's view of one follower's progress."""

    next: int
    match: int = 0
    round: int = 0
    """The latest round that the follower responded to."""
    heard: float = 0.0
    """The send time of the latest request that it responded to. It was following at that time."""
    busy_since: float | None = None
    """The send time of the entries that are still unacknowledged."""


@dataclass(frozen=True)
class Read:
    """A read that waits until leadership is confirmed (ReadIndex, thesis 6.4)."""

    term: int
    round: int
    index: int
    """The index that the state machine must have applied before the read is served."""


class Members:
    """The cluster membership. A configuration takes effect as soon as it is in the log (4.1)."""

    def __init__(self, initial: list[str], log: Log, planted: frozenset[str]) -> None:
        self._initial, self._log, self._planted = initial, log, planted
        self.names: list[str] = initial
        self._since = 0
        self.learn()

    def learn(self) -> None:
        """Recompute the membership after the log has changed."""
        self._since, names = self._log.members()
        self.names = self._initial if names is None else names

    def settled(self, commit: int) -> bool:
        """Return whether the latest configuration is committed."""
        return self._since <= commit

    def is_quorum(self, names: set[str]) -> bool:
        # Correct: use a majority of the current members.
        if "membership_old_majority" in self._planted:
            return len(names) * 2 > len(self._initial)
        return len(names.intersection(self.names)) * 2 > len(self.names)
