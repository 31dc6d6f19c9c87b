"""The one operation with which a failure is explained, and what contradicts it."""

from __future__ import annotations

from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Witness:
    """It explains a verdict, and never decides one. Times are on the controller's clock."""

    call: str
    """The operation with its arguments: "place(17)" or "client 1 wrote x = 7"."""
    node: str
    sent: float
    answered: float | None
    outcome: str
    """How it ended: "acknowledged"."""
    found: list[str] = field(default_factory=list)
    """The observations that contradict it."""
    since: float | None = None
    """The time from which a fault may have done the harm, if that is not `sent`."""
    until: float | None = None
    """The time by which the harm was done, if that is after the response."""
    read_at: float | None = None
    """The start of the contradicting operation, if a fault may have affected that as well."""
    span: tuple[float, float] | None = None
    """The starts of the first and the last of the operations that were lost in a row with it."""
    is_loss: bool = False
    affected: list[float] = field(default_factory=list)
    """The start times of the operations in the violation, by which two checks recognize one."""
