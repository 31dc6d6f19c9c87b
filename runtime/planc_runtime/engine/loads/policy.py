"""The rules of a run's loads, and the coming faults for which those rules prepare."""

import asyncio
from collections.abc import Sequence

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.plan.declarations.entities import Workload
from planc_runtime.plan.statements.actions import (
    Action,
    At,
    Fault,
    Heal,
    Repeat,
    RepeatEvery,
    Sequence_,
    Step,
)
from planc_runtime.plan.statements.variables import Assignment
from planc_runtime.workloads.fault_state import Disturbance, FaultState
from planc_runtime.workloads.spec import IN_TURN, LoadSpec
from planc_vocabulary.faults import HEALED_BY_START, HEALING_FAULTS, INTERRUPTING
from planc_vocabulary.load_rules import rules_for

_CLOSED_LOOP_OPERATIONS = 1000
"""The number of operations that is assumed if neither a rate nor a limit gives it."""
_IMMINENT = 0.25
"""Seconds before a fault from which the rules of a load prepare for it."""
_GAP = 0.9
"""Seconds between the clumps of two steps. A plan may poll with calls."""


class LoadPolicy:
    def __init__(self, config: ScenarioConfig, phases: RunPhases, faults: ActiveFaults) -> None:
        self._phases, self._faults = phases, faults
        self.rules = frozenset(rules_for(config.declaration.facts, config.run))
        self._upcoming: list[Disturbance] = []
        self._step_times: list[float] = []

    def stream_of(self, workload: Workload) -> str:
        """Return the name of a workload's random streams, which survives a renaming."""
        return str(self._phases.workloads.index(workload))

    async def approach(self, seconds: float, actions: Sequence[Action]) -> None:
        """Wait until some actions are due, and let the loads know when that is."""
        now = self._phases.now()
        at, first = now + seconds, _first_disturbance(actions)
        if isinstance(first, Step):
            recent = [each for each in self._step_times if each > now - _GAP]
            if any(abs(at - each) < _GAP for each in recent):
                first = None
            else:
                self._step_times = [*recent, at]
        if first is None:
            await asyncio.sleep(seconds)
            return
        coming = Disturbance(at, isinstance(first, Fault) and first.kind in INTERRUPTING)
        self._upcoming = sorted((*self._upcoming, coming))
        try:
            await asyncio.sleep(seconds)
        finally:
            self._upcoming.remove(coming)

    def fault_state(self) -> FaultState:
        faults = self._faults.all
        restarts = [each for each in faults if each.kind in HEALED_BY_START]
        return FaultState(
            bool(self._upcoming) and self._upcoming[0].at - self._phases.now() < _IMMINENT,
            len(faults),
            sum(each.record.end is not None for each in faults),
            len(restarts) + sum(each.record.end is not None for each in restarts),
            tuple(self._upcoming),
        )


def _first_disturbance(actions: Sequence[Action]) -> Action | None:
    """Return the action that may race with the load as soon as some actions are due."""
    for action in actions:
        match action:
            case Assignment(source=Step() as step):
                return step
            case (
                Step(kind="mark" | "expect" | "always" | "never" | "abort_when")
                | Assignment()
                | At()
            ):
                continue
            case Step(kind="call" | "http" | "exec" | "python"):
                return action
            case Fault(kind=kind, trigger=None) if kind not in HEALING_FAULTS:
                return action
            case Step() | Fault() | Heal():
                return None
            case Sequence_(actions=inner) | Repeat(actions=inner) | RepeatEvery(actions=inner):
                return _first_disturbance(inner)
            case _:
                return action
    return None


def repeats_keys(spec: LoadSpec, seconds: float | None) -> bool:
    """Return whether a load uses some key twice by itself. If not, a plan may rely on that."""
    if spec.rate is not None and seconds is not None:
        operations = min(spec.most, spec.rate.due(seconds))
    else:
        operations = min(spec.most, _CLOSED_LOOP_OPERATIONS)
    return spec.keys.distribution not in IN_TURN and operations**2 >= 10 * spec.keys.count
