"""Builder of random fault schedules for one cluster, used by the search strategies of `planc
hunt`.
"""

import math
from dataclasses import replace
from random import Random

from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    OTHERS,
    any_one_of,
    call,
    duration,
    group,
    name,
    quantity,
)
from planc.hunt.scenarios.fault_model import FaultModel
from planc.hunt.schedules.fault_schedule import ScheduledFault, can_add
from planc.syntax import nodes as n
from planc_vocabulary.faults import DOWN_KINDS, FAULTS

_MAX_FAULTS = 24


class ScheduleBuilder:
    """Adds faults for one cluster at a cursor that moves forward in time.

    `time_scale` is the cluster's characteristic time, usually its failover time. All faults end
    within `window`. Both are in milliseconds.

    The order of the random draws defines the schedule of each seed. Do not change it.
    """

    def __init__(self, random: Random, model: FaultModel, time_scale: int, window: int) -> None:
        self.random = random
        self.model = model
        self.faults: list[ScheduledFault] = []
        self.leader = call("leader", name(model.cluster))
        self.all_nodes = n.AllOf(GENERATED, name(model.cluster))
        self._any_follower = any_one_of(call("followers", name(model.cluster)))
        self._time_scale = time_scale
        self._window = window
        self._leader_bias = random.choice((0.5, 0.7, 0.9)) if model.has_leader else 0.0
        self._cursor = self._expected_wait = 0

    def rewind(self) -> None:
        """Move the cursor to the start, to add another sequence of faults."""
        self._cursor, self._expected_wait = min(self.draw_time(0.6, 2), self._window // 3), 0

    def has_room(self) -> bool:
        return self._cursor + self._expected_wait < self._window and len(self.faults) < _MAX_FAULTS

    def advance(self, milliseconds: int) -> None:
        self._cursor += milliseconds

    def draw_time(self, low: float, high: float) -> int:
        """Draw log-uniform milliseconds between two multiples of the time scale, to two digits."""
        value = self._time_scale * math.exp(self.random.uniform(math.log(low), math.log(high)))
        return max(1, int(float(f"{value:.2g}")))

    def draw_kind(self, *kinds: str) -> str:
        """Draw one of the kinds that the cluster must tolerate, or "" if there is none."""
        return self.random.choice([e for e in kinds if e in self.model.usable_kinds] or [""])

    def draw_node(self) -> n.Name:
        return name(self.random.choice(self.model.nodes))

    def draw_target(self) -> n.Expr:
        """Draw the leader or a node, with a bias towards the leader."""
        return self.leader if self.random.random() < self._leader_bias else self.draw_node()

    def next_to_change(self, selector: str, field: str) -> n.Expr:
        """Return the target `any 1 of changed(SELECTOR(cluster), "FIELD")`."""
        nodes = call(selector, name(self.model.cluster))
        return any_one_of(call("changed", nodes, n.Text(GENERATED, (field,))))

    def tolerates_on_all_nodes(self, kind: str) -> bool:
        all_may_be_down = self.model.max_down >= len(self.model.nodes)
        return kind in self.model.tolerated.cluster_wide and (
            all_may_be_down or kind not in DOWN_KINDS
        )

    def add(self, kind: str, target: n.Expr, milliseconds: int, *, chained: bool = False) -> None:
        """Add a fault at the cursor, if the cluster must tolerate it together with the others."""
        if not kind or not self.has_room():
            return
        down = 0
        if kind in DOWN_KINDS:
            down = len(self.model.nodes) if target == self.all_nodes else 1
        fault = ScheduledFault(
            self._cursor,
            min(milliseconds, self._window - self._cursor) if FAULTS[kind].lasts else 0,
            (self._draw_fault(kind, target),),
            nodes_down=down,
            chained=chained,
        )
        if _waits_for_change(target):
            fault = replace(fault, expected_wait=self._time_scale * 2)
        elif not chained:
            fault = replace(fault, conflict_key=("down" if down else kind, target))
        if can_add(fault, self.faults, self.model.max_down):
            self.faults.append(fault)
            self._expected_wait += fault.expected_wait

    def add_delay(self, source: n.Expr, target: n.Expr, delay: int, milliseconds: int) -> None:
        """Add a chained fault that delays the traffic in one direction."""
        if "slow" in self.model.usable_kinds and len(self.model.nodes) > 1 and self.has_room():
            links = n.Links(GENERATED, "to", source, target)
            fault = n.Fault(GENERATED, "slow", links=links, amount=duration(delay))
            milliseconds = min(milliseconds, self._window - self._cursor)
            self.faults.append(ScheduledFault(self._cursor, milliseconds, (fault,), chained=True))

    def add_background(
        self, kind: str, target: n.Expr, delays: tuple[float, float] = (0.02, 0.3)
    ) -> None:
        """Add a fault that is active for the whole load."""
        if kind in self.model.usable_kinds:
            self.faults.append(ScheduledFault(0, 0, (self._draw_fault(kind, target, delays),)))

    def _draw_fault(
        self, kind: str, target: n.Expr, delays: tuple[float, float] = (0.02, 0.5)
    ) -> n.Fault:
        """Draw the remaining arguments of a fault."""
        random = self.random
        targets: tuple[n.Expr, ...] = (target,)
        links: n.Links | None = None
        amount: n.Expr | None = None
        match kind:
            case "partition" if (
                target == self.leader and len(self.model.nodes) > 4 and random.random() < 0.4
            ):
                targets = (group(target, self._any_follower), OTHERS)
            case "partition":
                targets = (target, self._draw_other_side(target, 0.15))
            case "partition_one_way":
                targets = (target, self._draw_other_side(target, 0.6))
                targets = targets if random.random() < 0.6 else targets[::-1]
            case "bridge":
                targets = (self.draw_node(),)
            case "slow":
                delay = max(2, self.draw_time(*delays))
                jitter = random.choice((delay - 1, delay // 2))
                targets, links = (), n.Links(GENERATED, "of", target)
                amount = n.Spread(GENERATED, duration(delay), duration(jitter))
            case "drop" | "duplicate" | "reorder":
                targets, links = (), n.Links(GENERATED, "of", target)
                amount = quantity(random.choice((5, 10, 20)), "%")
            case "skew":
                amount = quantity(random.choice((-10, -10, -1, 1, 10)), "s")
            case "slow_disk":
                amount = duration(random.choice((10, 50, 100)))
        return n.Fault(GENERATED, kind, targets, links, amount)

    def _draw_other_side(self, target: n.Expr, single_probability: float) -> n.Expr:
        """Draw the other side of a partition, which is a single node with some probability."""
        random, model = self.random, self.model
        if model.neighbours and (len(model.nodes) < 2 or random.random() < 0.5):
            return name(random.choice(model.neighbours))
        if random.random() < single_probability:
            if target == self.leader:
                return self._any_follower
            if isinstance(target, n.Name):
                return name(random.choice([node for node in model.nodes if node != target.id]))
        return OTHERS


def _waits_for_change(target: n.Expr) -> bool:
    match target:
        case n.AnyOf(of=n.Call(function=n.Name(id="changed"))):
            return True
    return False
