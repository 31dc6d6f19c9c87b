"""Expression trees of a plan and their evaluation.

Python operators on an expression build a larger tree. A tree is evaluated on demand and may be
evaluated many times: `eventually` evaluates it for every observation. It can print itself in plan
syntax and report the values of its operands as evidence.

Values that must be awaited (a metric, memory usage, a user function) are fetched first, so the
evaluation itself is synchronous.
"""

import math
import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from enum import IntEnum, auto
from functools import partial
from typing import Any, ClassVar, NoReturn

from planc_runtime.errors import PlancError
from planc_runtime.interfaces.exchange import Quote
from planc_runtime.plan.expressions.type_errors import (
    BODIES,
    Origin,
    Source,
    comparison_error,
    in_common,
    list_of,
    origin_of_part,
    origins_of_items,
    source_of,
    type_error,
)
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import assigned_name
from planc_runtime.plan.values.ambiguous_names import IS_KEY
from planc_runtime.plan.values.cell_texts import CELL_TEXTS, texts_at
from planc_runtime.plan.values.comparisons import (
    LENIENT,
    STRICT,
    InvalidComparison,
    TypeMismatch,
)
from planc_runtime.plan.values.evaluation_errors import (
    Incomparable,
    Missing,
    NodeDown,
    NotObserved,
)
from planc_runtime.plan.values.nodeset import Each, NodeSet, TestedName, field_of
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import Holding, NoValue, Response, holding, opened
from planc_runtime.plan.values.scope import Scope, response_name
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.plan.values.value_range_checks import check_limit
from planc_runtime.plan.values.value_sets import ValueSet
from planc_vocabulary import decimals
from planc_vocabulary.limits import CONSTANT_SIZE, DIGITS, VALUE_SIZE
from planc_vocabulary.scenario_facts import LATENCY_FIELD, VALUE_FIELD
lazy from planc_runtime.plan.values import set_algebra
lazy from planc_runtime.plan.values.instants import Instant, with_instants

_QUANTITY = re.compile(r"-?[\d.]+[A-Za-z]*(?:%|/[a-z]+)?")


class Binding(IntEnum):
    """How tightly an operator of the plan's language binds its operands."""

    CONDITIONAL = auto()
    OR = auto()
    AND = auto()
    NOT = auto()
    COMPARISON = auto()
    RANGE = auto()
    UNION = auto()
    EXCLUSION = auto()
    INTERSECTION = auto()
    SUM = auto()
    PRODUCT = auto()
    SIGN = auto()
    POWER = auto()
    ATOM = auto()


