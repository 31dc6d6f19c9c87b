"""Policy that chooses the rules by which a load keeps the damage of a fault visible."""

from __future__ import annotations

from planc_runtime.engine.loads.burst_policy import keeps_damage, orders_races, reads_first
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.plan.bytecode_facts import names_in, strings_in
from planc_runtime.workloads.fault_rules import FaultState
from planc_runtime.workloads.spec import IN_TURN, FaultRule, LoadSpec
from planc_runtime.workloads.volleys import Volleys
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES


def fault_rules(config: ScenarioConfig, spec: LoadSpec) -> frozenset[FaultRule]:
    """Return the rules that the expectations of a scenario need from a load."""
    body = config.declaration.body
    if not keeps_damage(config) or not fault_kinds_in(body):
        return frozenset()
    expected = strings_in(body)
    # Otherwise the plan may rely on the keys that the load chooses.
    may_move = spec.bursts is not None and spec.bursts.same_key
    may_move &= spec.keys.distribution not in IN_TURN and spec.limit is None
    restarts = not HEALED_BY_START.isdisjoint(fault_kinds_in(body))
    checks_reads = not expected.isdisjoint({"linearizable", "sequential", *SESSION_PROPERTIES})
    needed = {
        FaultRule.DIRTY_READS: orders_races(config) and restarts and "linearizable" in expected,
        FaultRule.FROZEN_KEYS: may_move and "agrees" in names_in(body),
        FaultRule.HELD_LOCK: not expected.isdisjoint({"mutually-exclusive", "linearizable"}),
        FaultRule.LATE_WRITES: may_move and "linearizable" in expected,
        FaultRule.ROUND_AMOUNTS: orders_races(config) and "counter-total" in expected,
        FaultRule.SPARED_COUNTERS: may_move and "counter-total" in expected,
        FaultRule.UNREAD_CHANGES: may_move and reads_first(config) and checks_reads,
    }
    return frozenset(rule for rule, is_needed in needed.items() if is_needed)


def fault_state(faults: ActiveFaults, volleys: Volleys) -> FaultState:
    """Return the present state of a scenario's faults."""
    restarts = [each for each in faults.all if each.kind in HEALED_BY_START]
    return FaultState(
        volleys.imminent > 0,
        len(faults.all),
        sum(each.record.end is not None for each in faults.all),
        len(restarts) + sum(each.record.end is not None for each in restarts),
    )
