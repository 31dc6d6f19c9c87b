"""Reader of the samples of `levels off`, with the facts that make two samples comparable."""

import asyncio
import contextlib
import math
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import StepFailed
from planc_runtime.faults.process_faults import UP
from planc_runtime.plan.expressions.expr import (
    Expr,
    NamedValue,
    Probe,
    describe,
    evaluate,
    subexpressions,
    value_of,
)
from planc_runtime.plan.values.evaluation_errors import Missing, StatusUnavailable
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show

_POLL, _POLLS = 0.1, 10


@dataclass(frozen=True, slots=True)
class SampledLevel:
    """What a sample is of. One statement in a `for` loop can have several subjects."""

    text: str
    nodes: tuple[ClusterNode, ...]
    selectors: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class LevelSample:
    subject: SampledLevel
    values: tuple[float, ...]
    """One number, or one for each node. It is empty if there is a flaw."""
    lives: dict[str, tuple[int, bool]]
    """For each node on which the value may depend, its number of starts and whether it is up."""
    variables: tuple[Expr, ...] | None
    """The variables that the value comes from, or None if it is read from the system."""
    flaw: str = ""


@dataclass(frozen=True, slots=True)
class LevelSampler:
    context: EvalContext
    topology: Topology
    observer: Observer

    async def read_lowest(
        self, value: Any, previous: Callable[[SampledLevel], tuple[float, ...]]
    ) -> LevelSample:
        """Watch a value of nodes briefly if it has grown, since connections may be closing."""
        sample = await self.read(value)
        before = previous(sample.subject)
        for _ in range(_POLLS if sample.subject.nodes and sample.values else 0):
            if before and all(a <= b for a, b in zip(sample.values, before, strict=False)):
                break
            await asyncio.sleep(_POLL)
            later = await self.read(value)
            if later.flaw or (later.subject, later.lives) != (sample.subject, sample.lives):
                break
            sample = replace(
                sample, values=tuple(map(min, sample.values, later.values, strict=False))
            )
        return sample

    async def read(self, value: Any) -> LevelSample:
        """Take one sample. Raises StepFailed unless the value is a number."""
        await self.observer.poll_now(self.context.nodes_to_poll(value))
        scope, text, flaw = self.context.scope(), describe(value), ""
        try:
            found = await evaluate(value, scope)
        except Missing as missing:
            found = missing
        nodes = tuple(dict.fromkeys(_nodes_in(value, scope)))
        started = [each for each in nodes if each.starts] or nodes
        if down := [each.display_name for each in started if each.state not in UP]:
            flaw = f"{', '.join(down)} was down at a sample"
        elif isinstance(found, StatusUnavailable):
            flaw = f"a sample is missing: {found.message}"
        leaves = tuple(each for each in subexpressions(value) if not tuple(each.parts()))
        is_stored = not nodes and all(isinstance(each, NamedValue) for each in leaves)
        return LevelSample(
            SampledLevel(text, nodes, _selectors(value, scope)),
            () if flaw else _numbers(text, found),
            {e.machine: (e.starts, e.state in UP) for e in nodes or self.topology.nodes()},
            leaves if is_stored else None,
            flaw,
        )


def _numbers(text: str, found: Any) -> tuple[float, ...]:
    if isinstance(found, Missing):
        raise StepFailed(f"{text} has no value: {found.message}")
    values = tuple(found) if isinstance(found, Each) and found else (found,)
    for each in values:
        if isinstance(each, bool) or not isinstance(each, int | float) or not math.isfinite(each):
            raise StepFailed(
                f"only a number can level off, but {text} is {show(found)}",
                help="convert a text with `float(...)`, or a list with `len(...)`",
            )
    return values


def _nodes_in(value: Any, scope: Scope) -> list[ClusterNode]:
    """Return the nodes that an expression reads, without the clusters that it selects them from."""
    if not isinstance(value, Expr):
        return []
    with contextlib.suppress(Missing):
        if isinstance(found := value.value(scope), NodeSet):
            return [each for each in found if isinstance(each, ClusterNode)]
    return [*_nodes_in(part, scope) for part in value.parts()]


def _selectors(value: Any, scope: Scope) -> tuple[str, ...]:
    """Return the names of the metrics that an expression reads."""
    probes = (each for each in subexpressions(value) if isinstance(each, Probe))
    with contextlib.suppress(Missing):
        return tuple(str(value_of(each, scope)) for probe in probes for each in probe.arguments[1:])
    return ()
