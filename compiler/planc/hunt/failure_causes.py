"""Signatures by which `planc hunt` decides whether a finding explains another failure.

Several bugs can violate one check. A finding explains a failure only if the failure has the same
symptom, and its schedule has every family of faults that the finding needs.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from planc.hunt.fault_model import DOWN_KINDS
from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult, TrialViolation, ViolationKey
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_vocabulary.hunt_faults import DELAY_KINDS, DISK_ERRORS

_FAMILIES = {
    # These faults all cause timeouts, so most bugs that one of them triggers respond to the others.
    **dict.fromkeys(DELAY_KINDS, ("delay",)),
    **dict.fromkeys(DOWN_KINDS, ("down",)),
    **dict.fromkeys(("skew", "jump", "drift"), ("clock",)),
    **dict.fromkeys(("duplicate", "reorder"), ("order",)),
    **dict.fromkeys(DISK_ERRORS, ("disk error",)),
    "lose_unsynced": ("down", "power cut"),
    "start": (),
}
_EXCESS = "too many nodes down"
_UNFLUSHED = "unsynced files of the start"


@dataclass(frozen=True)
class Cause:
    """What is known about the bug behind a finding."""

    path: str
    violation: TrialViolation
    families: frozenset[str]
    consequences: frozenset[ViolationKey] = frozenset()
    """The other checks that fail in the shrunk schedule."""
    is_triggered: bool = False

    def covers(self, violation: TrialViolation) -> bool:
        return violation.key == self.violation.key or violation.key in self.consequences

    def explains(self, violation: TrialViolation, families: frozenset[str]) -> bool:
        is_own = violation.key == self.violation.key
        matches = violation.symptom == self.violation.symptom if is_own else self.covers(violation)
        return matches and self.families <= families


def families_in(statements: object) -> frozenset[str]:
    """Return the families of the faults in a syntax tree, or in a tuple of them."""
    kinds = (each.kind for each in walk(statements) if isinstance(each, n.Fault))
    return frozenset(family for kind in kinds for family in _FAMILIES.get(kind, (kind,)))


def families_of(trial: Trial, result: TrialResult) -> frozenset[str]:
    families = families_in(
        tuple(e.statements for each in (*trial.earlier, trial) for e in each.schedule)
    )
    if "power cut" in families and not trial.is_flushed:
        families |= {_UNFLUSHED}
    return families | {_EXCESS} if result.excess_down else families


def without_triggers(trial: Trial, causes: Collection[Cause]) -> Trial | None:
    """Return the trial without the faults that trigger some known bugs, if any fault remains."""
    if not all(cause.families for cause in causes):
        return None
    triggers = _union(each.families for each in causes)
    kept = tuple(e for e in trial.schedule if triggers.isdisjoint(families_in(e.statements)))
    has_faults = len(trial.operator_actions) < len(kept) < len(trial.schedule)
    return replace(trial, schedule=kept, earlier=()) if has_faults else None


def _union(sets: Iterable[frozenset[str]]) -> frozenset[str]:
    return frozenset[str]().union(*sets)
