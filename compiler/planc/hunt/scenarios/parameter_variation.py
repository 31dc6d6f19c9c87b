"""Transformations with which `planc hunt` varies a scenario's cluster size, workload intensity and
service parameters.
"""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from planc.errors import UsageError, suggestion
from planc.hunt.plans.syntax_node_helpers import (
    GENERATED,
    name,
    number,
    quantity,
    words_in,
)
from planc.hunt.scenarios.base_scenario import BaseScenario, Load, Step
from planc.hunt.schedules.fault_schedule import ScheduledFault
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, with_fields
from planc_vocabulary import limits
from planc_vocabulary.units import UNITS

NODES = "nodes"
"""The key of `hunt.vary` for the cluster size."""
WorkloadAmount = Literal["keys", "clients", "rate", "operations"]
Amount = n.Number | n.Quantity
_BOUND = r"\s*(\d+(?:\.\d+)?)([A-Za-z%/]*)\s*"
"""One end of a range in planc.yaml: a number and an optional unit."""


def scale_workloads(
    base: BaseScenario, amount: WorkloadAmount, scale: Callable[[int], float]
) -> BaseScenario:
    """Scale one amount of the plan's own workloads, wherever it is an integer literal."""

    def scaled(value: n.Expr) -> n.Expr:
        match value:
            case n.Number(value=int(count)):
                return number(max(1, int(scale(count))))
            case n.Quantity(value=int(count), unit="/s"):
                return quantity(max(1, int(scale(count))), "/s")
            case n.Binary(left=left):
                return with_fields(value, left=scaled(left))
        return value

    def edit_item(item: n.Node) -> n.Node:
        match item:
            case n.Keys() if amount == "keys":
                return with_fields(item, count=scaled(item.count))
            case n.Rate() if amount == "rate":
                return with_fields(item, start=scaled(item.start))
            case n.Setting(arguments=(value,)) if item.word == amount:
                return with_fields(item, arguments=(scaled(value),))
        return item

    def edit(node: n.Node) -> n.Node:
        if isinstance(node, n.Workload):
            return with_fields(node, body=tuple(map(edit_item, node.body)))
        return node

    # A default workload has no rate of its own.
    implied = {each.name for each in base.planned_workloads if each.span == GENERATED}

    def edit_step(step: Step) -> Step:
        if isinstance(step, Load) and step.rate and implied.issuperset(step.workloads):
            return replace(
                step, rate=scaled(step.rate), planned_rate=step.planned_rate or step.rate
            )
        return step

    if amount == "rate":
        base = replace(base, steps=tuple(map(edit_step, base.steps)))
    return _edit_declarations(base, edit)


def with_planned_clients(base: BaseScenario) -> BaseScenario:
    """Undo any increase in the number of clients."""
    planned = {each.name.id: each for each in base.planned_workloads}

    def clients(workload: n.Workload) -> n.Setting | None:
        settings = (each for each in workload.body if isinstance(each, n.Setting))
        return next((each for each in settings if each.word == "clients"), None)

    def count(value: n.Expr) -> float:
        if isinstance(value, n.Binary):
            return count(value.left)
        return value.value if isinstance(value, n.Number) else 0

    def edit(node: n.Node) -> n.Node:
        if isinstance(node, n.Workload) and node.name.id in planned:
            now, before = clients(node), clients(planned[node.name.id])
            if now and before and count(now.arguments[0]) > count(before.arguments[0]):
                return with_fields(node, body=tuple(before if e is now else e for e in node.body))
        return node

    return _edit_declarations(base, edit)


def set_parameter(base: BaseScenario, parameter: str, value: Amount) -> BaseScenario:
    """Set a parameter in each cluster whose services have it."""
    clusters = {model.cluster for model in base.fault_models if parameter in model.params}
    setting = n.Setting(GENERATED, "set", (name(parameter), value))

    def is_replaced(item: n.Node) -> bool:
        match item:
            case n.Setting(word="set", arguments=(n.Name(id=assigned), _)):
                return assigned == parameter
        return False

    def edit(node: n.Node) -> n.Node:
        if isinstance(node, n.Cluster) and node.name.id in clusters:
            return with_fields(node, body=(*(e for e in node.body if not is_replaced(e)), setting))
        return node

    return _edit_declarations(base, edit)


