"""The failures of a hunt that break no promise of the plan, and that a team may accept."""

from __future__ import annotations

from dataclasses import dataclass

from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult, TrialViolation


@dataclass(frozen=True)
class Advisory:
    name: str
    description: str
    accepted: str = ""
    """The reason with which a plan accepts it."""

    @property
    def accept_line(self) -> str:
        return f'allow {self.name} "REASON"'

    def advice(self) -> list[str]:
        return [f"to accept it, add `{self.accept_line}` to the plan"]


def advisory_of(
    trial: Trial, result: TrialResult, violation: TrialViolation, *, needs_earlier: bool = False
) -> Advisory | None:
    """Return None if a failure breaks a promise of the plan."""
    return None


def accepted_advisory(trial: Trial) -> Advisory | None:
    """Return the accepted advisory that every failure of a trial would be."""
    return None
