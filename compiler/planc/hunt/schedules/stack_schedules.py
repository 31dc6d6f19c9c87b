"""Generator of fault schedules for a stack: several clusters that depend on each other.

A stack has no leader to aim at. Its bugs are in the handling of a dependency that fails, so each
fault hits one service or the link to one of its dependencies. Stacks run in real time, and starting
one is slow, so a schedule visits several different targets. Faults overlap, because a service that
survives each of two faults may still lose what it was retrying during the first.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from random import Random

from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    duration,
    name,
    quantity,
    words_in,
)
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.schedules.fault_schedule import Schedule, ScheduledFault
from planc.syntax import nodes as n
from planc_vocabulary.faults import DOWN_KINDS, FAULTS

_FAULTS = 5
_DURATIONS = (1000, 2000, 3000)
"""Milliseconds. The longer ones exceed the timeouts with which services usually call each other."""
_ABSENCES = (1500, 3000, 6000, 12_000)
"""Milliseconds for which a node of an own service stalls or is down, to outlast leases."""
_DELAYS = (100, 300, 1000)
_OVERLAP_PROBABILITY = 0.4
_GAPS = (500, 1000, 2000)
_SERVICE_KINDS = ("restart", "crash", "pause", "isolate", "cut", "lose_unsynced", "skew")
_SKEWS = (-10, -1, 1, 10)
_LINK_KINDS = ("partition", "partition_one_way", "slow")


def stack_schedule(random: Random, models: Sequence[FaultModel], window: int) -> Schedule:
    """Generate faults that follow or overlap each other, and end within `window` milliseconds."""
    pools = [list(_service_faults(random, models)), list(_link_faults(random, models))]
    schedule: list[ScheduledFault] = []
    at = end = 1000
    while any(pools) and len(schedule) < _FAULTS and at < window:
        pool = random.choice([each for each in pools if each])
        fault = pool.pop(random.randrange(len(pool)))
        lengths = _ABSENCES if _suspends_own_node(fault, models) else _DURATIONS
        length = min(random.choice(lengths), window - at) if FAULTS[fault.kind].lasts else 0
        entry = ScheduledFault(at, length, (fault,), nodes_down=int(fault.kind in DOWN_KINDS))
        if any(each.end >= at and _conflict(each, entry, models) for each in schedule):
            at = end + random.choice(_GAPS)
            entry = replace(entry, at=at)
        if entry.end > window:
            break
        schedule.append(entry)
        end = max(end, entry.end)
        overlaps = length and random.random() < _OVERLAP_PROBABILITY
        at = at + length // 2 if overlaps else end + random.choice(_GAPS)
    return tuple(schedule)


def _suspends_own_node(fault: n.Fault, models: Sequence[FaultModel]) -> bool:
    own = (node for each in models if not each.is_stock for node in each.nodes)
    return fault.kind in ("pause", "crash") and not words_in(fault.targets).isdisjoint(own)


def _conflict(first: ScheduledFault, second: ScheduledFault, models: Sequence[FaultModel]) -> bool:
    """Return whether two faults hit the nodes of one cluster, which could exceed its limit."""
    words = words_in(first.statements), words_in(second.statements)
    kinds = {e.kind for e in (*first.statements, *second.statements) if isinstance(e, n.Fault)}
    is_on_nodes = kinds.isdisjoint(_LINK_KINDS)
    return is_on_nodes and any(all(e.intersection(m.nodes) for e in words) for m in models)


def _service_faults(random: Random, models: Sequence[FaultModel]) -> Iterator[n.Fault]:
    for model in models:
        for kind in _SERVICE_KINDS:
            if kind in model.usable_kinds and (model.max_down or kind not in DOWN_KINDS):
                amount = quantity(random.choice(_SKEWS), "s") if kind == "skew" else None
                yield n.Fault(GENERATED, kind, (name(random.choice(model.nodes)),), None, amount)


def _link_faults(random: Random, models: Sequence[FaultModel]) -> Iterator[n.Fault]:
    by_name = {model.cluster: model for model in models}
    for model in models:
        for other in (by_name[each] for each in model.dependencies if each in by_name):
            client, server = name(model.cluster), name(other.cluster)
            for kind in _LINK_KINDS:
                if kind not in model.usable_kinds & other.usable_kinds:
                    continue
                if kind == "slow":
                    links = n.Links(GENERATED, "between", client, server)
                    yield n.Fault(GENERATED, kind, (), links, duration(random.choice(_DELAYS)))
                else:
                    # In one direction, the requests arrive and the responses are lost.
                    sides = (client, server) if kind == "partition" else (server, client)
                    yield n.Fault(GENERATED, kind, sides)
