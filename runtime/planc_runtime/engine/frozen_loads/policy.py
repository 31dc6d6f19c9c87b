"""The load policy of simulators 1 to 7."""

from __future__ import annotations

from collections.abc import Sequence

from planc_runtime.engine.frozen_loads.burst_policy import (
    burst_shape,
    orders_races,
    rereads,
    volley_occasions,
)
from planc_runtime.engine.frozen_loads.fault_rule_policy import evidence_rules, fault_rules
from planc_runtime.engine.frozen_loads.sender import BurstSender
from planc_runtime.engine.frozen_loads.steering import Steering
from planc_runtime.engine.frozen_loads.volleys import Volleys
from planc_runtime.engine.loads.policy import LoadPolicy
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.plan.actions import (
    Action,
    Fault,
    Pick,
    Repeat,
    RepeatEvery,
    Sequence_,
    Step,
    Together,
)
from planc_runtime.plan.entities import Workload
from planc_runtime.workloads.drive import Sender
from planc_runtime.workloads.fault_state import FaultState
from planc_runtime.workloads.spec import LoadSpec


class FrozenPolicy(LoadPolicy):
    def __init__(self, config: ScenarioConfig, phases: RunPhases, faults: ActiveFaults) -> None:
        super().__init__(config, phases, faults)
        self._volleys = Volleys(volley_occasions(config))
        self.rules, self.plain = evidence_rules(config), BurstSender(Steering(), self._volleys)

    def prepare(
        self, workload: Workload, spec: LoadSpec, seconds: float | None, *, is_alone: bool
    ) -> tuple[LoadSpec, Sender]:
        config = self._config
        bursts = burst_shape(config, workload, spec, seconds)
        rules = fault_rules(config, spec, bursts)
        steering = Steering(bursts, rules, orders_races(config), rereads(config, spec))
        return spec, BurstSender(steering, self._volleys)

    def stream_of(self, workload: Workload) -> str:
        return workload.name

    async def approach(self, seconds: float, actions: Sequence[Action]) -> None:
        await self._volleys.approach(seconds, _first_kinds(actions))

    def fault_state(self) -> FaultState:
        return super().fault_state()._replace(is_imminent=self._volleys.imminent > 0)


def _first_kinds(actions: Sequence[Action]) -> set[str]:
    """Return the kinds of the faults and steps with which some actions may begin."""
    match next(iter(actions), None):
        case Fault(kind=kind, trigger=None) | Step(kind=kind):
            return {kind}
        case Sequence_(actions=inner) | Repeat(actions=inner) | RepeatEvery(actions=inner):
            return _first_kinds(inner)
        case Together(actions=inner):
            return {kind for each in inner for kind in _first_kinds([each])}
        case Pick(choices=choices):
            return {kind for each in choices for kind in _first_kinds(each.actions)}
        case _:
            return set()