class Expr:
    """Base class of everything in a plan that has a value while a scenario runs."""

    __slots__ = ()
    __hash__ = object.__hash__

    def binding(self) -> Binding:
        return Binding.ATOM

    def value(self, scope: Scope) -> Any:
        """Return the value. Raises Missing if an operand has no value."""
        raise NotImplementedError

    def held(self, scope: Scope) -> Any:
        """Like `value`, but the result of a call stays whole, for a name or a list to keep."""
        return self.value(scope)

    def describe(self) -> str:
        """Return the expression in plan syntax."""
        raise NotImplementedError

    def parts(self) -> Iterable[Expr]:
        """Return the direct subexpressions."""
        return ()

    async def prefetch(self, scope: Scope) -> None:
        """Fetch every asynchronous subexpression, innermost first, into `scope.readings`."""
        for part in self.parts():
            await part.prefetch(scope)

    def cell_texts(self, scope: Scope) -> Any:
        """Return the texts of the Boolean cells in the value, as the module `cell_texts` has them.

        Without such a cell nothing is evaluated, because that could draw a unique value.
        """
        return None

    def witness(self, scope: Scope) -> Iterator[str]:
        """Yield the relevant operand values as evidence: 'count(leaders(store)) was 2'."""
        try:
            yield f"{self.describe()} was {show(self.value(scope))}"
        except Missing as missing:
            yield f"{self.describe()} was not there: {missing.message}"

    def for_presence_test(self) -> Expr:
        """Return the expression as the operand of `or none`, `== none` or `!= none`."""
        return self

    def __getitem__(self, key: Any) -> Expr:
        return Field(self, key)

    def __eq__(self, other: object) -> Expr:  # type: ignore[override]
        return Binary("==", self.for_presence_test() if other is None else self, other)

    def __ne__(self, other: object) -> Expr:  # type: ignore[override]
        return Binary("!=", self.for_presence_test() if other is None else self, other)

    def __lt__(self, other: Any) -> Expr:
        return Binary("<", self, other)

    def __le__(self, other: Any) -> Expr:
        return Binary("<=", self, other)

    def __gt__(self, other: Any) -> Expr:
        return Binary(">", self, other)

    def __ge__(self, other: Any) -> Expr:
        return Binary(">=", self, other)

    def __add__(self, other: Any) -> Expr:
        return Binary("+", self, other)

    def __sub__(self, other: Any) -> Expr:
        return Binary("-", self, other)

    def __mul__(self, other: Any) -> Expr:
        return Binary("*", self, other)

    def __truediv__(self, other: Any) -> Expr:
        return Binary("/", self, other)

    def __floordiv__(self, other: Any) -> Expr:
        return Binary("//", self, other)

    def __mod__(self, other: Any) -> Expr:
        return Binary("%", self, other)

    def __radd__(self, other: Any) -> Expr:
        return Binary("+", other, self)

    def __rsub__(self, other: Any) -> Expr:
        return Binary("-", other, self)

    def __rmul__(self, other: Any) -> Expr:
        return Binary("*", other, self)

    def __rtruediv__(self, other: Any) -> Expr:
        return Binary("/", other, self)

    def __rfloordiv__(self, other: Any) -> Expr:
        return Binary("//", other, self)

    def __rmod__(self, other: Any) -> Expr:
        return Binary("%", other, self)

    def __neg__(self) -> Expr:
        return Binary("-", 0, self)

    def __iter__(self) -> NoReturn:
        raise TypeError(f"`{self.describe()}` is known only when the scenario runs: use s.each")

    def __bool__(self) -> NoReturn:
        raise TypeError(f"`{self.describe()}` is known only when the scenario runs: use s.when")


def value_of(thing: Any, scope: Scope) -> Any:
    """Evaluate an expression. Any other object is returned unchanged."""
    if not isinstance(thing, Expr):
        return thing
    if scope.invariants is None or id(thing) not in scope.invariants:
        return thing.value(scope)
    found = held_of(thing, scope)
    return found.value(scope) if isinstance(found, CallResult) else found


def held_of(thing: Any, scope: Scope) -> Any:
    """Like `value_of`, but with `Expr.held`."""
    if not isinstance(thing, Expr):
        return thing
    if scope.invariants is None or (kept := scope.invariants.get(id(thing))) is None:
        return thing.held(scope)
    if not kept:
        kept.append(thing.held(scope))
    return kept[0]


def require_complete(value: Any, expression: Any, scope: Scope) -> None:
    """Raise NodeDown if a list lacks the value of a node that is down."""
    if isinstance(value, Each) and value.left_out and not scope.omits_down_nodes:
        raise NodeDown(
            f"{describe_left_out(expression, value)}; write `running(...)` for the other nodes",
            nodes=value.left_out,
        )


def describe_left_out(expression: Any, values: Each) -> str:
    verb = "is" if len(values.left_out) == 1 else "are"
    return f"{describe(expression)} lacks {', '.join(values.left_out)}, which {verb} down"


def cell_texts_of(thing: Any, scope: Scope) -> Any:
    """Return `Expr.cell_texts` of an expression, or of a literal with expressions inside it."""
    if isinstance(thing, Expr):
        try:
            return thing.cell_texts(scope)
        except Missing:
            return None
    if isinstance(thing, Mapping):
        fields = {key: cell_texts_of(each, scope) for key, each in thing.items()}
        return fields if any(fields.values()) else None
    if isinstance(thing, list | tuple):
        items = [cell_texts_of(each, scope) for each in thing]
        return items if any(items) else None
    return None


