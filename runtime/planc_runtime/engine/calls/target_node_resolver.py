"""Resolution of the nodes that a step or a workload targets."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import StepFailed
from planc_runtime.faults.target_resolver import TARGET_TIMEOUT, resolve_nodes
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems
lazy from planc_runtime.engine.calls.wait_failover import WaitFailover

DEFAULT_NODES: ContextVar[Sequence[ClusterNode]] = ContextVar("planc_home", default=())
"""The default targets of calls while the `after ready` steps of these nodes run."""
FAILOVER: ContextVar[WaitFailover | None] = ContextVar("planc_failover", default=None)
"""Set while a wait repeats a call."""


@contextmanager
def failing_over(condition: object) -> Iterator[None]:
    """Let the call of a condition leave a node that refuses it. Nested uses are one wait."""
    if not isinstance(condition, CallCondition) or condition.step.kind != "call" or FAILOVER.get():
        yield
        return
    token = FAILOVER.set(WaitFailover(condition))
    try:
        yield
    finally:
        FAILOVER.reset(token)


async def wait_for_nodes(target: Any, topology: Topology, context: EvalContext) -> Sequence[Any]:
    """Return the nodes of a target, waiting briefly for roles such as the leader to be filled."""
    clock = context.now
    deadline = clock() + TARGET_TIMEOUT
    while True:
        try:
            rng = context.line_rng("on", len(context.history))
            return resolve_nodes(target, context, topology, rng)
        except WrongItems:
            raise
        except Missing as no_target:
            if clock() >= deadline:
                raise StepFailed(f"the step has no target: {no_target.message}") from None
        await context.observed()
