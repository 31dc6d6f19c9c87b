"""Declarations of flows: operations that call other operations of their client in sequence.

Blocks are flattened into one sequence with jumps, so that a position and the values of the names
are all that is needed to resume a flow.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.plan.expressions.expr import Expr, Field, Var, subexpressions
from planc_runtime.plan.functions.builtin_functions import SortedBy
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_vocabulary.flow_errors import AcceptedErrors
from planc_vocabulary.scenario_facts import VALUE_FIELD
lazy from planc_runtime.plan.expressions.comprehensions import Item


@dataclass(frozen=True, eq=False, slots=True)
class FlowCall:
    operation: str
    arguments: tuple[Any, ...]
    name: str | None = None
    """The name under which later steps find the operation's value."""
    until: Any = None
    every: Any = None
    within: Any = 0.0
    fields: tuple[str, ...] = field(default=(), kw_only=True)
    """The fields of the response that later steps read through `name`."""
    accepts: AcceptedErrors = field(default="none", kw_only=True)
    is_checked: bool = field(default=False, kw_only=True)
    """True for `expect call`, whose `name` stands for the response, and not for the value."""
    location: SourceLocation | None = field(default=None, kw_only=True)

    @property
    def reads_response(self) -> bool:
        return self.accepts != "none" or bool(set(self.fields) - {VALUE_FIELD})


@dataclass(frozen=True, eq=False, slots=True)
class FlowExpect:
    condition: Any
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class FlowWait:
    seconds: Any
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class FlowLet:
    """A `let` or a `set`. They need no distinction, because no name of a flow hides another."""

    name: str
    value: Any


@dataclass(frozen=True, eq=False, slots=True)
class FlowHead:
    """The step that decides whether a block runs."""

    value: Any
    """The condition, the values, the number of rounds or the seconds."""
    exit: int = 0
    """The position at which the flow continues if the block does not run."""


@dataclass(frozen=True, eq=False, slots=True)
class FlowWhen(FlowHead):
    pass


@dataclass(frozen=True, eq=False, slots=True)
class FlowFor(FlowHead):
    name: str | None = None
    """None for `repeat N times`."""


@dataclass(frozen=True, eq=False, slots=True)
class FlowUntil(FlowHead):
    within: Any = 0.0
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class FlowDuring(FlowHead):
    """The head of a block that is repeated for some seconds."""


@dataclass(frozen=True, eq=False, slots=True)
class FlowWithin(FlowHead):
    location: SourceLocation | None = None


@dataclass(frozen=True, eq=False, slots=True)
class FlowPick(FlowFor):
    """A loop over the positions of `value` random choices."""

    weights: tuple[Any, ...] = ()


@dataclass(frozen=True, eq=False, slots=True)
class FlowEnd:
    """The end of a block."""

    head: int
    next: int
    names: frozenset[str]
    """The names that end with the block."""


@dataclass(frozen=True, eq=False, slots=True)
class FlowBlock:
    head: FlowHead
    body: Sequence[FlowStatement]
    otherwise: Sequence[FlowStatement] = ()


FlowStatement = FlowCall | FlowExpect | FlowWait | FlowLet | FlowBlock
FlowStep = FlowCall | FlowExpect | FlowWait | FlowLet | FlowHead | FlowEnd


