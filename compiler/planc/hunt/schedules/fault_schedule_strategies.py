"""Generators of random fault schedules, each aimed at a known class of distributed-system bugs.

A schedule follows one strategy and uses few kinds of faults, because many kinds at once mask each
other (swarm testing, Groce et al. 2012). No strategy knows a protocol. They only rely on the role
`leader` and on changes of a node's status.

To add a strategy, write its function, describe it with a `Strategy`, and list it in
`applicable_strategies`. This changes the schedules that existing seeds generate.
"""

from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Literal

from planc.hunt.plans.syntax_node_helpers import OTHERS, group
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.schedules.fault_schedule import Schedule, sort_by_time
from planc.hunt.schedules.schedule_builder import ScheduleBuilder
from planc_vocabulary.faults import DOWN_KINDS

# A kind is repeated to increase its weight.
_CRASHES = ("crash", "crash", "restart", "lose_unsynced", "lose_unsynced")
_PARTITIONS = ("partition", "partition", "partition", "partition_one_way", "isolate")


@dataclass(frozen=True)
class Strategy:
    add_faults: Callable[[ScheduleBuilder], None]
    slow_links: Literal["always", "sometimes", "never"] = "sometimes"
    """Whether links are slow for the whole load. This leaves time between a request and its
    response, and makes some node lag."""
    load: Literal["any", "light", "many clients"] = "any"
    """A light load keeps the nodes similar enough for each to be elected. Many clients keep some
    requests flowing while others hang at a faulty node."""
    cluster_size: int | None = None
    """The smallest cluster that it needs. At that size, every node can decide an election."""


def _random_faults(builder: ScheduleBuilder) -> None:
    """Add up to three concurrent sequences of faults of a few random kinds."""
    candidates = (*_CRASHES, *_PARTITIONS, "pause", *sorted(builder.model.usable_kinds))
    kinds = [builder.draw_kind(*candidates) for _ in range(builder.random.randint(2, 4))]
    for _ in range(builder.random.choice((1, 2, 2, 3))):
        builder.rewind()
        while builder.has_room():
            kind = builder.random.choice(kinds)
            length = builder.draw_time(0.1 if kind in DOWN_KINDS else 1, 4)
            builder.add(kind, builder.draw_target(), length)
            builder.advance(length + builder.draw_time(0.2, 2))


def _stacked_faults(builder: ScheduleBuilder) -> None:
    """Partition a node, and pause, skew or crash it meanwhile. This finds bugs in leases."""
    while builder.has_room():
        kind = builder.draw_kind("pause", "pause", "skew", "skew", builder.draw_kind(*_CRASHES))
        target, length = builder.draw_target(), builder.draw_time(2, 4)
        partition, longer = builder.draw_kind("partition"), length + builder.draw_time(1, 2)
        builder.add(partition, target, longer, chained=True)
        if kind in DOWN_KINDS:
            builder.advance(builder.draw_time(0.1, 0.5))
        builder.add(kind, target, length, chained=True)
        builder.advance(longer + builder.draw_time(0.5, 1.5))


