"""Result types for the linearizability check of one object: linearizable, violated or undecided."""

from collections.abc import Hashable, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.linearizable.call_record import Call


@dataclass(frozen=True, slots=True)
class Linearizable:
    """The calls have a linearization: an order that both the model and real time allow."""


@dataclass(frozen=True, slots=True)
class Violation:
    reason: str
    """One sentence that explains why `calls` cannot be linearized."""
    calls: Sequence[Call]
    culprit: Call | None = None
    """The call to highlight. None selects the call that completed last."""
    against: Call | None = None
    """The call that most directly contradicts the culprit, such as an earlier acknowledged
    write.
    """
    premises: Sequence[Call] = ()
    """The calls that the proof needs only as changes which may have taken effect."""
    symptom: str = ""
    unwritten: Hashable = None
    """The observed value, if the violation is that no call can have written it."""


@dataclass(frozen=True, slots=True)
class Undecided:
    reason: str


CheckResult = Linearizable | Violation | Undecided
