"""Model-based tester that walks a declared state machine at random, sending legal and illegal
events.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field
from random import Random
from typing import Any

from planc_runtime.clients.exchange_text import error_text
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.temporal_condition_evaluator import Conditions
from planc_runtime.errors import CannotRun
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.declarations.entities import StateMachine, Transition
from planc_runtime.plan.expressions.expr import Expr, NamedValue
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.nodeset import NodeSet

SETTLE = 5.0
"""Seconds that a legal transition may take to reach its target state."""
SHARE_OF_ILLEGAL = 0.3
_MAX_SHOWN = 8


@dataclass(slots=True)
class Exploration:
    """The results of one walk."""

    machine: StateMachine
    steps: int = 0
    legal: int = 0
    refused: int = 0
    unclear: int = 0
    wrong: list[str] = field(default_factory=list)
    """Legal transitions that did not reach their target state."""
    accepted: list[str] = field(default_factory=list)
    """Illegal transitions that were accepted, or that changed the state although rejected."""
    visited: dict[str, int] = field(default_factory=dict)

    def verdict(self) -> Verdict:
        """Check that every legal transition reached its target state."""
        wanted = "every legal transition leads where the plan says"
        data = {"steps": self.steps, "legal": self.legal, "visited": self.visited}
        counted = f"{self.legal} legal and {self.refused + len(self.accepted)} illegal events"
        if self.wrong:
            measured = f"{len(self.wrong)} of {self.legal} legal transitions went wrong"
            return Verdict(Result.FAILED, measured, wanted, self.wrong[:_MAX_SHOWN], data)
        if not self.legal:
            return Verdict(Result.INCONCLUSIVE, "no legal transition was tried", wanted, (), data)
        coverage = f"{len(self.visited)} of {len(states(self.machine))} states were visited"
        return Verdict(
            Result.PASSED, f"{counted} in {self.steps} steps; {coverage}", wanted, (), data
        )

    def illegal_verdict(self) -> Verdict:
        """Check that every illegal transition was rejected and changed nothing."""
        wanted = "every illegal transition is refused"
        tried = self.refused + len(self.accepted)
        if self.accepted:
            measured = f"{len(self.accepted)} of {tried} illegal transitions were accepted"
            return Verdict(Result.FAILED, measured, wanted, self.accepted[:_MAX_SHOWN])
        if not tried:
            return Verdict(Result.INCONCLUSIVE, "no illegal transition was tried", wanted)
        return Verdict(Result.PASSED, f"all {tried} were refused", wanted)


def states(machine: StateMachine) -> list[str]:
    """Return the states that a machine names, in the order of the plan."""
    found = dict.fromkeys([machine.initial] if machine.initial else [])
    for transition in machine.transitions:
        found.update(dict.fromkeys([*transition.sources, transition.target]))
    return [state for state in found if state]


@dataclass(frozen=True, slots=True)
class StateMachineExplorer:
    """Runner of `explore` statements, which keeps their results."""

    topology: Topology
    context: EvalContext
    observer: Observer
    executor: CallExecutor
    conditions: Conditions
    explorations: list[Exploration] = field(default_factory=list)

    async def explore(self, machine: StateMachine, steps: int) -> Exploration:
        """Take a number of steps, each with a node and an event drawn from the seed."""
        found = Exploration(machine)
        self.explorations.append(found)
        walk = _Walk(machine, found, self.context, self.observer, self.executor, self.conditions)
        rng = self.context.rng("explore", machine.name, len(self.explorations))
        nodes = self._nodes(machine)
        for _ in range(steps):
            found.steps += 1
            await walk.step(rng.choice(nodes), rng)
        return found

    def _nodes(self, machine: StateMachine) -> Sequence[ClusterNode]:
        if machine.on is not None:
            nodes: Sequence[ClusterNode] = self.topology.nodes_of(machine.on.name)
        else:
            nodes = [
                n for n in self.topology.nodes() if machine.of is None or n.service is machine.of
            ]
        if not nodes:
            raise CannotRun(
                f"no node of this scenario belongs to the state machine {machine.name!r}"
            )
        return nodes


@dataclass(eq=False, repr=False)
class _Walk:
    machine: StateMachine
    found: Exploration
    context: EvalContext
    observer: Observer
    executor: CallExecutor
    conditions: Conditions

    def __post_init__(self) -> None:

        self._events = list(dict.fromkeys(t.by for t in self.machine.transitions))

    async def step(self, node: ClusterNode, rng: Random) -> None:
        state = await self._state(node)
        if state is None:
            self.found.unclear += 1
            return
        self.found.visited[state] = self.found.visited.get(state, 0) + 1
        legal = {t.by: t for t in self.machine.transitions if state in t.sources}
        illegal = [event for event in self._events if event not in legal]
        if illegal and (not legal or rng.random() < SHARE_OF_ILLEGAL):
            await self._illegal(node, state, rng.choice(illegal))
        elif legal:
            await self._legal(node, state, legal[rng.choice(list(legal))])

    async def _legal(self, node: ClusterNode, state: str, transition: Transition) -> None:
        self.found.legal += 1
        outcome, error = await self._send_event(node, transition.by)
        description = f"{node.display_name}: {state} -> {transition.target} by {transition.by}"
        if outcome is Outcome.FAIL:
            self.found.wrong.append(f"{description} was refused: {error}")
            return
        if state == transition.target:
            # The last observation predates the event, and would confirm any self-transition.
            await self.observer.poll(node)
        arrived = self._expression(node) == transition.target
        after, _ = await self.conditions.becomes_true(arrived, SETTLE, self.context.now())
        if after is None:
            actual_state = await self._state(node)
            self.found.wrong.append(f"{description} left it in {actual_state}")

    async def _illegal(self, node: ClusterNode, state: str, event: str) -> None:
        outcome, _ = await self._send_event(node, event)
        description = f"{node.display_name}: {event} in state {state}"
        after = await self._state(node)
        if outcome is Outcome.OK:
            self.found.accepted.append(f"{description} was accepted; the state is now {after}")
        elif after is not None and after != state:
            self.found.accepted.append(f"{description} was refused, yet the state is now {after}")
        elif outcome is Outcome.FAIL:
            self.found.refused += 1
        else:
            self.found.unclear += 1

    async def _send_event(self, node: ClusterNode, event: str) -> tuple[Outcome, str | None]:
        parameters = self.machine.client.operations[event].parameters
        args = [node.name][: len(parameters)]
        on = NamedValue(NodeSet((node,), single=True), node.display_name)
        reply = await self.executor.reply(self.machine.client, event, args, on)
        return reply.outcome, reply.error and error_text(reply)

    async def _state(self, node: ClusterNode) -> str | None:
        await self.observer.poll(node)
        try:
            return str(self._expression(node).value(self.context.scope()))
        except Missing:
            return None

    def _expression(self, node: ClusterNode) -> Expr:
        """Return the expression for a node's state, which is `status.state` by default."""
        state = self.machine.state
        if state is None:
            return NamedValue(NodeSet((node,), single=True), node.display_name)["status"]["state"]
        return _OnNode(node, state)


class _OnNode(Expr):
    """An expression over `status` and `node`, bound to one node."""

    __slots__ = ("_node", "_state")

    def __init__(self, node: ClusterNode, state: Any) -> None:
        self._node = node
        self._state = state

    def value(self, scope: Any) -> Any:
        status = self._node.status
        inner = scope.with_names(**self._node.names(), status=status)
        return self._state.value(inner) if isinstance(self._state, Expr) else self._state

    def describe(self) -> str:
        return f"the state of {self._node.display_name}"