def describe(thing: Any) -> str:
    return thing.describe() if isinstance(thing, Expr) else show(thing)


def operand(thing: Any, least: Binding) -> str:
    """Describe an operand, in parentheses if it binds less tightly than its place requires."""
    text = describe(thing)
    binding = thing.binding() if isinstance(thing, Expr) else _binding_of_literal(text)
    return f"({text})" if binding < least and not IS_KEY.get() else text


def _binding_of_literal(text: str) -> Binding:
    return Binding.SIGN if text.startswith("-") else Binding.ATOM


def describe_arguments(arguments: Sequence[Any], keywords: Sequence[str | None] = ()) -> str:
    """A keyword is "" for an argument without a name, and None for one that the plan omits."""
    if not keywords or IS_KEY.get():
        return ", ".join(map(describe, arguments))
    given = (pair for pair in zip(keywords, arguments, strict=True) if pair[0] is not None)
    return ", ".join(f"{name} = {describe(e)}" if name else describe(e) for name, e in given)


def describe_call(
    name: str, arguments: Sequence[Any], keywords: Sequence[str | None] = (), *, is_field: bool
) -> str:
    """Describe a function, which the plan may have written as a field of its only argument."""
    if is_field and not IS_KEY.get():
        return f"{operand(arguments[0], Binding.ATOM)}.{name}"
    return f"{name}({describe_arguments(arguments, keywords)})"


async def evaluate(thing: Any, scope: Scope) -> Any:
    """Fetch the asynchronous parts of an expression, then evaluate it."""
    if not isinstance(thing, Expr):
        return thing
    await prefetch(thing, scope)
    return thing.value(scope)


async def prefetch(thing: Any, scope: Scope) -> None:
    """Fetch the asynchronous parts of an expression. Any other object has none."""
    if isinstance(thing, Expr):
        await thing.prefetch(scope)


def subexpressions(thing: Any) -> Iterator[Expr]:
    """Yield an expression and all its parts, from the outside in and from left to right."""
    pending = [thing] if isinstance(thing, Expr) else []
    while pending:
        yield (expression := pending.pop())
        if parts := expression.parts():
            pending += reversed([*parts])


def without_name(thing: Any) -> Any:
    """Return the value of a constant that has a name or a spelling, or else the thing itself."""
    return without_name(thing.known) if type(thing) is NamedValue else thing


def only_expressions(*things: Any) -> tuple[Expr, ...]:
    return tuple([thing for thing in things if isinstance(thing, Expr)])


@dataclass(frozen=True, slots=True)
class Refuted:
    """A fetched value that is false, with the evidence."""

    reason: str


@dataclass(frozen=True, slots=True)
class Qualified:
    """A fetched value that is true, with what an invariant must add to its verdict."""

    doubt: str = ""
    """Why it supports no pass on this host."""


class AsyncExpr(Expr):
    """An expression whose value is fetched from the running system: `metric(n1, "heap")`."""

    __slots__ = ()
    runs_user_code: ClassVar[bool] = False

    @property
    def query(self) -> tuple[str, tuple[Any, ...]]:
        """The kind of value to read from the view, and the unevaluated arguments."""
        raise NotImplementedError

    async def prefetch(self, scope: Scope) -> None:
        await super().prefetch(scope)
        scope.readings[id(self)] = await self.read(scope)

    async def read(self, scope: Scope) -> Any:
        what, arguments = self.query
        try:
            values = tuple(value_of(argument, scope) for argument in arguments)
            return await scope.system().read(what, values)
        except Missing as missing:
            return missing

    def value(self, scope: Scope) -> Any:
        if id(self) not in scope.readings:
            advice = "give it a name with `let` in the scenario first, and run `planc compile`"
            raise Missing(f"{self.describe()} was not read: {advice}")
        if isinstance(found := scope.readings[id(self)], Missing):
            raise found
        return isinstance(found, Qualified) if isinstance(found, Refuted | Qualified) else found

    def witness(self, scope: Scope) -> Iterator[str]:
        if isinstance(found := scope.readings.get(id(self)), Refuted):
            yield found.reason
        else:
            yield from super().witness(scope)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.query[1])