@dataclass(frozen=True, eq=False, slots=True)
class Flow:
    steps: tuple[FlowStep, ...]

    @property
    def is_plain(self) -> bool:
        """Whether its requests show which steps a flow has run, and the values of all its names."""
        return not any(
            isinstance(each, FlowLet | FlowHead)
            or (isinstance(each, FlowCall) and self._may_read_response(each))
            for each in self.steps
        )

    def _may_read_response(self, call: FlowCall) -> bool:
        """The compiler lists the fields behind a call's own name, but not those behind a list."""
        owners = (owner for owner, _ in self._reads_of(call))
        return call.reads_response or not all(isinstance(each, Var) for each in owners)

    def is_eventually(self, poll: FlowCall) -> bool:
        """Return whether a poll ends with an `expect` on its last response."""
        at = self.steps.index(poll) + 1
        checks = [e.condition for e in self.steps[at : at + 1] if isinstance(e, FlowExpect)]
        return poll.is_checked and poll.name in self.sources(checks)

    def expressions(self) -> Iterator[Any]:
        """Yield the values and the conditions of its steps, and the arguments of its calls."""
        for step in self.steps:
            match step:
                case FlowCall():
                    yield from (*step.arguments, step.until)
                case FlowExpect():
                    yield step.condition
                case FlowLet() | FlowHead():
                    yield step.value

    def fields_read_of(self, call: FlowCall) -> set[str]:
        """Return the fields that it may read of a call's result, also in a list or a later name."""
        return {name for _, name in self._reads_of(call)}

    def _reads_of(self, call: FlowCall) -> Iterator[tuple[Any, str]]:
        """Yield each expression that may hold a call's result, with a field that is read of it."""
        if call.name is None or call.is_checked:
            return
        for part in (part for each in self.expressions() for part in subexpressions(each)):
            match part:
                case Field(owner=owner, key=str(name)) | SortedBy(records=owner, by=name):
                    if self._may_hold(owner, call.name):
                        yield owner, name

    def _may_hold(self, owner: Any, name: str) -> bool:
        if isinstance(owner, Var) and owner.name == name:
            return True
        # Any name of a comprehension may stand for a response that some list holds.
        is_item = any(isinstance(each, Item) for each in subexpressions(owner))
        kept = [each for each in self.expressions() if is_item and _keeps(each, name)]
        lets = (e for e in self.steps if isinstance(e, FlowLet | FlowFor) and _keeps(e.value, name))
        holders = {each.name for each in lets}
        return (
            bool(kept) or _keeps(owner, name) or not holders.isdisjoint(self._names_behind([owner]))
        )

    def heads_around(self, position: int) -> list[int]:
        """Return the positions of the heads of the blocks around a step, the outermost first."""
        ends = (each for each in self.steps[position:] if isinstance(each, FlowEnd))
        return sorted({each.head for each in ends if each.head < position})

    def checks_of_loop(self, position: int) -> tuple[int, ...]:
        """Return the positions of the `expect` steps of a loop that does nothing but check."""
        head = self.steps[position]
        assert isinstance(head, FlowFor)
        body = dict(enumerate(self.steps[position : head.exit], position))
        if any(isinstance(each, FlowCall | FlowWait) for each in body.values()):
            return ()
        return tuple(at for at, each in body.items() if isinstance(each, FlowExpect))

    def reachable(
        self, start: int, through: Callable[[FlowStep], bool] = lambda _: True
    ) -> list[int]:
        """Return the sorted positions of the steps that can run from `start` on."""
        found, pending = set[int](), [start]
        while pending:
            position = pending.pop()
            if position in found or position == len(self.steps):
                continue
            if through(step := self.steps[position]):
                found.add(position)
                pending.append(step.next if isinstance(step, FlowEnd) else position + 1)
                if isinstance(step, FlowHead):
                    pending.append(step.exit)
        return sorted(found)

    def sources(self, values: Iterable[Any]) -> set[str]:
        """Return the parameters and the names of calls from which some values are computed."""
        computed = {each.name for each in self.steps if isinstance(each, FlowLet | FlowFor)}
        of_calls = {each.name for each in self.steps if isinstance(each, FlowCall)}
        return self._names_behind(values).difference(computed - of_calls)

    def deciding_steps(self, check: FlowExpect) -> set[int]:
        """Return the positions of an `expect`, its blocks, and the `let` steps that these read."""
        position = self.steps.index(check)
        heads = self.heads_around(position)
        guards = (step.value for at in heads if isinstance(step := self.steps[at], FlowHead))
        names = self._names_behind([check.condition, *guards])
        lets = (at for at, e in enumerate(self.steps) if isinstance(e, FlowLet) and e.name in names)
        return {position, *heads, *(at for at in lets if position in self.reachable(at))}

    def decides_a_check(self, position: int) -> bool:
        """Return whether a step is among the `deciding_steps` of any `expect`."""
        checks = (each for each in self.steps if isinstance(each, FlowExpect))
        return any(position in self.deciding_steps(each) for each in checks)

    def _names_behind(self, values: Iterable[Any]) -> set[str]:
        computed = [each for each in self.steps if isinstance(each, FlowLet | FlowFor)]
        used, pending = set[str](), list(values)
        while pending:
            names = {e.name for e in subexpressions(pending.pop()) if isinstance(e, Var)} - used
            used |= names
            pending += [each.value for each in computed if each.name in names]
        return used


def _keeps(value: Any, name: str) -> bool:
    """Return whether a value uses a name as a whole, and not only for its fields."""
    if isinstance(value, Var):
        return value.name == name
    if isinstance(value, Field) and isinstance(value.owner, Var):
        return False
    return isinstance(value, Expr) and any(_keeps(each, name) for each in value.parts())


