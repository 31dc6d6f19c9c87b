"""Conditions about the end of a call: it is made each time that they are looked at."""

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
    """How a call has ended."""

    ok: bool
    told: str
    """In words: `ended ok`, `answered 503`."""
    late: bool = False
    """Whether nobody answered in time."""
    names: Mapping[str, Any] = field(default_factory=dict)
    """What may be asked of the answer."""
    help: str = ""
    """What to do about it, where it was to succeed."""
    mistaken: bool = False
    """Whether what was asked makes no sense, so that the system has refused nothing."""
    assume_absent: Callable[[], None] | None = None
    """Set where a read got 404: its `value` is none. Called when a condition relies on that."""
    unsent: str = ""
    """Why the call never reached the system, where the cause is on the side of the test."""


@dataclass(frozen=True, eq=False, slots=True)
class Ends(Reading):
    """Whether a call ends as it is wanted."""

    step: Step
    wanted: Wanted
    has: Any = None
    """With "has": what must hold of the answer, however the call ended."""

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
    """Ask whether a call ends ok."""
    return _ends(call, "ok")


def fails(call: Action) -> Expr:
    """Ask whether a call ends in any other way."""
    return _ends(call, "fails")


def times_out(call: Action) -> Expr:
    """Ask whether a call gets no answer in time."""
    return _ends(call, "late")


def answers(call: Action, has: Any) -> Expr:
    """Ask whether something holds of the answer to a call."""
    return _ends(call, "has", has)


def _ends(call: Action, wanted: Wanted, has: Any = None) -> Expr:
    assert isinstance(call, Step)
    return Ends(call, wanted, has)
