"""The faults that `planc hunt` tries last, because the plans do not claim to tolerate them."""

from __future__ import annotations

from collections.abc import Sequence

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.syntax_node_helpers import words_in
from planc.hunt.trial import Trial
from planc.hunt.trial_result import TrialResult
from planc.syntax import nodes as n

DESCRIPTIONS = {"crash": "a crash", "skew": "clock skew", "lose_unsynced": "a power cut"}


def unclaimed_kinds(base: BaseScenario) -> Sequence[str]:
    return sorted({kind for model in base.fault_models for kind in model.unclaimed})


def unclaimed_needs(trial: Trial, result: TrialResult) -> str:
    """Describe how a failed trial exceeds the fault models. Return "" if it does not."""
    needs = []
    for entry in trial.schedule:
        fault = entry.statements[0]
        if entry.from_scenario or not isinstance(fault, n.Fault) or fault.kind != trial.extra_kind:
            continue
        words = words_in(fault.targets)
        hit = [e for e in trial.base.fault_models if words & {e.cluster, *e.nodes}]
        if any(fault.kind not in e.tolerated.kinds for e in hit or trial.base.fault_models):
            needs = [DESCRIPTIONS[fault.kind]]
    if result.excess_down:
        needs.append(f"{result.excess_down} nodes of a cluster down at once")
    return " and ".join(needs)
