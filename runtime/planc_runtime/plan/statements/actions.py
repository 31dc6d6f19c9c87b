"""Data types for the actions of a scenario: faults, steps, and the combinators that compose them.

An action only describes what to do. The engine executes it later, so it can be placed on a
timeline, chosen by `pick` or repeated.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.plan.expressions.amount_formatting import bandwidth, duration, percent, size
from planc_runtime.plan.expressions.compound_expr import Between
from planc_runtime.plan.expressions.expr import Expr, describe
from planc_runtime.plan.location import SourceLocation, caller_location, marked
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.io_steps import Moment, Verb


class Action:
    """Base class of everything that a scenario can execute at a point in time."""

    __slots__ = ()
    location: SourceLocation | None

    def describe(self) -> str:
        raise NotImplementedError


@dataclass(frozen=True, eq=False, slots=True)
class Links:
    """The network links that a fault affects: `of T`, `to A -> B` or `between A and B`."""

    kind: str
    first: Expr
    second: Expr | None = None

    def describe(self) -> str:
        match self.kind:
            case "of":
                return f"links of {describe(self.first)}"
            case "to":
                return f"links {describe(self.first)} -> {describe(self.second)}"
            case _:
                return f"links between {describe(self.first)} and {describe(self.second)}"


@dataclass(frozen=True, eq=False, slots=True)
class AtStep:
    """The I/O step that triggers a fault: `before it sends "XADD" to redis occurrence 2`."""

    moment: Moment
    verb: Verb
    label: Any
    subject: Expr | None = None
    """The nodes that make the step. None stands for `it`, the first target of the fault."""
    peer: Expr | None = None
    occurrence: Any = 1


@dataclass(frozen=True, eq=False, slots=True)
class Fault(Action):
    """One fault. `kind` is its vocabulary name. With `seconds=None` it lasts until it is healed."""

    kind: str
    targets: tuple[Expr, ...] = ()
    links: Links | None = None
    params: Mapping[str, Any] = field(default_factory=dict)
    seconds: Any = None
    every: Any = None
    location: SourceLocation | None = None
    port: str | None = None
    """The name or number of the only port that a link fault affects."""
    trigger: AtStep | None = None
    """If it is set, the statement only arms the fault, which is injected when the step comes."""

    def describe(self) -> str:
        return _fault_text(self)


@dataclass(frozen=True, eq=False, slots=True)
class Heal(Action):
    """An action that heals the active faults of some nodes, or of all nodes."""

    target: Expr | None = None
    location: SourceLocation | None = None

    def describe(self) -> str:
        return f"heal {describe(self.target)}" if self.target is not None else "heal all"


@dataclass(frozen=True, eq=False, slots=True)
class Sequence_(Action):
    """Actions that run in order. A named fault of the plan is also a sequence."""

    actions: tuple[Action, ...]
    name: str = ""
    location: SourceLocation | None = None

    def describe(self) -> str:
        return self.name or "; ".join(action.describe() for action in self.actions)


@dataclass(frozen=True, eq=False, slots=True)
class Together(Action):
    """Actions that run concurrently."""

    actions: tuple[Action, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        return "together { " + "; ".join(a.describe() for a in self.actions) + " }"


@dataclass(frozen=True, eq=False, slots=True)
class Weighted:
    share: Any
    actions: tuple[Action, ...]


@dataclass(frozen=True, eq=False, slots=True)
class Pick(Action):
    """A weighted random choice of actions, deterministic for a given seed."""

    count: Any
    choices: tuple[Weighted, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        inner = " or ".join(c.actions[0].describe() for c in self.choices if c.actions)
        return f"pick {describe(self.count)} of {inner}"


@dataclass(frozen=True, eq=False, slots=True)
class RepeatEvery(Action):
    """Actions that repeat until the enclosing block ends. A range is sampled for each period."""

    period: Any
    actions: tuple[Action, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        inner = "; ".join(action.describe() for action in self.actions)
        return f"repeat every {describe(self.period)}s {{ {inner} }}"


@dataclass(frozen=True, eq=False, slots=True)
class Repeat(Action):
    times: Any
    actions: tuple[Action, ...]
    location: SourceLocation | None = None
    together: bool = False

    def describe(self) -> str:
        inner = "; ".join(action.describe() for action in self.actions)
        pace = " together" if self.together else ""
        return f"repeat {describe(self.times)} times{pace} {{ {inner} }}"


@dataclass(frozen=True, eq=False, slots=True)
class RepeatUntil(Action):
    condition: Any
    within: Any
    actions: tuple[Action, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        return f"repeat until {describe(self.condition)}"


@dataclass(frozen=True, eq=False, slots=True)
class Within(Action):
    """Actions that run in order, and must end by a deadline."""

    seconds: Any
    actions: tuple[Action, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        inner = "; ".join(action.describe() for action in self.actions)
        return f"within {describe(self.seconds)}s {{ {inner} }}"


@dataclass(frozen=True, eq=False, slots=True)
class At(Action):
    """Actions that are scheduled on the running timeline, as by an `at` inside a `for`."""

    seconds: Any
    actions: tuple[Action, ...]
    location: SourceLocation | None = None

    def describe(self) -> str:
        return f"at {describe(self.seconds)}"


@dataclass(frozen=True, eq=False, slots=True)
class When(Action):
    condition: Any
    then: tuple[Action, ...]
    otherwise: tuple[Action, ...] = ()
    location: SourceLocation | None = None

    def describe(self) -> str:
        return f"when {describe(self.condition)}"


@dataclass(frozen=True, eq=False, slots=True)
class ForEach(Action):
    name: str
    values: Any
    body: Callable[[Any], Any]
    """Returns the action or actions for one value."""
    location: SourceLocation | None = None
    together: bool = False
    only_checks: bool = False
    """True if the loop passes when a filter has left no value, as `all` does."""

    def describe(self) -> str:
        pace = " together" if self.together else ""
        return f"for {self.name} in {describe(self.values)}{pace}"


@dataclass(frozen=True, eq=False, slots=True)
class Step(Action):
    """A scenario step (call, http, exec, wait, expect, ...) in the position of an action."""

    kind: str
    arguments: tuple[Any, ...] = ()
    options: Mapping[str, Any] = field(default_factory=dict)
    location: SourceLocation | None = None

    def describe(self) -> str:
        return f"call {self.describe_request()}" if self.kind == "call" else self.describe_request()

    def describe_request(self) -> str:
        """Describe the step without the word `call`, as in `shop.orders(7)`."""
        first, *rest = self.arguments
        if self.kind == "list":
            return describe(first)
        descriptions = [describe(a) if isinstance(a, Expr) else str(a) for a in rest]
        if self.kind == "call":
            return f"{first.name}.{descriptions[0]}({', '.join(descriptions[1:])})"
        shown = first if isinstance(first, str) else describe(first)
        return " ".join([self.kind.replace("_", " "), shown, *descriptions])


def fault(name: str, *actions: Action) -> Action:
    """Define a named fault that is composed of other actions."""
    return Sequence_(actions, name, caller_location())


def sequence(*actions: Action) -> Action:
    """Run actions in order."""
    return Sequence_(actions, "", caller_location())


def together(*actions: Action) -> Action:
    """Run actions concurrently."""
    return Together(actions, caller_location())


def weight(share: Any, *actions: Action) -> Weighted:
    """Give a choice of `pick` its weight."""
    return Weighted(share, actions)


def pick(n: Any, *choices: Weighted) -> Action:
    """Run `n` of the choices, selected randomly by weight."""
    return Pick(n, choices, caller_location())


def repeat_every(period: float | Expr | Between, *actions: Action) -> Action:
    """Repeat actions. `period` is the time in seconds between two starts."""
    return RepeatEvery(period, actions, caller_location())


def repeat(times: Any, *actions: Action, together: bool = False) -> Action:
    """Repeat actions a fixed number of times. With `together`, all rounds start at once."""
    return Repeat(times, actions, caller_location(), together)


def repeat_until(condition: Any, within: Any, *actions: Action) -> Action:
    """Repeat actions until a condition holds, which must happen within some seconds."""
    return RepeatUntil(condition, within, actions, caller_location())


def within(seconds: Any, *actions: Action) -> Action:
    """Run actions in order, which must have ended after some seconds."""
    return Within(seconds, actions, caller_location())


def do_at(seconds: Any, *actions: Action) -> Action:
    """Schedule actions at an offset from the start of the running timeline, as an action."""
    return At(seconds, actions, caller_location())


def when(
    condition: Any, then: Sequence[Action], otherwise: Sequence[Action] | None = None
) -> Action:
    """Run `then` if the condition holds at execution time, and `otherwise` if it does not."""
    return When(condition, tuple(then), tuple(otherwise or ()), caller_location())


def for_each(
    name: str,
    values: Any,
    body: Callable[[Any], Any],
    *,
    together: bool = False,
    only_checks: bool = False,
) -> Action:
    """Run the body for each value of a list: in order, or with `together` all at once."""
    return ForEach(name, values, body, caller_location(), together, only_checks)


def heal(t: Expr | None = None) -> Action:
    """Heal the faults of a target, or all faults."""
    return Heal(t, caller_location())


def do_call(
    client: Any, operation: str, *args: Any, on: Any = None, origin: Any = None, **clauses: Any
) -> Action:
    """Call an operation of a client, as an action. `clauses` are `timeout` and `headers`."""
    options = {"on": on, "origin": origin, **clauses}
    return Step("call", (client, operation, *args), options, caller_location())


def do_http(method: Any, url: Any, **options: Any) -> Action:
    """Send an HTTP request, as an action."""
    return Step("http", (method, url), options, caller_location())


def do_exec(text: Any, on: Any = None, **clauses: Any) -> Action:
    """Run a program, as an action."""
    return Step("exec", (text,), {"on": on, **clauses}, caller_location())


def do_python(reference: str, *args: Any) -> Action:
    """Call a user function, as an action."""
    return Step("python", (reference, *args), {}, caller_location())


def do_wait(seconds: Any) -> Action:
    """Wait, as an action."""
    return Step("wait", (seconds,), {}, caller_location())


def do_wait_until(condition: Any, within: Any) -> Action:
    """Wait until a condition holds, as an action."""
    return Step("wait_until", (condition,), {"within": within}, caller_location())


def do_mark(name: Any) -> Action:
    """Record a named mark at the current time, as an action."""
    return Step("mark", (name,), {}, caller_location())


def do_eventually(condition: Any, within: Any, *, xfail: str = "") -> Action:
    """Expect a condition to become true, as an action."""
    return Step("eventually", (condition,), {"within": within}, marked(caller_location(), xfail))


def do_stays(condition: Any, seconds: Any, *, xfail: str = "") -> Action:
    """Expect a condition to stay true, as an action."""
    return Step("stays", (condition,), {"seconds": seconds}, marked(caller_location(), xfail))


def do_expect(expectation: Any, window: Any = None, *, xfail: str = "") -> Action:
    """Check an expectation, as an action."""
    return Step("expect", (expectation,), {"window": window}, marked(caller_location(), xfail))


def do_always(condition: Any, *, xfail: str = "") -> Action:
    """Expect a condition to hold until the running timeline, or else the scenario, ends."""
    return Step("always", (condition,), {}, marked(caller_location(), xfail))


def do_never(condition: Any, *, xfail: str = "") -> Action:
    """Expect a condition not to hold until the running timeline, or else the scenario, ends."""
    return Step("never", (condition,), {}, marked(caller_location(), xfail))


def do_abort_when(condition: Any) -> Action:
    """End the scenario as soon as a condition holds, as an action."""
    return Step("abort_when", (condition,), {}, caller_location())


def _fault_text(fault: Fault) -> str:
    """Return a fault in plan syntax."""
    text = FAULTS[fault.kind].render(_slot_texts(fault))
    if fault.port is not None:
        text += f" on port {fault.port}"
    if (step := fault.trigger) is not None:
        subject = "it" if step.subject is None else describe(step.subject)
        text += f" {step.moment} {subject} {step.verb} {describe(step.label)}"
        text += "" if step.peer is None else f" to {describe(step.peer)}"
        text += (
            "" if describe(step.occurrence) == "1" else f" occurrence {describe(step.occurrence)}"
        )
    if fault.seconds is not None:
        text += f" for {duration(fault.seconds)}"
    if fault.every is not None:
        text += f" every {duration(fault.every)}"
    return text


def _slot_texts(fault: Fault) -> Callable[[str], str]:
    """Return a function that formats each slot of the fault's syntax, in source order."""
    targets = [describe(target) for target in fault.targets]
    if fault.kind == "partition" and len(targets) > 2:
        targets = [targets[0], " | ".join(targets[1:])]
    waiting = iter(targets)
    given = fault.params
    shown: dict[str, Callable[[Any], str]] = {
        "delay": duration,
        "period": duration,
        "by": percent if fault.kind == "drift" else duration,
        "share": percent,
        "rate": bandwidth,
        "size": size,
        "signal": str,
        "hook": str,
    }
    jitter = f" +/- {duration(given['jitter'])}" if given.get("jitter") else ""

    def value(slot: str) -> str:
        match slot:
            case "nodes":
                return next(waiting, "")
            case "links":
                return fault.links.describe() if fault.links else ""
            case "pattern" | "outcome" if slot not in given:
                return ""
            case "delay" | "by":
                return shown[slot](given[slot]) + jitter
        return shown.get(slot, describe)(given[slot])

    return value
