"""Policy that chooses the rules by which a load keeps the damage of a fault visible."""

from __future__ import annotations

from planc_runtime.engine.frozen_loads.burst_policy import keeps_damage, orders_races, reads_first
from planc_runtime.engine.frozen_loads.steering import BurstShape, FaultRule
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.version_switches import seeks_conditions
from planc_runtime.faults.capability_checks import fault_kinds_in
from planc_runtime.plan.bytecode_facts import names_in, strings_in
from planc_runtime.workloads.spec import IN_TURN, LoadSpec
from planc_vocabulary import load_rules
from planc_vocabulary.faults import HEALED_BY_START
from planc_vocabulary.windowed_properties import SESSION_PROPERTIES

_DURABILITY = frozenset({"no_acknowledged_write_is_lost", "some_acknowledged_write_is_lost"})
_OF_DATA = frozenset({"linearizable", "set-total"})
_OF_QUEUES = frozenset({"linearizable", "at-least-once", "exactly-once", "queue-total"})


def fault_rules(
    config: ScenarioConfig, spec: LoadSpec, bursts: BurstShape | None
) -> frozenset[FaultRule]:
    """Return the rules that the expectations of a scenario need from a load."""
    body = config.declaration.body
    if not keeps_damage(config) or not fault_kinds_in(body):
        return frozenset()
    expected = strings_in(body)
    # Otherwise the plan may rely on the keys that the load chooses.
    may_move = bursts is not None and bursts.same_key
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


def evidence_rules(config: ScenarioConfig) -> frozenset[load_rules.LoadRule]:
    """Return the rules for reserved keys and for the backlog of a queue."""
    body = config.declaration.body
    durable = not _DURABILITY.isdisjoint(names_in(body))
    if "replicas-equal" in strings_in(body) and fault_kinds_in(body):
        durable |= seeks_conditions(config)
    restarts = not HEALED_BY_START.isdisjoint(fault_kinds_in(body))
    expected = strings_in(body) if restarts else set()
    needed = {
        load_rules.RESERVED_KEYS: durable,
        load_rules.FIRST_WRITE: not _OF_DATA.isdisjoint(expected),
        load_rules.BACKLOG: not _OF_QUEUES.isdisjoint(expected),
        load_rules.KEPT_DELETES: restarts and keeps_damage(config),
    }
    return frozenset(rule for rule, is_needed in needed.items() if is_needed)