def _lost_responses(builder: ScheduleBuilder) -> None:
    """Deliver requests but lose their responses. This finds retries that are applied twice."""
    kind = builder.draw_kind("partition_one_way", "partition_one_way", "cut", "pause")
    crash = builder.draw_kind(*_CRASHES) if builder.random.random() < 0.4 else ""
    while builder.has_room():
        length = builder.draw_time(0.3, 1) if kind == "cut" else builder.draw_time(1, 3)
        builder.add(kind, builder.draw_target(), length)
        builder.advance(length // 2)
        builder.add(crash, builder.draw_node(), builder.draw_time(0.02, 0.3))
        builder.advance(length // 2 + builder.draw_time(0.2, 1))


def _late_responses(builder: ScheduleBuilder) -> None:
    """Delay traffic to a node, then partition it. This finds leases timed from the response."""
    while builder.has_room():
        target = builder.draw_target()
        delay, length = builder.draw_time(0.1, 0.7), builder.draw_time(2.5, 4)
        builder.add_delay(OTHERS, target, delay, length)
        builder.advance(delay + builder.draw_time(0.05, 0.5))
        builder.add(builder.draw_kind("partition_one_way"), target, length, chained=True)
        builder.advance(length + builder.draw_time(0.5, 1.5))


def _returning_leader(builder: ScheduleBuilder) -> None:
    """Depose a leader, which may be re-elected before its last follower's responses arrive."""
    follower, length = builder.draw_node(), builder.draw_time(1, 1.3)
    minority = group(builder.leader, follower)
    builder.add(builder.draw_kind("partition"), minority, length, chained=True)
    builder.advance(offset := builder.draw_time(0.2, 0.6))
    builder.add_delay(follower, OTHERS, builder.draw_time(2, 3), builder.draw_time(2, 3))
    builder.advance(length - offset + builder.draw_time(0.15, 0.3))
    kind = builder.draw_kind("crash", "pause")
    builder.add(kind, builder.leader, builder.draw_time(2, 3), chained=True)


def _lagging_node(builder: ScheduleBuilder) -> None:
    """Make a node fall behind, and remove another node as soon as the first one returns."""
    first, second = (builder.draw_kind(*_CRASHES, *_PARTITIONS, "pause") for _ in range(2))
    while builder.has_room():
        builder.add(first, builder.draw_node(), length := builder.draw_time(1, 7))
        builder.advance(length + builder.draw_time(0.01, 0.2))
        builder.add(second, builder.draw_target(), length := builder.draw_time(1.5, 3))
        builder.advance(length + builder.draw_time(0.3, 1))


def _repeated_crashes(builder: ScheduleBuilder) -> None:
    """Make nodes recover from disk repeatedly, all at once if the cluster must tolerate that."""
    kind = builder.draw_kind(*_CRASHES)
    together = builder.tolerates_on_all_nodes(kind) and builder.random.random() < 0.6
    while builder.has_room():
        target = builder.all_nodes if together else builder.draw_target()
        builder.add(kind, target, length := builder.draw_time(0.05, 0.5))
        builder.advance(
            length + (builder.draw_time(2, 4) if together else builder.draw_time(0.5, 2))
        )


def _crash_during_recovery(builder: ScheduleBuilder) -> None:
    """Crash one node repeatedly while it catches up. A slow disk widens the gap between writes."""
    kind, node = builder.draw_kind("crash", "crash", "lose_unsynced"), builder.draw_node()
    builder.add_background("slow_disk", node)
    while builder.has_room():
        builder.add(kind, node, length := builder.draw_time(0.05, 0.5))
        builder.advance(length + builder.draw_time(1, 3))


def _leader_churn(builder: ScheduleBuilder) -> None:
    """Remove each leader before it has finished the work of its predecessor."""
    kind = builder.draw_kind(*["partition"] * 5, "crash", "pause")
    successor = builder.next_to_change("leaders", "role")
    while builder.has_room():
        builder.add(kind, builder.leader, builder.draw_time(2, 3), chained=True)
        builder.add(kind, successor, builder.draw_time(3, 6), chained=True)
        builder.add(builder.draw_kind("slow"), successor, builder.draw_time(1, 2), chained=True)
        builder.advance(builder.draw_time(0.6, 2))
        builder.add(kind, builder.leader, length := builder.draw_time(4, 6), chained=True)
        builder.advance(length + builder.draw_time(3, 4))


def _restart_after_change(builder: ScheduleBuilder) -> None:
    """Restart a node right after its status changes, while the others still rely on the change."""
    random = builder.random
    kind = builder.draw_kind("crash", "crash", "lose_unsynced")
    selector = random.choice(("followers", "followers", "followers", "nodes", "leaders"))
    target = builder.next_to_change(
        selector, random.choice(builder.model.epoch_fields or ("role",))
    )
    pauses = random.random() < 0.2
    while builder.has_room():
        builder.add(kind, builder.leader, length := builder.draw_time(0.02, 0.3), chained=True)
        builder.advance(length + 10)
        builder.add(kind, target, length := builder.draw_time(0.002, 0.03), chained=True)
        builder.advance(builder.draw_time(0.8, 1.5) if pauses else length + 1)


RANDOM_FAULTS = Strategy(_random_faults)
STACKED_FAULTS = Strategy(_stacked_faults, load="many clients")
LOST_RESPONSES = Strategy(_lost_responses)
LATE_RESPONSES = Strategy(_late_responses, slow_links="never", load="many clients")
RETURNING_LEADER = Strategy(_returning_leader, slow_links="never", cluster_size=5)
LAGGING_NODE = Strategy(_lagging_node)
REPEATED_CRASHES = Strategy(_repeated_crashes)
CRASH_DURING_RECOVERY = Strategy(_crash_during_recovery, slow_links="never")
LEADER_CHURN = Strategy(_leader_churn, slow_links="always", cluster_size=3)
RESTART_AFTER_CHANGE = Strategy(
    _restart_after_change, slow_links="always", load="light", cluster_size=3
)


def applicable_strategies(
    model: FaultModel, *, deterministic: bool = True, max_size: int = 0
) -> list[Strategy]:
    """Return the strategies that suit a cluster, each repeated according to its weight.

    `max_size` is the largest size to which the cluster may be resized. Election bugs need many
    attempts, which only the short runs of a deterministic backend can afford. Real servers get few
    runs, and they write their files in the background, so crashes during recovery weigh more there.
    """
    can_crash = model.usable_kinds.intersection(DOWN_KINDS) and model.max_down
    strategies = [RANDOM_FAULTS, STACKED_FAULTS, LOST_RESPONSES, LAGGING_NODE]
    if can_crash:
        strategies += [REPEATED_CRASHES, *[CRASH_DURING_RECOVERY] * (1 if deterministic else 4)]
    if model.has_leader and len(model.nodes) > 1:
        elections = [LEADER_CHURN, RESTART_AFTER_CHANGE] if can_crash else [LEADER_CHURN]
        if max(len(model.nodes), max_size) >= (RETURNING_LEADER.cluster_size or 0):
            elections.append(RETURNING_LEADER)
        strategies += [LATE_RESPONSES, *elections * (3 if deterministic else 1)]
    return strategies


def generate_schedule(
    random: Random, model: FaultModel, strategy: Strategy, time_scale: int, window: int
) -> Schedule:
    """Generate a schedule whose faults end within `window` milliseconds."""
    builder = ScheduleBuilder(random, model, time_scale, window)
    if strategy.slow_links == "always":
        builder.add_background("slow", builder.all_nodes, (0.12, 0.3))
    elif strategy.slow_links == "sometimes" and random.random() < 0.6:
        targets = (builder.all_nodes, builder.all_nodes, builder.draw_node())
        builder.add_background("slow", random.choice(targets))
    builder.rewind()
    strategy.add_faults(builder)
    if all(fault.is_background for fault in builder.faults):
        _random_faults(builder)
    return sort_by_time(builder.faults)