@dataclass(frozen=True, eq=False, slots=True)
class Probe(AsyncExpr):
    """A measurement of nodes: metric, memory or open_files."""

    what: str
    arguments: tuple[Any, ...] = ()
    is_field: bool = field(default=False, kw_only=True)

    @property
    def query(self) -> tuple[str, tuple[Any, ...]]:
        return self.what, self.arguments

    def describe(self) -> str:
        return describe_call(self.what, self.arguments, is_field=self.is_field)


@dataclass(frozen=True, eq=False, slots=True)
class NamedValue(Expr):
    """A named value: a `let`, a column of a case, or the result of a call."""

    known: Any
    name: str | None = None
    location: SourceLocation | None = None
    quotes: tuple[Quote, ...] = field(default=(), kw_only=True, repr=False)
    """The requests from whose responses the value comes."""
    source: Origin = field(default=Source.PLAN, kw_only=True, repr=False)
    spelling: str = field(default="", kw_only=True, repr=False)
    """The text of a constant that has no name: `200ms`, or `2 * limit`."""

    def binding(self) -> Binding:
        if not self.spelling:
            return Binding.ATOM
        if _QUANTITY.fullmatch(self.spelling):
            return _binding_of_literal(self.spelling)
        return Binding.COMPARISON if isinstance(self.known, bool) else Binding.SUM

    def witness(self, scope: Scope) -> Iterator[str]:
        if not self.spelling:
            yield from Expr.witness(self, scope)

    def value(self, scope: Scope) -> Any:
        return value_of(self.known, scope)

    def held(self, scope: Scope) -> Any:
        return self.known.held(scope) if isinstance(self.known, NamedValue) else self.value(scope)

    def cell_texts(self, scope: Scope) -> Any:
        return self.known.cell_texts(scope) if isinstance(self.known, Expr) else None

    def describe(self) -> str:
        if self.spelling and not IS_KEY.get():
            return self.spelling
        found = self.name or (self.location and assigned_name(self.location))
        return found or ("the reply" if self.location else describe(self.known))

    def parts(self) -> Iterable[Expr]:
        return (self.known,) if isinstance(self.known, Expr) else ()


@dataclass(frozen=True, eq=False, slots=True)
class CallResult(NamedValue, Response):
    """The result of a call: its return value and its metadata."""

    metadata: Mapping[str, Any] = field(default_factory=dict)
    """`outcome`, `error` and the other fields of the response."""
    call: str = field(default="the call", kw_only=True)
    """The call as the plan wrote it. Its failure shows only where a later line needs the value."""

    @property
    def _has_value(self) -> bool:
        """A 202 is not ok, but it may return a receipt such as a job's id."""
        return self.known is not None or self.metadata["outcome"] == "ok"

    def value(self, scope: Scope) -> Any:
        if not self._has_value:
            raise failed_call(self.call, self.metadata)
        return value_of(self.known, scope)

    def held(self, scope: Scope) -> Any:
        return self

    def as_item(self) -> Any:
        try:
            return self.value(Scope())
        except Missing as missing:
            return NoValue(missing)

    def part(self, key: Any, scope: Scope) -> Any:
        """Return a field of the value, or else of the metadata. `latency` is always planc's."""
        value = value_of(self.known, scope) if self._has_value else None
        if not isinstance(key, str) or key not in self.metadata:
            return field_of(value if self._has_value else self.value(scope), key)
        own = field_of(self.metadata, key)
        try:
            returned = own if value is None or value == [] else field_of(value, key)
        except Missing:
            return own
        if returned != own and (key == "latency" or type(returned) is type(own)):
            name = self.describe()
            meant = "the time that planc measured" if key == "latency" else "the value's field"
            scope.warn(
                f"both the response and its value have `{key}`, and `{name}.{key}` is {meant}; "
                f"write `{name}.value.{key}` for the value's, or use `has {key}` for the response's"
            )
        return own if key == "latency" else returned


