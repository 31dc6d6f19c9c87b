"""The fixed schedules with which every hunt begins, because they find the most for their time.

They crash each service under load, restart each service while each of its dependencies is down,
and cut each service's power. They draw nothing at random, so no seed can miss them.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import zip_longest

from planc.hunt.base_scenario import BaseScenario
from planc.hunt.fault_model import FaultModel
from planc.hunt.fault_schedule import Schedule, ScheduledFault, expected_end
from planc.hunt.syntax_node_helpers import GENERATED, name
from planc.syntax import nodes as n

_LEAD, _GAP, _DOWNTIME = 1000, 1000, 500
"""Milliseconds of load before the first fault and between two, and for which a node is down."""
_REPLICA_LEAD = 1500
"""A replicated cluster must have recovered before its next node goes down."""
_DEPENDENCY_DOWNTIME = 3000
"""This exceeds the timeouts with which services usually connect to each other."""
_MAX_LENGTH = 12_000
_MAX_NODES = 3
"""The number of nodes of one cluster that go down in turn."""


@dataclass(frozen=True)
class OpeningSchedule:
    base: BaseScenario
    schedule: Schedule
    extra_kind: str = ""
    """The kind of fault in it that the plans do not claim to tolerate."""


def opening(bases: Sequence[BaseScenario], unsupported: Collection[str]) -> list[OpeningSchedule]:
    """Return the first schedule of each base scenario, then the second of each, and so on."""
    rounds = zip_longest(*(_schedules(base, unsupported) for base in distinct_loads(bases)))
    return [each for schedules in rounds for each in schedules if each is not None]


def distinct_loads(bases: Sequence[BaseScenario]) -> list[BaseScenario]:
    """Of the scenarios with the same services and workloads, keep the one with the most checks."""
    groups: dict[object, list[BaseScenario]] = {}
    for base in bases:
        groups.setdefault((base.services, base.target_load.workloads), []).append(base)
    return [
        max(group, key=lambda base: sum(note.is_checked for note in base.notes))
        for group in groups.values()
    ]


def _schedules(base: BaseScenario, unsupported: Collection[str]) -> Iterator[OpeningSchedule]:
    def in_turn(kind: str) -> Iterator[OpeningSchedule]:
        models = [each.with_kind(kind).without_kinds(unsupported) for each in base.fault_models]
        extra = kind if any(kind in each.unclaimed for each in base.fault_models) else ""
        episodes = (episode for each in models for episode in _outages(each, kind))
        return (OpeningSchedule(base, each, extra) for each in _packed(episodes))

    yield from in_turn("crash")
    claimed = [each.without_kinds(unsupported) for each in base.fault_models]
    # A service's next restart would repair it, so each schedule restarts it only once.
    for episodes in zip_longest(*map(list, _restarts_without_dependencies(claimed))):
        yield from (OpeningSchedule(base, each) for each in _packed(filter(None, episodes)))
    yield from in_turn("lose_unsynced")


def _outages(model: FaultModel, kind: str) -> Iterator[Schedule]:
    if kind not in model.usable_kinds or not model.max_down:
        return
    size = len(model.nodes)
    if size > 1 and kind in model.tolerated.cluster_wide and model.max_down >= size:
        yield (_fault(kind, n.AllOf(GENERATED, name(model.cluster)), 0, _DOWNTIME, size),)
        return
    for node in model.nodes[:_MAX_NODES]:
        yield (_fault(kind, name(node), 0 if size == 1 else _REPLICA_LEAD, _DOWNTIME),)


def _restarts_without_dependencies(models: Sequence[FaultModel]) -> Iterator[Iterator[Schedule]]:
    """Yield the episodes of each service. A service precedes those that it depends on."""
    by_name = {model.cluster: model for model in models}

    def depth(model: FaultModel, path: frozenset[str] = frozenset()) -> int:
        below = (by_name[e] for e in model.dependencies if e in by_name and e not in path)
        return 1 + max((depth(each, path | {model.cluster}) for each in below), default=0)

    def episodes(model: FaultModel) -> Iterator[Schedule]:
        kind = _first_usable(model, "crash", "restart")
        for other in (by_name[each] for each in model.dependencies if each in by_name):
            if kind and (outage := _unreachable(model, other)):
                yield outage, _fault(kind, name(model.nodes[0]), _DOWNTIME, _DOWNTIME)

    return map(episodes, sorted(models, key=depth, reverse=True))


def _unreachable(client: FaultModel, server: FaultModel) -> ScheduledFault | None:
    """Take a dependency down, or cut it off if it need not survive that."""
    if len(server.nodes) == 1 and (kind := _first_usable(server, "crash", "restart")):
        return _fault(kind, name(server.nodes[0]), 0, _DEPENDENCY_DOWNTIME)
    if "partition" in client.usable_kinds & server.usable_kinds:
        sides = name(client.cluster), name(server.cluster)
        return ScheduledFault(0, _DEPENDENCY_DOWNTIME, (n.Fault(GENERATED, "partition", sides),))
    return None


def _first_usable(model: FaultModel, *kinds: str) -> str:
    return next((kind for kind in kinds if kind in model.usable_kinds and model.max_down), "")


def _fault(kind: str, target: n.Expr, at: int, length: int, nodes: int = 1) -> ScheduledFault:
    return ScheduledFault(at, length, (n.Fault(GENERATED, kind, (target,)),), nodes_down=nodes)


def _packed(episodes: Iterable[Schedule]) -> Iterator[Schedule]:
    """Put episodes one after another, because starting a cluster takes longer than one of them."""
    schedule: Schedule = ()
    at = _LEAD
    for episode in episodes:
        length = expected_end(episode)
        if schedule and at + length > _MAX_LENGTH:
            yield schedule
            schedule, at = (), _LEAD
        schedule += tuple(replace(each, at=at + each.at) for each in episode)
        at += length + _GAP
    if schedule:
        yield schedule
