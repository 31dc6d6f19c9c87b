"""The names whose values are not known when a module builds its actions.

A module builds all statements of a block before the first one runs. The name of a `let` in a block
is therefore a `Variable`, which gets its value later.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.plan.expressions.expr import (
    ErrorExpr,
    Expr,
    NamedValue,
    describe,
    value_of,
)
from planc_runtime.plan.expressions.written_cells import WrittenValue
from planc_runtime.plan.location import SourceLocation, caller_location
from planc_runtime.plan.statements.actions import Action, Sequence_, Step
from planc_runtime.plan.statements.status_reads import parts_of
from planc_runtime.plan.values.evaluation_errors import Missing
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_range_checks import GrowthCheck
lazy from planc_runtime.plan.expressions.loop_items import require_step_parts

CHOICES: ContextVar[dict[Expr, Any] | None] = ContextVar("planc_choices", default=None)
"""The value of each `Choice` in the running scenario. It is None outside a scenario."""
_IS_IN_STATEMENT = ContextVar("planc_is_in_statement", default=False)


@dataclass(frozen=True, eq=False, slots=True)
class Variable(NamedValue):
    """A name that `let` and `set` give values to. It is the only expression that can change."""

    growth: GrowthCheck = field(default_factory=GrowthCheck, init=False, repr=False)

    @property
    def has_value(self) -> bool:
        if isinstance(self.known, Variable):
            return self.known.has_value
        return not isinstance(self.known, ErrorExpr)

    def store(self, result: Expr) -> None:
        if self.name and "," in self.name:
            require_step_parts(self.name, result)
        # The result of a call stays whole, because it has fields beside its value.
        plain = result if type(result) is NamedValue else NamedValue(result)
        if self.has_value:
            value = plain.known
            self.growth.check(value.known if isinstance(value, WrittenValue) else value)
        for name in ("known", "location", "quotes", "source"):
            object.__setattr__(self, name, getattr(plain, name))


class Argument(NamedValue):
    """An argument of `steps` or of a fault that is to be evaluated when the block starts."""

    __slots__ = ()


class Choice(NamedValue):
    """A name of a file for chosen nodes or for a unique value."""

    __slots__ = ()

    def value(self, scope: Scope) -> Any:
        chosen = CHOICES.get()
        if chosen is None or not _IS_IN_STATEMENT.get():
            return super().value(scope)
        # An empty set of nodes is no choice yet: a fault waits for its target, and asks again.
        if not chosen.get(self):
            chosen[self] = super().value(scope)
        return chosen[self]

    held = value


class Once(NamedValue):
    """The use of a name in a statement, for which each `Choice` keeps its first value."""

    __slots__ = ()

    def value(self, scope: Scope) -> Any:
        token = _IS_IN_STATEMENT.set(True)
        try:
            return super().value(scope)
        finally:
            _IS_IN_STATEMENT.reset(token)

    held = value


@dataclass(frozen=True, eq=False, slots=True)
class Assignment(Action):
    """`let` or `set`. Its source is an expression, or a `Step` for the result of a call."""

    target: Variable
    source: Any
    is_update: bool
    location: SourceLocation | None = None

    def describe(self) -> str:
        source = self.source.describe() if isinstance(self.source, Step) else describe(self.source)
        return f"{'set' if self.is_update else 'let'} {self.target.name} = {source}"


@dataclass(frozen=True, eq=False, slots=True)
class ScopedBlock(Sequence_):
    """A block that is built again for each execution, so that each has its own names.

    `actions` only shows what the block will do, for descriptions and preparations.
    """

    build: Callable[..., Action] = field(kw_only=True)
    arguments: tuple[Any, ...] = field(default=(), kw_only=True)


def variable(name: str) -> Variable:
    """Declare a variable, which has no value before its `do_let` has run."""
    return Variable(ErrorExpr(name, Missing(f"the `let` of {name} has not run")), name)


def do_let(target: Variable, source: Any) -> Action:
    """Give a variable its first value, which can be the result of a step such as `do_call`."""
    return Assignment(target, source, False, caller_location())


def do_set(target: Variable, source: Any) -> Action:
    """Give a variable another value."""
    return Assignment(target, source, True, caller_location())


def keeps_values(condition: Any) -> Callable[[], bool]:
    """Return a test of whether no `set` has since changed a variable of a condition."""
    values = [(each, each.known) for each in _variables_in(condition)]
    return lambda: all(each.known is value for each, value in values)


def _variables_in(thing: Any) -> Iterator[Variable]:
    if isinstance(thing, Variable):
        yield thing
    else:
        for part in parts_of(thing):
            yield from _variables_in(part)


def block(names: Sequence[str], body: Callable[..., Action]) -> Action:
    """Run the body with a new variable for each name."""

    def build() -> Action:
        return body(*map(variable, names))

    return ScopedBlock((build(),), location=caller_location(), build=build)


def argument(name: str, value: Any) -> Expr:
    """Mark an argument of `invoke` or `Scenario.steps` that is evaluated once."""
    return Argument(value, name)


def invoke(steps: Callable[..., Action], *arguments: Any) -> Action:
    """Run a named block with the values that its arguments have when it starts."""
    outline = steps(*map(as_written, arguments))
    return ScopedBlock((outline,), location=caller_location(), build=steps, arguments=arguments)


def as_written(given: Any) -> Any:
    """Return an argument as an expression that is evaluated at each use."""
    return given.known if isinstance(given, Argument) else given


def choice(name: str, value: Any) -> Expr:
    """Name a value of the plan that the statements of a scenario take only once."""
    return Choice(value, name)


def once(named: Expr) -> Expr:
    """Use a name that depends on a `choice` in a statement."""
    return Once(named, named.describe())


_CASE: list[Any] = []
"""The parameters of the running test, for the declarations of its scenario.

A mock starts before the scenario's function, and a client is used in other tasks, threads and
forks, so the values cannot be passed as arguments. A process runs one test at a time.
"""


@dataclass(frozen=True, eq=False, slots=True)
class CaseValue(Expr):
    position: int

    def value(self, scope: Scope) -> Any:
        if self.position >= len(_CASE):
            raise Missing(f"this test has no {self.describe()}")
        return value_of(_CASE[self.position], scope)

    def describe(self) -> str:
        return f"parameter {self.position + 1}"


def case_value(position: int) -> Expr:
    """Read a parameter of the running test. The first one has the position 0."""
    return CaseValue(position)


def begin_case(values: Iterable[Any]) -> None:
    _CASE[:] = values
