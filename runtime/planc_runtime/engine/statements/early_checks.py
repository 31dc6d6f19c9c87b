"""Detection of the checks in a `run` or an `over` that end before a fault above them begins.

A statement without `at` starts with its block. The compiler refuses one below an `at`, but only a
run shows when a fault begins that follows a wait or a trigger. An ejected module has no compiler.
"""

from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.record.entries import Premature
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.plan.location import SourceLocation


class Place(NamedTuple):
    """The position of a statement in its block."""

    line: int
    """The position of the block's own statement that it is, or that contains it."""
    has_at: bool
    nested_at: int = 0
    """For an `at` in a loop or a branch, its number among those that the block has scheduled."""
    is_immediate: bool = False
    """True for a fault at the very start of the block, for which no check has to wait."""


PLACE: ContextVar[Place | None] = ContextVar("planc_place", default=None)


@dataclass(slots=True)
class _Check:
    """All rounds of a check without `at`."""

    scheduled: int
    """The nested `at` statements that the block had reached before its first round."""
    ended: float = 0.0
    claims: list[int] = field(default_factory=list)


@dataclass(slots=True)
class EarlyChecks:
    """The checks and the faults of one block."""

    recorder: Recorder
    _places: dict[ActiveFault, Place] = field(default_factory=dict)
    _checks: dict[tuple[int, SourceLocation | None], _Check] = field(default_factory=dict)

    def record_early_ones(self, now: float) -> None:
        """Record each check that came too early. Call this when the block has ended."""
        for (line, location), check in self._checks.items():
            if fault := self._missed_fault(line, check):
                self._record(location, check, fault, now)

    def note_fault(self, fault: ActiveFault) -> bool:
        """See `ActiveFaults.listeners`."""
        if fault.is_disturbance and fault.record.end is None and (place := PLACE.get()):
            self._places.setdefault(fault, place)
        return False

    def note_check(
        self, location: SourceLocation | None, first_result: int, scheduled: int, now: float
    ) -> None:
        """Note a check that has just ended. `first_result` counts the claims before it began."""
        if (place := PLACE.get()) is None or place.has_at:
            return
        check = self._checks.setdefault((place.line, location), _Check(scheduled))
        line, later = (
            self.recorder.line_of(location),
            self.recorder.run_results.findings_from(first_result),
        )
        check.claims += [each.number for each in later if each.heading.line == line]
        check.ended = now

    def _missed_fault(self, line: int, check: _Check) -> ActiveFault | None:
        """Return the first fault above a check, unless the check has waited for one of them."""
        above = [
            (fault, place)
            for fault, place in self._places.items()
            if (place.line, place.nested_at) <= (line, check.scheduled)
        ]
        if any(e.record.start <= check.ended and not place.is_immediate for e, place in above):
            return None
        # A later fault in the check's own sequence is below it.
        others = (e for e, place in above if place.line < line or place.nested_at)
        return next((each for each in others if each.record.start > check.ended), None)

    def _record(
        self, location: SourceLocation | None, check: _Check, fault: ActiveFault, now: float
    ) -> None:
        passes, own = tuple(filter(self.recorder.has_passed, check.claims)), fault.record
        self.recorder.run_results.append(Premature(passes, check.ended, own.name, own.start, now))
        for number in passes:
            self.recorder.publish(number, location)
