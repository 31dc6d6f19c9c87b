"""Signatures by which `planc hunt` decides whether a finding explains another failure.

Several bugs can violate one check. A finding explains a failure only if the failure has the same
symptom, and its schedule has every family of faults that the finding needs.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, replace

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.fault_model import DOWN_KINDS
from planc.hunt.syntax_node_helpers import words_in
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
_LOST = "lost connection"
_EFFECTS = {
    **dict.fromkeys(DELAY_KINDS, ("delay",)),
    **dict.fromkeys(("restart", "stop"), (_LOST, "down")),
    "crash": (_LOST, "down", "killed"),
    "lose_unsynced": (_LOST, "down", "killed", "power cut"),
    "cut": (_LOST,),
    "cut_mid_reply": (_LOST, "part of a reply"),
    "cut_silently": (_LOST, "delay", "silence"),
    # In an incident, this only prepares a reset.
    "isolate": (),
    "partition_one_way": ("lost reply",),
    "start": (),
}
"""An episode has one cause, so episodes are distinguished more finely than random schedules."""
Effects = frozenset[tuple[str, str]]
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
    effects: Effects | None = None
    """What its faults do to which cluster, if it can explain the failure of an episode."""
    is_of_episode: bool = False

    def can_explain(self, trial: Trial) -> bool:
        if trial.episode is not None:
            return self.effects is not None and self.effects <= effects_of(trial)
        # A trigger names the cause, and replays more reliably.
        return not (self.is_of_episode and trial.is_at_points and self.effects)

    def covers(self, violation: TrialViolation) -> bool:
        return violation.key == self.violation.key or violation.key in self.consequences

    def explains(self, violation: TrialViolation, families: frozenset[str] | None) -> bool:
        """`families` is None for an episode."""
        is_own = violation.key == self.violation.key
        matches = violation.symptom == self.violation.symptom if is_own else self.covers(violation)
        return matches and (families is None or self.families <= families)


def families_in(statements: object) -> frozenset[str]:
    """Return the families of the faults in a syntax tree, or in a tuple of them."""
    kinds = (each.kind for each in walk(statements) if isinstance(each, n.Fault))
    return frozenset(family for kind in kinds for family in _FAMILIES.get(kind, (kind,)))


def effects_in(statements: object, base: BaseScenario, *, is_idle: bool) -> Effects:
    effects = {
        (effect, model.cluster)
        for fault in walk(statements)
        if isinstance(fault, n.Fault)
        for model in base.fault_models
        if words_in(fault) & {model.cluster.rpartition(".")[2], *model.nodes}
        for effect in _EFFECTS.get(fault.kind, (fault.kind,))
    }
    return frozenset(effects if is_idle or not effects else {*effects, ("load", "")})


def effects_of(trial: Trial) -> Effects:
    """Return the effects of a trial's last episode."""
    is_idle = trial.episode is not None and trial.episode.incident.is_idle
    return effects_in(tuple(e.statements for e in trial.schedule), trial.base, is_idle=is_idle)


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
