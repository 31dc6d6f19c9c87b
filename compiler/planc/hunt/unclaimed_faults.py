"""The faults that `planc hunt` tries although the plans do not claim to tolerate them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.fault_model import FaultModel
from planc.hunt.fault_schedule import ScheduledFault
from planc.hunt.syntax_node_helpers import words_in
from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields

DESCRIPTIONS = {
    "crash": "a crash",
    "skew": "clock skew",
    "lose_unsynced": "a power cut",
    "fill_disk": "a full disk",
    "fail_fsync": "a failed sync",
    "cut_silently": "a connection that dies silently",
    "cut_mid_reply": "a reply that is cut short",
    "move_name": "a name that moves",
    "hang_up": "a caller that hangs up",
    "crash_child": "the death of a child process",
}
_MILDER = {"lose_unsynced": ("crash", "restart"), "crash": ("restart",)}


def unclaimed_kinds(base: BaseScenario) -> Sequence[str]:
    return sorted({kind for model in base.fault_models for kind in model.unclaimed})


def unclaimed_needs(trial: Trial, result: TrialResult) -> str:
    """Describe how a failed trial exceeds the fault models. Return "" if it does not."""
    is_unclaimed = any(_unclaimed_fault(trial, each) for each in trial.schedule)
    needs = [DESCRIPTIONS[trial.extra_kind]] if is_unclaimed else []
    if result.excess_down:
        needs.append(f"{result.excess_down} nodes of a cluster down at once")
    return " and ".join(needs)


def with_claimed_faults(trial: Trial) -> Iterator[Trial]:
    """Yield the trial without its unclaimed faults, and with milder ones in their place."""
    claimed = tuple(each for each in trial.schedule if not _unclaimed_fault(trial, each))
    if claimed == trial.schedule:
        return
    if claimed:
        yield replace(trial, schedule=claimed)
    milder = tuple(filter(None, (_milder(trial, each) for each in trial.schedule)))
    if milder != claimed:
        yield replace(trial, schedule=milder)


def _milder(trial: Trial, entry: ScheduledFault) -> ScheduledFault | None:
    if (fault := _unclaimed_fault(trial, entry)) is None:
        return entry
    for kind in _MILDER.get(fault.kind, ()):
        if all(kind in each.tolerated.kinds for each in _models_hit(trial, fault)):
            return replace(entry, statements=(with_fields(fault, kind=kind),))
    return None


def _unclaimed_fault(trial: Trial, entry: ScheduledFault) -> n.Fault | None:
    fault = entry.statements[0]
    if entry.from_scenario or not isinstance(fault, n.Fault) or fault.kind != trial.extra_kind:
        return None
    is_claimed = all(fault.kind in each.tolerated.kinds for each in _models_hit(trial, fault))
    return None if is_claimed else fault


def _models_hit(trial: Trial, fault: n.Fault) -> Sequence[FaultModel]:
    words, models = words_in(fault.targets), trial.base.fault_models
    return [each for each in models if words & {each.cluster, *each.nodes}] or models