@dataclass(frozen=True, eq=False, slots=True)
class Var(Expr):
    """A name of the enclosing scope: `node`, `port`, `status`, a parameter of an operation."""

    name: str

    def value(self, scope: Scope) -> Any:
        if self.name not in scope.names:
            if response := self.response(scope):
                raise failed_call(f"the call of `let {self.name}`", response)
            raise Missing(f"there is no {self.name} here")
        return value_of(scope.names[self.name], scope)

    def held(self, scope: Scope) -> Any:
        named = scope.names.get(self.name)
        return named.held(scope) if isinstance(named, Expr) else self.value(scope)

    def cell_texts(self, scope: Scope) -> Any:
        if isinstance(named := scope.names.get(self.name), Expr):
            return named.cell_texts(scope)
        return texts_at(scope.names.get(CELL_TEXTS), self.name)

    def response(self, scope: Scope) -> Mapping[str, Any]:
        """Return the fields of the response, if this names the result of a call in a flow."""
        found: Mapping[str, Any] = scope.names.get(response_name(self.name), {})
        return found

    def describe(self) -> str:
        return self.name


@dataclass(frozen=True, eq=False, slots=True)
class Field(Expr):
    """`x.field` or `x[index]`. On a node set, the result is the field of each node."""

    owner: Expr
    key: Any
    """Match it with `key=str("name")`, because comparing a computed key builds an expression."""
    is_index: bool = field(default=False, kw_only=True)
    """Whether a name is written in brackets."""

    def value(self, scope: Scope) -> Any:
        return value_of(self.held(scope), scope)

    def held(self, scope: Scope) -> Any:
        owner, key = self.owner, value_of(self.key, scope)
        if isinstance(owner, Var) and (response := owner.response(scope)):
            return _of_result(
                owner, key, partial(_part_in_flow, owner, key, response, scope), scope
            )
        found = held_of(owner, scope)
        if not isinstance(key, str):
            # The positions of the other values would not be those of their nodes.
            require_complete(found, owner, scope)
        try:
            return field_with_responses(found, key, scope)
        except Missing as missing:
            if isinstance(missing, NotObserved) or not _is_node_status(owner, scope):
                raise
            raise NotObserved(f"{owner.describe()}: {missing.message}") from None

    def cell_texts(self, scope: Scope) -> Any:
        texts = self.owner.cell_texts(scope)
        return texts and texts_at(texts, value_of(self.key, scope))

    def for_presence_test(self) -> Expr:
        return replace(self, key=TestedName(self.key)) if type(self.key) is str else self

    def describe(self) -> str:
        is_name = isinstance(self.key, str) and self.key.isidentifier()
        if is_name and (not self.is_index or IS_KEY.get()):
            return f"{operand(self.owner, Binding.ATOM)}.{self.key}"
        return f"{operand(self.owner, Binding.ATOM)}[{describe(self.key)}]"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.owner, self.key)


def field_with_responses(owner: Any, key: Any, scope: Scope) -> Any:
    """Like `field_of`, for an owner that may be a response or hold some."""
    if isinstance(owner, CallResult):
        return _of_result(owner, key, partial(owner.part, key, scope), scope)
    if isinstance(owner, Holding) and isinstance(owner, list) and isinstance(key, str):
        fields = [field_with_responses(each, key, scope) for each in owner.held]
        return holding(Each(fields) if isinstance(owner, Each) else fields)
    found = field_of(opened(owner), key)
    return found if isinstance(found, CallResult) else value_of(found, scope)


