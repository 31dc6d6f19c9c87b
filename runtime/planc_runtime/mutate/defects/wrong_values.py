"""Deliberate defects that falsify what a plan compares: responses, rows and the status of nodes."""

from collections import Counter
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from planc_runtime.engine.control_hooks import ControlledNode, Invariant
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.mutate.defects.base import Defect, Effect
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.key_matching import nested_values
from planc_runtime.mutate.run_interface import Run
from planc_runtime.plan.expressions.expr import Binary, Expr, Field, NamedValue, subexpressions
from planc_vocabulary.controls.argument_parser import ControlSettings

_FAR = 10**15
_VARIANTS = 4
_STATES = 300
"""The number of wrong states that an invariant is shown at a time."""
_SHOWN_AT = frozenset({1, 20, 100, 400})
"""The observations at which that happens, besides the last. Nodes may be down at any one."""


def falsified(value: Any, variant: int) -> Any:
    """Return another value of the same type: a near one, a very low, a very high or an empty one.

    A value of another type would break even a comparison that accepts every real response.
    """
    variant %= _VARIANTS
    match value:
        case bool():
            return not value
        case int() | float():
            return (value + 1, -_FAR, _FAR, 0 if value else -1)[variant]
        case str() if value.isdecimal() and len(value) < 100:
            return str(falsified(int(value), variant))
        case str():
            return (f"{value}~", "!", f"~{value * 2}", "" if value else "~")[variant]
        case dict():
            return {key: falsified(each, variant) for key, each in value.items()}
        case [first, *rest]:
            changed = [falsified(each, 0) for each in value]
            return (changed, [falsified(first, 1)], [*value, falsified(first, 2), first], rest)[
                variant
            ]
        case []:
            return ["wrong"]
    return "wrong"


class WrongValues(Defect):
    """Falsifies half of the responses, so that flows that poll or use it can still go on."""

    idle = "no operation that a flow examines was answered"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._falsified: Counter[str] = Counter()

    def applies_to(self, request: InterceptedRequest) -> bool:
        named = self.names(request) or not self.settings.operations
        return bool(request.origin.workload) and named

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if reply.outcome is not Outcome.OK or not self.acts(request, reply):
            return reply
        if self.effects and self.rng.random() < 0.5:
            return reply
        self.record(request, start)
        variant = self._falsified[request.name]
        self._falsified[request.name] += 1
        return replace(reply, value=falsified(reply.value, variant))


class DuplicatedRetries(Defect):
    """Shows a second row for a repeated request. Nothing outside can make a service apply it."""

    idle = "no query returned a row of a request that was repeated"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._sent: Counter[tuple[str, int, Hashable]] = Counter()

    def applies_to(self, request: InterceptedRequest) -> bool:
        origin = request.origin
        return origin.examined and not origin.from_plan and not origin.compared

    def observe(self, request: InterceptedRequest, reply: Reply) -> None:
        if self.names(request) or not self.settings.operations:
            for place, argument in enumerate(request.args):
                self._sent.update({(request.name, place, v) for v in nested_values(argument)})

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if reply.outcome is not Outcome.OK or not isinstance(reply.value, list):
            return reply
        repeated = {value for (*_, value), count in self._sent.items() if count > 1}
        copies = [row for row in reply.value if not repeated.isdisjoint(nested_values(row))]
        if not copies:
            return reply
        self.record(request, start)
        return replace(reply, value=[*reply.value, *copies])


class WrongStatus(Defect):
    """Shows an invariant wrong states, each for an instant in which no other task runs.

    Routes and the targets of faults therefore still follow the real roles.
    """

    idle = "no node had reported a status while the invariant was watched"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._observations: Counter[int] = Counter()

    async def invariant_observed(self, invariant: Invariant, *, last: bool) -> None:
        self._observations[id(invariant)] += 1
        nodes = [node for node in self.run.nodes() if node.known]
        if not nodes or not (last or self._observations[id(invariant)] in _SHOWN_AT):
            return
        self.effects.append(Effect(self.now(), self.now()))
        real = [(node.status, node.role) for node in nodes]
        try:
            for _ in range(_STATES):
                states = self._wrong_states(nodes, real, invariant.condition)
                for node, state in zip(nodes, states, strict=True):
                    node.learn(*state)
                invariant.look_at_roles()
        finally:
            for node, state in zip(nodes, real, strict=True):
                node.learn(*state)

    def _wrong_states(
        self,
        nodes: Sequence[ControlledNode],
        real: Sequence[tuple[Any, str | None]],
        condition: Any,
    ) -> Iterator[tuple[Any, str | None]]:
        """Yield a status and a role for each node. Often all start from those of one node."""
        rng, parts = self.rng, list(subexpressions(condition))
        keys = [part.key for part in parts if isinstance(part, Field)]
        fields = {key for key in keys if isinstance(key, str)}
        # A seed makes the same draws for each node, so that all are wrong in the same way.
        common = rng.choice([None, rng.choice(real)])
        seed = rng.choice([None, rng.random()])
        for node, own in zip(nodes, real, strict=True):
            status, role = common or own
            draws = Random(seed or rng.random())
            if node.service.roles and draws.random() < 0.5:
                role = draws.choice([*node.service.roles, "follower"])
            yield _with_wrong_fields(status, fields, list(_constants(parts)), draws), role


def _constants(parts: Sequence[Expr]) -> Iterator[Any]:
    """Yield the values that a condition compares with, as in `mode == "broken"`."""
    for part in parts:
        if isinstance(part, Binary):
            for side in (part.left, part.right):
                found = side.known if isinstance(side, NamedValue) else side
                yield from found if isinstance(found, list | tuple) else [found]


def _with_wrong_fields(value: Any, fields: set[str], constants: list[Any], rng: Random) -> Any:
    if isinstance(value, dict) and not fields.isdisjoint(value):
        return {
            key: _with_wrong_fields(each, fields, constants, rng) if key in fields else each
            for key, each in value.items()
        }
    if rng.random() < 0.5:
        return value
    alike = [each for each in constants if type(each) is type(value)]
    return rng.choice([*alike, *(falsified(value, variant) for variant in range(_VARIANTS))])