def flow(*steps: FlowStatement) -> Flow:
    """Describe an operation that consists of steps."""
    return Flow(tuple(_flattened(steps, 0, set())))


def _flattened(body: Sequence[FlowStatement], start: int, visible: set[str]) -> list[FlowStep]:
    """Return the steps of a body that begins at a position, and add its names to `visible`."""
    steps: list[FlowStep] = []
    for each in body:
        if isinstance(each, FlowBlock):
            steps += _steps_of_block(each, start + len(steps), visible)
            continue
        steps.append(each)
        if isinstance(each, FlowCall | FlowLet) and each.name is not None:
            visible.add(each.name)
    return steps


def _steps_of_block(block: FlowBlock, start: int, outer: set[str]) -> list[FlowStep]:
    head, in_body, in_else = block.head, set(outer), set(outer)
    if isinstance(head, FlowFor) and head.name is not None:
        in_body.add(head.name)
    body = _flattened(block.body, start + 1, in_body)
    exit = start + len(body) + 2
    if otherwise := _flattened(block.otherwise, exit, in_else):
        otherwise.append(FlowEnd(start, exit + len(otherwise) + 1, frozenset(in_else - outer)))
    after_body = exit + len(otherwise) if isinstance(head, FlowWhen | FlowWithin) else start
    end = FlowEnd(start, after_body, frozenset(in_body - outer))
    return [replace(head, exit=exit), *body, end, *otherwise]


def flow_call(
    operation: str,
    *arguments: Any,
    name: str | None = None,
    until: Any = None,
    every: Any = None,
    within: Any = 0.0,
    fields: Sequence[str] = (),
    accepts: AcceptedErrors = "none",
    is_checked: bool = False,
    xfail: str = "",
) -> FlowCall:
    """Describe a step that calls an operation of the flow's client, once or `until` a condition."""
    return FlowCall(
        operation,
        arguments,
        name,
        until,
        every,
        within,
        fields=tuple(fields),
        accepts=accepts,
        is_checked=is_checked,
        location=marked(caller_location(), xfail),
    )


def flow_expect(condition: Any, *, xfail: str = "") -> FlowExpect:
    """Describe a condition that must hold whenever a flow reaches it."""
    return FlowExpect(condition, marked(caller_location(), xfail))


def flow_wait(seconds: Any) -> FlowWait:
    """Describe a pause between two steps of a flow."""
    return FlowWait(seconds, caller_location())


def flow_let(name: str, value: Any) -> FlowLet:
    """Describe a step that defines a name of a flow, or gives it a new value."""
    return FlowLet(name, value)


def flow_when(
    condition: Any, body: Sequence[FlowStatement], otherwise: Sequence[FlowStatement] = ()
) -> FlowBlock:
    """Describe the steps of a flow that run if a condition holds, and those that run if not."""
    return FlowBlock(FlowWhen(condition), body, otherwise)


def flow_for(name: str, values: Any, body: Sequence[FlowStatement]) -> FlowBlock:
    """Describe steps of a flow that run once for each value."""
    return FlowBlock(FlowFor(values, name=name), body)


def flow_repeat(times: Any, body: Sequence[FlowStatement]) -> FlowBlock:
    """Describe steps of a flow that run a number of times."""
    return FlowBlock(FlowFor(times), body)


def flow_repeat_until(condition: Any, body: Sequence[FlowStatement], *, within: Any) -> FlowBlock:
    """Describe steps of a flow that are repeated while a condition is false."""
    return FlowBlock(FlowUntil(condition, within=within, location=caller_location()), body)


def flow_during(seconds: Any, body: Sequence[FlowStatement]) -> FlowBlock:
    """Describe steps of a flow that are repeated every 100 ms for some seconds."""
    return FlowBlock(FlowDuring(seconds), body)


def flow_within(seconds: Any, body: Sequence[FlowStatement]) -> FlowBlock:
    """Describe steps of a flow that must have ended after some seconds."""
    return FlowBlock(FlowWithin(seconds, location=caller_location()), body)


def flow_pick(count: Any, weights: Sequence[Any], *bodies: Sequence[FlowStatement]) -> FlowBlock:
    """Describe steps of a flow of which `count` bodies run, selected randomly by weight."""
    # A choice inside this one has fewer steps, and so another name.
    name = f"choice {sum(len(flow(*body).steps) for body in bodies)}"
    branches = [flow_when(Var(name) == position, body) for position, body in enumerate(bodies)]
    return FlowBlock(FlowPick(count, name=name, weights=tuple(weights)), branches)