def failed_call(call: str, response: Mapping[str, Any]) -> Missing:
    return Missing(
        f"{call} has no value, because it ended {response['outcome']}: {response['error']}"
    )


def _of_result(result: Expr, key: Any, read: Callable[[], Any], scope: Scope) -> Any:
    """Read a field of a call's result. Without a field `value`, that is the result itself."""
    try:
        return value_of(read(), scope)
    except Missing:
        if key != VALUE_FIELD:
            raise
        returned = result.value(scope)
        if isinstance(key, TestedName) and isinstance(returned, Mapping):
            raise
        return returned


def _part_in_flow(result: Var, key: Any, response: Mapping[str, Any], scope: Scope) -> Any:
    """Return a field of the value, or else of the response, as `CallResult.part` does."""
    if not isinstance(key, str) or key not in response:
        return field_of(result.value(scope), key)
    with suppress(Missing):
        if key != LATENCY_FIELD and (value := result.value(scope)) != []:
            return field_of(value, key)
    return response[key]


def _is_node_status(expr: Expr, scope: Scope) -> bool:
    """Return whether an expression is a node's status or a part of it."""
    while isinstance(expr, Field):
        if isinstance(expr.key, str) and expr.key == "status":
            return isinstance(expr.owner.value(scope), NodeSet)
        expr = expr.owner
    return False


@dataclass(frozen=True, eq=False, slots=True)
class ErrorExpr(Expr):
    """A placeholder for an unavailable value. Evaluating it raises `reason`."""

    what: str
    reason: PlancError

    def value(self, scope: Scope) -> Any:
        raise self.reason

    def describe(self) -> str:
        return self.what


def _numbers_of(numbers: Range) -> list[int]:
    if (whole := numbers.whole_numbers()) is None:
        raise TypeError("only a range of whole numbers is a list")
    check_limit(CONSTANT_SIZE, max(0, whole.stop - whole.start))
    return list(whole)


def _add(left: Any, right: Any) -> Any:
    if type(left) is ValueSet or type(right) is ValueSet:
        raise TypeError("sets combine with `|`")
    if isinstance(left, Range) and isinstance(right, list | tuple):
        left = _numbers_of(left)
    elif isinstance(right, Range) and isinstance(left, list | tuple):
        right = _numbers_of(right)
    # A plan's Python may return a list as a tuple.
    if isinstance(left, list | tuple) and isinstance(right, list | tuple):
        if isinstance(left, Holding) or isinstance(right, Holding):
            return holding([*opened(left), *opened(right)])
        return [*left, *right]
    return decimals.add(left, right)


def _subtract(left: Any, right: Any) -> Any:
    if isinstance(left, ValueSet) and isinstance(right, ValueSet):
        return set_algebra.combined("difference", left, right)
    return decimals.subtract(left, right)


def _multiply(left: Any, right: Any) -> Any:
    # Repeating a text or a list could use up the memory before `set` can measure the result.
    for repeated, count in ((left, right), (right, left)):
        if isinstance(repeated, str | bytes | list | tuple) and isinstance(count, int):
            limit = VALUE_SIZE if isinstance(repeated, str | bytes) else CONSTANT_SIZE
            check_limit(limit, len(repeated) * max(count, 0))
    return decimals.multiply(left, right)


def _remainder(left: Any, right: Any) -> Any:
    if isinstance(left, str | bytes):
        raise TypeError("a string inserts a value with braces")
    return decimals.remainder(left, right)


def _power(base: Any, exponent: Any) -> Any:
    if isinstance(base, int) and isinstance(exponent, int) and base:
        check_limit(DIGITS, math.ceil(max(exponent, 0) * math.log10(abs(base))))
    if isinstance(result := decimals.power(base, exponent), complex):
        raise TypeError("it is no real number")
    return result


def _of_sets(symbol: str, left: Any, right: Any) -> Any:
    return set_algebra.operated(symbol, left, right)