def resize_cluster(base: BaseScenario, size: int) -> BaseScenario:
    """Resize the only cluster, provided its nodes are alike and no step names a removed node."""
    model, nodes = base.fault_models[0], tuple(f"n{index + 1}" for index in range(size))
    members = [e for cluster in base.clusters for e in cluster.body if isinstance(e, n.Nodes)]
    removed = set(model.nodes) - set(nodes)
    if (
        len(base.fault_models) > 1
        or len(members) != 1
        or not isinstance(members[0].count, n.Number | n.Name | n.Attribute)
        or model.nodes[:1] != ("n1",)
        or removed & words_in((*base.step_nodes(), *base.declarations))
        or (base.upgrades and removed & words_in(base.upgrades.statements))
        or any(removed & words_in(each.entry.statements) for each in base.actions)
    ):
        return base
    resized = with_fields(members[0], count=number(size))

    def edit(node: n.Node) -> n.Node:
        if isinstance(node, n.Cluster):
            return with_fields(
                node, body=tuple(resized if e is members[0] else e for e in node.body)
            )
        return node

    def fits(entry: ScheduledFault) -> bool:
        """Return whether the smaller cluster has the nodes that an entry needs."""
        words, parts = words_in(entry.statements), list(walk(entry.statements))
        counts = (e.count for e in parts if isinstance(e, n.AnyOf))
        drawn = max((e.value for e in counts if isinstance(e, n.Number)), default=0)
        needed = max(drawn, len(words & set(nodes))) + any(isinstance(e, n.Others) for e in parts)
        return not removed or (not removed & words and needed <= size)

    return replace(
        _edit_declarations(base, edit),
        fault_models=(replace(model, nodes=nodes),),
        own_schedule=tuple(filter(fits, base.own_schedule)),
    )


def _edit_declarations(base: BaseScenario, edit: Callable[[n.Node], n.Node]) -> BaseScenario:
    return replace(
        base,
        declarations=tuple(map(edit, base.declarations)),
        settings=tuple(map(edit, base.settings)),
    )


@dataclass(frozen=True)
class ParameterRange:
    """One entry of `hunt.vary` in planc.yaml."""

    name: str
    values: tuple[Amount, ...]
    """The lower bound, the geometric mean and the upper bound."""

    def apply(self, base: BaseScenario, value: Amount) -> BaseScenario:
        if self.name == NODES:
            return resize_cluster(base, int(value.value))
        return set_parameter(base, self.name, value)


def parse_ranges(
    config: Mapping[str, str], bases: Sequence[BaseScenario]
) -> Iterator[ParameterRange]:
    """Yield the ranges of `hunt.vary`. Raise UsageError for an invalid name or range."""
    known = sorted({NODES}.union(*(base.known_params for base in bases)))
    for parameter, text in config.items():
        if parameter not in known:
            raise UsageError(
                f"planc.yaml: `hunt.vary`: no service has the parameter `{parameter}`",
                suggestion(parameter, known, f"the known names are {', '.join(known)}"),
            )
        values = _parse_range(text)
        if not values or (parameter == NODES and not all(map(_is_cluster_size, values))):
            raise UsageError(
                f"planc.yaml: `hunt.vary`: `{text}` is not a valid range for `{parameter}`",
                "write the minimum and the maximum, as in `3..5` or `100ms..2s`",
            )
        if parameter == NODES and (message := limits.NODES.violation(float(values[-1].value))):
            raise UsageError(f"planc.yaml: `hunt.vary`: {message}", limits.NODES.fix)
        yield ParameterRange(parameter, values)


def _is_cluster_size(value: Amount) -> bool:
    return isinstance(value, n.Number) and isinstance(value.value, int) and value.value > 0


def _parse_range(text: str) -> tuple[Amount, ...]:
    if (match := re.fullmatch(rf"{_BOUND}\.\.{_BOUND}", text)) is None:
        return ()
    low_digits, unit, high_digits, high_unit = match.groups()
    low, high = float(low_digits), float(high_digits)
    if unit or high_unit:
        if unit not in UNITS or high_unit not in UNITS or UNITS[unit].type != UNITS[high_unit].type:
            return ()
        high *= UNITS[high_unit].factor / UNITS[unit].factor
    if low > high:
        return ()
    mean = (low * high) ** 0.5 or high / 2
    mean_digits = f"{mean:.3f}" if "." in low_digits + high_digits else str(round(mean))
    return _amount(low_digits, unit), _amount(mean_digits, unit), _amount(high_digits, high_unit)


def _amount(digits: str, unit: str) -> Amount:
    value = float(digits) if "." in digits else int(digits)
    return quantity(value, unit) if unit else number(value)
