"""Conditions on the outcome of a call. Each evaluation makes the call again."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from planc_runtime.plan.actions import Action, Step
from planc_runtime.plan.expr import Expr, Reading, Var, describe, only_expressions, value_of
from planc_runtime.plan.scope import Missing, Scope, Unseen

Wanted = Literal["ok", "fails", "late", "has"]
UNSENT_HELP = "remove that cause, or check the call's `error` if it is what you expect"


@dataclass(frozen=True, slots=True)
class Ending:
    """The outcome of a call, with the details that conditions and evidence need."""

    ok: bool
    told: str
    """A description for evidence, such as `ended ok` or `answered 503`."""
    late: bool = False
    """True if no response arrived in time."""
    names: Mapping[str, Any] = field(default_factory=dict)
    """The response fields that a condition can use."""
    help: str = ""
    """A suggested fix, shown if the call was expected to succeed."""
    mistaken: bool = False
    """True if the request itself was invalid, so the failure is not a rejection by the system."""
    assume_absent: Callable[[], None] | None = None
    """Set if a read got 404, so its `value` is none. Called when a condition relies on that."""
    unsent: str = ""
    """The reason why the call never reached the system, if the test caused that."""


@dataclass(frozen=True, eq=False, slots=True)
class Ends(Reading):
    """A condition that holds if a call has the expected outcome."""

    step: Step
    wanted: Wanted
    has: Any = None
    """With "has", the condition on the response. It applies to any outcome."""

    @property
    def question(self) -> tuple[str, tuple[Any, ...]]:
        return "ending", (self.step,)

    def value(self, scope: Scope) -> bool:
        ending = self._ending(scope)
        holds = self._holds(ending, scope)
        if ending.unsent and (holds or self.wanted == "late") and not self._asks_why():
            raise Unseen(f"the call was never sent: {ending.unsent}; {UNSENT_HELP}")
        return holds

    def _asks_why(self) -> bool:
        """Return whether the condition inspects the cause of a failure, and so expects one."""
        return any(_uses(self.has, name) for name in ("error", "errors"))

    def _holds(self, ending: Ending, scope: Scope) -> bool:
        match self.wanted:
            case "ok":
                return ending.ok
            case "fails":
                return not ending.ok and not ending.mistaken
            case "late":
                return ending.late
        if ending.assume_absent is not None and _uses(self.has, "value"):
            ending.assume_absent()
        return bool(value_of(self.has, self._inside(scope, ending)))

    def describe(self) -> str:
        ends = {"ok": "", "fails": " fails", "late": " times out", "has": " has "}[self.wanted]
        return f"{self.step.describe()}{ends}{describe(self.has) if self.wanted == 'has' else ''}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.has)

    def witness(self, scope: Scope) -> Iterator[str]:
        try:
            ending = self._ending(scope)
        except Missing as missing:
            yield f"{self.step.describe()}: {missing.message}"
            return
        yield f"{self.step.describe()} {ending.told}"
        if ending.help and (self.wanted == "ok" or ending.mistaken):
            yield ending.help
        if isinstance(self.has, Expr):
            yield from self.has.witness(self._inside(scope, ending))

    def _ending(self, scope: Scope) -> Ending:
        found = Reading.value(self, scope)
        assert isinstance(found, Ending)
        return found

    def _inside(self, scope: Scope, ending: Ending) -> Scope:
        absent = {} if ending.assume_absent is None else {"value": None}
        return replace(scope, names={**scope.names, **absent, **ending.names})


def _uses(condition: Any, name: str) -> bool:
    if isinstance(condition, Var):
        return condition.name == name
    return isinstance(condition, Expr) and any(_uses(part, name) for part in condition.parts())


def succeeds(call: Action) -> Expr:
    """Build the condition that a call ends ok."""
    return _ends(call, "ok")


def fails(call: Action) -> Expr:
    """Build the condition that a call does not end ok."""
    return _ends(call, "fails")


def times_out(call: Action) -> Expr:
    """Build the condition that a call times out."""
    return _ends(call, "late")


def answers(call: Action, has: Any) -> Expr:
    """Build a condition on the response to a call."""
    return _ends(call, "has", has)


def _ends(call: Action, wanted: Wanted, has: Any = None) -> Expr:
    assert isinstance(call, Step)
    return Ends(call, wanted, has)