_SET_BINDINGS = {"|": Binding.UNION, "^": Binding.EXCLUSION, "&": Binding.INTERSECTION}
BINARY: Mapping[str, Callable[[Any, Any], Any]] = {
    **LENIENT,
    "+": _add,
    "-": _subtract,
    "*": _multiply,
    "/": decimals.divide,
    "//": decimals.floor_divide,
    "%": _remainder,
    "**": _power,
    **{symbol: partial(_of_sets, symbol) for symbol in _SET_BINDINGS},
}
_STRICT_BINARY = {**BINARY, **STRICT}
_SEARCHES = frozenset({"in", "contains", "matches"})
_BINDINGS = {
    **dict.fromkeys(("+", "-"), Binding.SUM),
    **dict.fromkeys(("*", "/", "//", "%"), Binding.PRODUCT),
    "**": Binding.POWER,
    **_SET_BINDINGS,
}
MIRRORED = {"==": "==", "!=": "!=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}
"""The comparison that means the same with its sides exchanged."""


def _of_only_node(symbol: str, left: Any, right: Any) -> tuple[Any, Any]:
    """Beside a single value, the list for a set of one node stands for that node's value."""

    def lone(side: Any, other: Any, *, is_searched: bool) -> Any:
        is_of_one = isinstance(side, Each) and len(side) == 1 and not side.left_out
        needs_list = is_searched or other is None or isinstance(other, list | tuple)
        return side[0] if is_of_one and not needs_list else side

    return (
        lone(left, right, is_searched=symbol == "contains"),
        lone(right, left, is_searched=symbol == "in"),
    )


def is_type_error(error: Exception, operands: Iterable[Any], scope: Scope) -> bool:
    """Return whether an operation has failed for its types. A `none` may yet become a value."""
    items = [*(each if isinstance(each, list) else (each,)) for each in operands]
    has_gap = any(each is None or isinstance(each, NoValue) for each in items)
    return isinstance(error, TypeError) and scope.strict_types and not has_gap


class GrowingText:
    """The base of an expression whose text can be searched without reading all of it."""

    __slots__ = ()

    def search(self, search: Binary, part: Any, scope: Scope) -> Any:
        """Return the value of a search for `part` in this expression."""
        raise NotImplementedError


@dataclass(frozen=True, eq=False, slots=True)
class Binary(Expr):
    """A binary operator applied to two operands."""

    symbol: str
    left: Any
    right: Any
    is_mirrored: bool = field(default=False, kw_only=True)
    """Whether the plan has the literal on the left. Here it is always on the right."""

    def value(self, scope: Scope) -> Any:
        if self.symbol in _SEARCHES:
            whole, part = (
                (self.right, self.left) if self.symbol == "in" else (self.left, self.right)
            )
            if isinstance(whole, GrowingText):
                return whole.search(self, part, scope)
        return self.applied(value_of(self.left, scope), value_of(self.right, scope), scope)

    def applied(self, left: Any, right: Any, scope: Scope) -> Any:
        if not (isinstance(left, Each) or isinstance(right, Each)):
            return self._result(left, right, scope)
        result = self._result(*_of_only_node(self.symbol, left, right), scope)
        # A search that has succeeded does not depend on the nodes that are down.
        if not (result is True and self.symbol in _SEARCHES):
            require_complete(left, self.left, scope)
            require_complete(right, self.right, scope)
        return result

    def _result(self, left: Any, right: Any, scope: Scope) -> Any:
        apply = (_STRICT_BINARY if scope.strict_types else BINARY)[self.symbol]
        try:
            if isinstance(left, Instant) or isinstance(right, Instant):
                return with_instants(self.symbol, apply, left, right)
            return apply(left, right)
        except TypeMismatch as error:
            blame = type_error if self.symbol in _SEARCHES else comparison_error
            message = f"`{self.describe()}` {error}"
            raise blame(message, scope, (self.left, left), (self.right, right)) from None
        except InvalidComparison as error:
            raise Incomparable(f"`{self.describe()}` {error}") from None
        except (TypeError, ArithmeticError) as error:
            message = f"{show(left)} {self.symbol} {show(right)} has no value: {error}"
            if is_type_error(error, (left, right), scope):
                raise type_error(message, scope, (self.left, left), (self.right, right)) from None
            raise Missing(message) from None

    def cell_texts(self, scope: Scope) -> Any:
        if self.symbol != "+":
            return None
        left, right = cell_texts_of(self.left, scope), cell_texts_of(self.right, scope)
        if not (isinstance(left, list) or isinstance(right, list)):
            return None
        return [
            texts_at(texts, at)
            for side, texts in ((self.left, left), (self.right, right))
            if isinstance(items := value_of(side, scope), list | tuple)
            for at in range(len(items))
        ]

    def binding(self) -> Binding:
        if self.symbol == "-" and isinstance(self.left, int) and self.left == 0:
            return Binding.SIGN
        return _BINDINGS.get(self.symbol, Binding.COMPARISON)

    def as_written(self) -> Binary:
        return Binary(MIRRORED[self.symbol], self.right, self.left) if self.is_mirrored else self

    def describe(self) -> str:
        if self.is_mirrored and not IS_KEY.get():
            return self.as_written().describe()
        own = self.binding()
        right = operand(self.right, Binding(own + 1))
        if own is Binding.SIGN:
            return f"-{right}"
        # Arithmetic groups from the left, apart from powers, and comparisons do not group.
        least = Binding.ATOM if own is Binding.POWER else max(own, Binding.RANGE)
        return f"{operand(self.left, least)} {self.symbol} {right}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.left, self.right)

    def witness(self, scope: Scope) -> Iterator[str]:
        for side in self.parts():
            if (
                not isinstance(side, NamedValue)
                or side.name is not None
                or side.location is not None
            ):
                yield from side.witness(scope)


def let(name: str, value: Any) -> Expr:
    """Name a value of the plan."""
    return NamedValue(value, name)


def element(owner: Any, name: str) -> Any:
    """Build `owner["name"]`, which means the same as `owner.name`."""
    found = owner[name]
    return replace(found, is_index=True) if isinstance(found, Field) else found


def var(name: str) -> Expr:
    """Refer to a name of the enclosing scope."""
    return Var(name)


source_of.register(CallResult, lambda *_: Source.RESULT)


@source_of.register(NamedValue)
def _source_of_name(part: NamedValue, scope: Scope) -> Origin:
    return source_of(part.known, scope) if part.source is Source.PLAN else part.source


@source_of.register(Var)
def _source_of_variable(part: Var, scope: Scope) -> Origin:
    # The names of a flow hold values with their origins, as those of a scenario do.
    if isinstance(named := scope.names.get(part.name), Expr):
        return source_of(named, scope)
    if part.response(scope):
        return Source.RESULT
    return Source.SYSTEM if part.name in BODIES else Source.PLAN


@source_of.register(Binary)
def _source_of_operator(part: Binary, scope: Scope) -> Origin:
    if part.symbol not in ("+", *_SET_BINDINGS):
        return Source.PLAN
    sides = source_of(part.left, scope), source_of(part.right, scope)
    if all(isinstance(each, Source) for each in sides):
        return in_common(sides)
    items = [*origins_of_items(each) for each in sides]
    return list_of(in_common(items)) if items else in_common(sides)


@source_of.register(Field)
def _source_of_field(part: Field, scope: Scope) -> Origin:
    source, key = source_of(part.owner, scope), part.key
    found = origin_of_part(source, key)
    if (
        found is Source.PLAN
        and isinstance(key, str)
        and (source is Source.RESULT or key == "status")
    ):
        with suppress(Missing):
            owner = held_of(part.owner, scope)
            returned = owner.known if isinstance(owner, CallResult) else None
            is_returned = isinstance(returned, Mapping) and key in returned
            if isinstance(owner, NodeSet) or (is_returned and key != LATENCY_FIELD):
                return Source.SYSTEM
    return found
