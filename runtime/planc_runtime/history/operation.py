"""One operation of a client: what was asked, what came back, and when."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

from planc_runtime.interfaces.operation_outcome import UNCONFIRMED
from planc_runtime.interfaces.operation_outcome import Outcome as Outcome
from planc_vocabulary import Meaning

REFUSALS = frozenset({None, "the plan calls it failed", "absent", "409", "412"})
"""Errors of failed operations by which a service in good health says no: what the plan's own
`fails when` or `absent` matched, a conflict, a precondition that did not hold."""
REDIRECTS = frozenset({"300", "301", "302", "303"})
"""Errors of changes by which it answers as forms expect it: many send them when the work is done,
which nobody can know from outside."""
READS = frozenset({"read", "final_read"})
"""What judges call an operation that returns all of what it looks at."""


@dataclass(slots=True)
class Operation:
    index: int
    """Dense, in order of invocation, over all workloads of the scenario."""
    process: int
    """A logical client; it never has two operations open, and ends with its first unknown one."""
    f: str
    """The client's name for it; in the form of the judges, their word: "read", "write", "cas"."""
    args: tuple[Any, ...]
    """As the client declares them: (key,), (key, value), (key, old, new)."""
    intended: float
    """When it should have been sent (open loop), seconds since the scenario began."""
    invoked: float
    completed: float | None = None
    """None while open, and for ever where no answer came."""
    outcome: Outcome = Outcome.UNKNOWN
    value: Any = None
    """What an ok operation returned."""
    error: str | None = None
    workload: str = ""
    node: str | None = None
    """The node it was sent to."""
    extra: dict[str, Any] = field(default_factory=dict)
    began: int = -1
    """Ordinal of the invocation among all events of the history; -1 where nobody recorded it."""
    ended: int = -1
    """Ordinal of the completion. Virtual time stands still between two events of one instant, so
    that only these tell which of them came first."""
    means: Meaning | None = None
    """What `f` and `args` mean, where it is not what the judges take them for as they stand."""
    own: Operation | None = field(default=None, repr=False, compare=False)
    """In the form of the judges: the operation as it was recorded, in the client's own words."""

    @property
    def key(self) -> Any:
        place = None if self.means is None else self.means.key
        if place is not None:
            return self.args[place]
        return self.args[0] if self.args else None

    @property
    def called(self) -> str:
        """The client's own name for it, which `of NAME` in a plan refers to."""
        return self.f if self.own is None else self.own.f

    @property
    def latency(self) -> float | None:
        """Seconds from the intended start: no coordinated omission."""
        return None if self.completed is None else self.completed - self.intended

    @property
    def succeeded(self) -> bool:
        """Say whether the response reported success: it ended ok, or got 202 or 304."""
        unconfirmed = self.outcome is Outcome.UNKNOWN and self.error in UNCONFIRMED
        return unconfirmed or self.outcome is Outcome.OK

    @property
    def served(self) -> bool:
        """Say whether the system did its work: it said ok, or refused for a reason of its own.

        A cas that found another value was refused, and so served; a connection that was refused,
        or a 503, was not. Apply `with_absences` first: it decides which 404 was served.
        """
        match self.outcome:
            case Outcome.FAIL:
                return self.error in REFUSALS
            case Outcome.UNKNOWN:
                return self.error in REDIRECTS or self.error in UNCONFIRMED
        return True
