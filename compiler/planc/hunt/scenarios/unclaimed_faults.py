"""The faults that `planc hunt` tries although the plans do not claim to tolerate them."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.hunt.trials.trial import Trial
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields
from planc.vocabulary.advisories import AdvisoryKind
from planc_vocabulary.faults import DOWN_KINDS, FAULTS, POWER_CUTS
from planc_vocabulary.result_kinds import ResultKind

_ADVISORIES = {kind: AdvisoryKind(e.advisory) for kind, e in FAULTS.items() if e.advisory}
"""The kinds of faults that a hunt may inject without a claim."""
_MILDER = {"lose_unsynced": ("crash", "restart"), "crash": ("restart",)}


@dataclass(frozen=True)
class UnclaimedFault:
    """A way in which a trial exceeds the fault model of one cluster."""

    model: FaultModel
    kind: str
    down: int = 0
    """The number of nodes that are down at once, if it is that which the model does not allow."""

    @property
    def advisory(self) -> AdvisoryKind:
        return AdvisoryKind.TOO_MANY_DOWN if self.down else _ADVISORIES[self.kind]


def unclaimed_kinds(base: BaseScenario) -> Sequence[str]:
    return sorted({*model.unclaimed for model in base.fault_models})


def scheduled_unclaimed(trial: Trial) -> list[UnclaimedFault]:
    """Return the unclaimed faults for the sake of which a trial runs."""
    found: list[UnclaimedFault] = []
    for entry, fault in _generated(trial):
        found += _unclaimed(trial, fault)
        # Other incidents take all replicas down only where the model sets no limit on that.
        if trial.episode and fault.kind == trial.extra_kind:
            exceeded = (e for e in _models_hit(trial, fault) if entry.nodes_down > e.max_down)
            found += (UnclaimedFault(each, fault.kind, entry.nodes_down) for each in exceeded)
    return found


def injected_unclaimed(
    trial: Trial, result: TrialResult, violation: TrialViolation
) -> list[UnclaimedFault]:
    """Return the unclaimed faults of one round that can have contributed to a violation."""
    planned = scheduled_unclaimed(trial)
    for each in walk(tuple(trial.script or ())):
        planned += _unclaimed(trial, each) if isinstance(each, n.Fault) else []
    found = [*_as_injected(each, result, violation) for each in planned]
    if result.excess_down and trial.episode is None:
        found += _excess(trial, result.excess_down)
    return found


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


def _as_injected(
    planned: UnclaimedFault, result: TrialResult, violation: TrialViolation
) -> list[UnclaimedFault]:
    """Return what the run's records leave of a planned fault: itself, a plain crash, or nothing."""
    if not result.faults:
        # A run whose process was killed has no records.
        return [planned]
    model = planned.model
    records = [e for e in result.faults if e.kind == planned.kind and e.hold != "skipped"]
    if violation.kind is ResultKind.UNEXPECTED_EXIT:
        exits = [each.at for each in result.exits if each.node == violation.node]
        records = [each for each in records if not exits or each.start <= max(exits)]
    if not records:
        return []
    if planned.kind not in POWER_CUTS or planned.down or any(e.rolled_back for e in records):
        return [planned]
    # A power cut that has rolled nothing back is a crash.
    return [] if "crash" in model.tolerated.kinds else [planned]


def _excess(trial: Trial, down: int) -> list[UnclaimedFault]:
    """Return the clusters that may have had so many nodes down, and must not."""
    return [
        UnclaimedFault(model, fault.kind, down)
        for _, fault in _generated(trial)
        if fault.kind in DOWN_KINDS
        for model in _models_hit(trial, fault)
        if model.max_down < down <= len(model.nodes)
    ]


def _generated(trial: Trial) -> Iterator[tuple[ScheduledFault, n.Fault]]:
    for entry in trial.schedule:
        if not entry.from_scenario:
            yield from ((entry, e) for e in walk(entry.statements) if isinstance(e, n.Fault))


def _unclaimed(trial: Trial, fault: n.Fault) -> list[UnclaimedFault]:
    if fault.kind not in _ADVISORIES:
        return []
    models = _models_hit(trial, fault)
    return [UnclaimedFault(e, fault.kind) for e in models if fault.kind not in e.tolerated.kinds]


def _milder(trial: Trial, entry: ScheduledFault) -> ScheduledFault | None:
    if (fault := _unclaimed_fault(trial, entry)) is None:
        return entry
    for kind in _MILDER.get(fault.kind, ()):
        if all(kind in each.tolerated.kinds for each in _models_hit(trial, fault)):
            return replace(entry, statements=(with_fields(fault, kind=kind),))
    return None


def _unclaimed_fault(trial: Trial, entry: ScheduledFault) -> n.Fault | None:
    fault = entry.statements[0]
    if entry.from_scenario or not isinstance(fault, n.Fault):
        return None
    return fault if _unclaimed(trial, fault) else None


def _models_hit(trial: Trial, fault: n.Fault) -> Sequence[FaultModel]:
    names, models = set(map(_dotted_name, walk(fault.targets))), trial.base.fault_models
    return [each for each in models if names & {each.cluster, *each.nodes}] or models


def _dotted_name(node: n.Node) -> str:
    if isinstance(node, n.Attribute):
        return f"{_dotted_name(node.value)}.{node.name}"
    return node.id if isinstance(node, n.Name) else ""
