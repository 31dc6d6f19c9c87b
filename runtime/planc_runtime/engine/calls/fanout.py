"""Fan-out of a `call`, `exec` or `http` step that names several nodes into one step per node."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from typing import Any

from planc_runtime.engine.calls.caller_hosts import CallerHosts
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.faults.target_resolver import TARGET_TIMEOUT, check_counts
from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import (
    NamedValue,
    cell_texts_of,
    describe,
    evaluate,
    value_of,
)
from planc_runtime.plan.expressions.node_targets import nodes_in, two_readings, with_port
from planc_runtime.plan.expressions.written_cells import with_texts
from planc_runtime.plan.statements.actions import Step
from planc_runtime.plan.values.evaluation_errors import Missing, WrongItems
from planc_runtime.plan.values.nodeset import Each, NodeSet
from planc_vocabulary.port_selection import having_port
lazy from planc_runtime.engine.calls.call_clauses import with_clauses_of


@dataclass(frozen=True, slots=True)
class Fanout:
    """Splitter of a step into one step for each target node."""

    topology: Topology
    context: EvalContext
    recorder: Recorder
    callers: CallerHosts

    async def on_each_node[T](
        self, step: Step, take: Callable[[Step], Awaitable[T]]
    ) -> dict[str, T]:
        """Execute a step on every node that it names, and return the results by node.

        The key is "" if it has gone to a single node, and not to each of a set.
        The requests are concurrent, except for `each of`. Raises StepFailed if the target does not
        exist, such as a leader that is never elected, and Inconclusive if it is an empty set.
        """
        # The arguments of a `call` are fetched where they are evaluated.
        await self.context.fetch(step.options, () if step.kind == "call" else step.arguments)
        if step.kind == "http" or step.options.keys().isdisjoint(("timeout", "headers")):
            return await self._on_each_node(step, take)
        with with_clauses_of(step, self.context.scope()):
            return await self._on_each_node(step, take)

    async def _on_each_node[T](
        self, step: Step, take: Callable[[Step], Awaitable[T]]
    ) -> dict[str, T]:
        steps, in_turn = (
            (self._by_url(step), False) if step.kind == "http" else await self._by_node(step)
        )
        if len(steps) == 1:
            return {node: await take(only) for node, only in steps.items()}
        results: dict[str, T] = {}

        async def ask(node: str) -> None:
            try:
                results[node] = await take(steps[node])
            except StepFailed as error:
                if step.kind == "exec":  # Calls and requests name their node themselves.
                    error.message = f"on {node}: {error.message}"
                raise

        if in_turn:
            for node in steps:
                await ask(node)
        else:
            if step.kind != "exec":
                # No request may overtake the link faults that the first one extends to its host.
                origin = step.options.get("origin")
                await (
                    self.callers.admit()
                    if origin is None
                    else self.callers.admit(await self.callers.host_of(origin))
                )
            await run_concurrently(ask(node) for node in steps)
        return {node: results[node] for node in steps}

    async def _by_node(self, step: Step) -> tuple[dict[str, Step], bool]:
        """Return the step for each node, and whether the steps run sequentially."""
        target = step.options.get("on")
        if target is None:
            return {"": step}, False
        port = step.arguments[0].port if step.kind == "call" else None
        found = await self._resolved(with_port(target, port))
        check_counts(step.location, step.describe(), [target], self.context, self.recorder.pending)
        arguments = step.arguments
        # A spare that was never started is not a member yet.
        nodes = [
            node
            for node in found
            if not node.spare or self.topology.node_on(node.placement.name).starts
        ]
        if step.kind == "call":
            client, operation, *given = arguments
            nodes = having_port(nodes, client.port, lambda node: node.placement.ports)
            if found.means_each:
                arguments = (client, operation, *[await self._taken(each) for each in given])
            elif found.how == "cluster" or len(nodes) <= 1:
                # The client's `route` chooses among the nodes of a cluster.
                nodes = []
            else:
                raise two_readings(target, found)
        if not nodes or found.is_one_node:
            return {"": replace(step, options={**step.options, "on": NamedValue(found)})}, False
        steps = {
            node.display_name: replace(
                step,
                arguments=arguments,
                options={**step.options, "on": NamedValue(NodeSet((node,), single=True))},
            )
            for node in nodes
        }
        return steps, found.how == "each"

    async def _taken(self, argument: Any) -> Any:
        """Evaluate an argument once, so that all nodes get the same value."""
        scope = self.context.scope()
        return with_texts(await evaluate(argument, scope), cell_texts_of(argument, scope))

    async def _resolved(self, target: Any) -> NodeSet:
        """Return the nodes of a target, waiting for roles to be filled."""
        deadline = self.context.now() + TARGET_TIMEOUT
        while True:
            late = self.context.now() >= deadline
            try:
                rng = self.context.line_rng("on", len(self.context.history))
                found = nodes_in(target, self.context.scope(rng))
            except WrongItems:
                raise
            except Missing as no_target:
                if late:
                    raise StepFailed(f"the step has no target: {no_target.message}") from None
            else:
                if found.nodes:
                    return found
                if late:
                    raise Inconclusive(
                        f"no request was sent, because `{describe(target)}` was empty; "
                        "wait until it has nodes, or name other nodes"
                    )
            await self.context.observed()

    def _by_url(self, step: Step) -> dict[str, Step]:
        """Return one request for each address if the host of the URL expands to several nodes."""
        method, url = step.arguments
        pieces = url.pieces if isinstance(url, Text) else (url,)
        values: list[Any] = []
        for piece in pieces:
            if isinstance(piece, str) and "/" in piece.replace("://", ""):
                break  # The path begins here; a list in it is only text.
            try:
                values.append(value_of(piece, self.context.scope()))
            except WrongItems:
                raise
            except Missing:
                return {"": step}  # The request itself reports what is missing.
        lists = [value for value in values if isinstance(value, Each)]
        if not lists:
            return {"": step}
        steps = {}
        for place in range(min(map(len, lists))):
            host = [
                NamedValue(v[place]) if isinstance(v, Each) else p
                for v, p in zip(values, pieces, strict=False)
            ]
            steps[str(lists[0][place])] = replace(
                step, arguments=(method, Text((*host, *pieces[len(host) :])))
            )
        return steps
