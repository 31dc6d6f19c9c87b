"""Expression tree nodes for string templates, logic, records, lists, ranges and function calls."""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import pairwise
from typing import Any, ClassVar

from planc_runtime.errors import CannotRun
from planc_runtime.plan.expressions.expr import (
    MIRRORED,
    AsyncExpr,
    Binary,
    Binding,
    Expr,
    Field,
    NamedValue,
    Var,
    cell_texts_of,
    describe,
    describe_call,
    held_of,
    is_type_error,
    only_expressions,
    operand,
    prefetch,
    require_complete,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.type_errors import (
    Built,
    Origin,
    Other,
    Source,
    built,
    highest_source,
    in_common,
    list_of,
    origin_of_field,
    origin_of_item,
    origin_of_part,
    source_of,
    type_error,
    with_part,
)
from planc_runtime.plan.expressions.written_cells import inserted_text, inserted_value
from planc_runtime.plan.values.ambiguous_names import IS_KEY
from planc_runtime.plan.values.cell_texts import as_typed, texts_at
from planc_runtime.plan.values.evaluation_errors import (
    BodyUndecodable,
    Incomparable,
    Missing,
    NoColumn,
    NodeDown,
    Undecided,
    WrongItems,
    WrongType,
)
from planc_runtime.plan.values.nodeset import flat
from planc_runtime.plan.values.ranges import Range
from planc_runtime.plan.values.responses import holding
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
lazy from planc_runtime.plan.expressions.truth import (
    LIST_CONDITIONS,
    checked_list,
    either_is,
    is_true,
    require_no_conditions,
)

_OF_ITEMS = frozenset({"sorted", "min", "max", "sum"})
_OF_TEXT = frozenset({"str", "text", "base64", "url_encode", "crlf", "unescape", "unique_key"})
"""The functions that use their arguments as text."""
_FORMS = frozenset({"form", "multipart"})
"""The functions that use each field of their arguments as text."""
_ENDS = {"first": 0, "last": -1}
_PASSING_ON = frozenset(
    {"first", "last", "min", "max", "sorted", "reversed", "slice", "distinct", "list", "set", "zip"}
    | {"enumerate", "dict", "without", "merged", "replaced", ".get", ".values", ".items"}
)
"""The functions whose results consist of parts of their arguments."""
_NOT_REPLACED = (NoColumn, WrongItems, Incomparable, BodyUndecodable, Undecided)
"""The errors that `or` does not hide."""
_FIXES = {
    "records": "name a field, as in `sorted(rows by id)` or `max(rows.id)`",
    "strings": "convert them with `int` or `float` where they are read",
}


class PathAddress(Expr):
    """The base of the address that planc puts before a path. It reads as the nodes after `on`."""

    __slots__ = ()


@dataclass(frozen=True, eq=False, slots=True)
class Text(Expr):
    """A string template. Pieces that are strings are literal, and the others are interpolated."""

    pieces: tuple[Any, ...]

    def value(self, scope: Scope) -> str:
        return "".join(inserted_text(piece, scope) for piece in self.pieces)

    def describe(self) -> str:
        if self.pieces and isinstance(address := self.pieces[0], PathAddress):
            return f"{Text(self.pieces[1:]).describe()} on {address.describe()}"
        inner = (p if isinstance(p, str) else "{" + describe(p) + "}" for p in self.pieces)
        return '"' + "".join(inner) + '"'

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.pieces)


def named(expression: Any, name: str, scope: Scope) -> NamedValue:
    """Return the present value of an expression, for an expression that reads it several times."""
    found = held_of(expression, scope)
    return NamedValue(found, name, source=source_of(expression, scope))


async def _fetch_if(is_needed: Callable[[], bool], part: Any, scope: Scope) -> None:
    """Fetch an operand. As in Python, a guard before it can keep the user's code from running."""
    fetched = [each for each in subexpressions(part) if isinstance(each, AsyncExpr)]
    try:
        is_skipped = any(each.runs_user_code for each in fetched) and not is_needed()
    except Missing as missing:
        is_skipped = not isinstance(missing, NodeDown)
    if is_skipped:
        scope.readings.update(dict.fromkeys(map(id, fetched), Missing("it was not needed")))
    else:
        await prefetch(part, scope)


@dataclass(frozen=True, eq=False, slots=True)
class Chain(Expr):
    """`a < b < c`, in which `b` is evaluated once. The operators stand between the operands."""

    terms: tuple[Any, ...]

    def value(self, scope: Scope) -> bool:
        operands = (named(each, operand(each, Binding.RANGE), scope) for each in self.terms[::2])
        return all(
            Binary(symbol.removeprefix("not "), *sides).value(scope) != symbol.startswith("not ")
            for symbol, sides in zip(self.terms[1::2], pairwise(operands), strict=True)
        )

    def binding(self) -> Binding:
        return Binding.COMPARISON

    def describe(self) -> str:
        terms = enumerate(self.terms)
        return " ".join(each if at % 2 else operand(each, Binding.RANGE) for at, each in terms)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.terms)

    def witness(self, scope: Scope) -> Iterator[str]:
        for side in self.parts():
            yield from side.witness(scope)


@dataclass(frozen=True, eq=False, slots=True)
class Both(Expr):
    """`a and b`, with short-circuit evaluation."""

    left: Any
    right: Any
    is_chain: bool = field(default=False, kw_only=True)
    """Whether it is `a < b < c`, whose right side begins with the last operand of its left."""
    deciding: ClassVar[bool] = False
    """The value of the left side after which the right side is not needed."""

    def value(self, scope: Scope) -> bool:
        return not either_is(False, self.left, self.right, scope)

    async def prefetch(self, scope: Scope) -> None:
        await prefetch(self.left, scope)
        await _fetch_if(lambda: is_true(self.left, scope) is not self.deciding, self.right, scope)

    def binding(self) -> Binding:
        return Binding.COMPARISON if self.is_chain else Binding.AND

    def describe(self) -> str:
        if self.is_chain and not IS_KEY.get():
            return f"{describe(self.left)} {_after_first_operand(self.right)}"
        return f"{operand(self.left, Binding.AND)} and {operand(self.right, Binding.AND)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.left, self.right)

    def witness(self, scope: Scope) -> Iterator[str]:
        for side in self.parts():
            yield from side.witness(scope)


@dataclass(frozen=True, eq=False, slots=True)
class Either(Both):
    """`a or b`."""

    deciding = True

    def value(self, scope: Scope) -> bool:
        return either_is(True, self._left_or_false(scope), self.right, scope)

    def _left_or_false(self, scope: Scope) -> Any:
        """`or` replaces a missing value. A comparison of one stays undecided."""
        left = self.left
        if not isinstance(left, Field | Var | NamedValue) and not _is_selection(left):
            return left
        try:
            return named(left.for_presence_test(), describe(left), scope)
        except (*_NOT_REPLACED, NodeDown):
            return left
        except Missing as missing:
            scope.replaced.append(missing)
            return False

    async def prefetch(self, scope: Scope) -> None:
        await prefetch(self.left, scope)
        await _fetch_if(lambda: not is_true(self._left_or_false(scope), scope), self.right, scope)

    def binding(self) -> Binding:
        return Binding.OR

    def describe(self) -> str:
        return f"{operand(self.left, Binding.OR)} or {operand(self.right, Binding.OR)}"


def _after_first_operand(comparison: Binary | Negate) -> str:
    if isinstance(comparison, Negate):
        return f"not {_after_first_operand(comparison.inner)}"
    link = comparison.as_written()
    return f"{link.symbol} {operand(link.right, Binding.RANGE)}"


def _is_selection(part: Any) -> bool:
    return isinstance(part, Call) and part.name in (*_ENDS, ".get")


@dataclass(frozen=True, eq=False, slots=True)
class Negate(Expr):
    """`not a`."""

    inner: Any
    is_infix: bool = field(default=False, kw_only=True)
    """Whether it is `a not in b`."""

    def value(self, scope: Scope) -> bool:
        return not is_true(self.inner, scope)

    def binding(self) -> Binding:
        return Binding.COMPARISON if self.is_infix else Binding.NOT

    def describe(self) -> str:
        if self.is_infix and not IS_KEY.get():
            return f"{operand(self.inner.left, Binding.RANGE)} {_after_first_operand(self)}"
        return f"not {operand(self.inner, Binding.NOT)}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.inner)

    def witness(self, scope: Scope) -> Iterator[str]:
        for side in self.parts():
            yield from side.witness(scope)


@dataclass(frozen=True, eq=False, slots=True)
class OrNone(Expr):
    """`x or none`: evaluates to none if `x` is missing."""

    inner: Any

    def value(self, scope: Scope) -> Any:
        try:
            return value_of(self.inner, scope)
        except _NOT_REPLACED:
            raise
        except Missing as missing:
            scope.replaced.append(missing)
            return None

    def cell_texts(self, scope: Scope) -> Any:
        return cell_texts_of(self.inner, scope)

    def binding(self) -> Binding:
        return Binding.OR

    def describe(self) -> str:
        return f"{describe(self.inner)} or none"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.inner)


@dataclass(frozen=True, eq=False, slots=True)
class OrElse(OrNone):
    """`x or DEFAULT`: evaluates to the default if `x` is missing or none.

    Between two conditions it is the logical `or`, because their types may be known only now.
    """

    default: Any

    def value(self, scope: Scope) -> Any:
        found = OrNone.value(self, scope)
        if found is False:
            return value_of(self.default, scope) is True
        return value_of(self.default, scope) if found is None else found

    async def prefetch(self, scope: Scope) -> None:
        await prefetch(self.inner, scope)
        await _fetch_if(lambda: not OrNone.value(self, scope), self.default, scope)

    def cell_texts(self, scope: Scope) -> Any:
        if (default := cell_texts_of(self.default, scope)) and OrNone.value(self, scope) is None:
            return default
        return cell_texts_of(self.inner, scope)

    def binding(self) -> Binding:
        return Binding.ATOM

    def describe(self) -> str:
        return f"({describe(self.inner)} or {describe(self.default)})"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.inner, self.default)


@dataclass(frozen=True, eq=False, slots=True)
class IfElse(Expr):
    """`if C then A else B`."""

    condition: Any
    then: Any
    otherwise: Any
    is_trailing: bool = field(default=False, kw_only=True)
    """Whether it is `A if C else B`."""

    def value(self, scope: Scope) -> Any:
        holds = is_true(self.condition, scope)
        return value_of(self.then if holds else self.otherwise, scope)

    def held(self, scope: Scope) -> Any:
        return held_of(self.then if is_true(self.condition, scope) else self.otherwise, scope)

    async def prefetch(self, scope: Scope) -> None:
        await prefetch(self.condition, scope)
        await _fetch_if(lambda: is_true(self.condition, scope), self.then, scope)
        await _fetch_if(lambda: not is_true(self.condition, scope), self.otherwise, scope)

    def cell_texts(self, scope: Scope) -> Any:
        then, otherwise = cell_texts_of(self.then, scope), cell_texts_of(self.otherwise, scope)
        if not (then or otherwise):
            return None
        return then if is_true(self.condition, scope) else otherwise

    def binding(self) -> Binding:
        return Binding.CONDITIONAL

    def describe(self) -> str:
        if self.is_trailing and not IS_KEY.get():
            then, condition = (operand(each, Binding.OR) for each in (self.then, self.condition))
            return f"{then} if {condition} else {describe(self.otherwise)}"
        chosen = f"then {describe(self.then)} else {describe(self.otherwise)}"
        return f"if {describe(self.condition)} {chosen}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.condition, self.then, self.otherwise)


@dataclass(frozen=True, eq=False, slots=True)
class Record(Expr):
    """`{ name: expression }`."""

    fields: Mapping[str, Any]

    def value(self, scope: Scope) -> Any:
        return holding({key: _deep_held(item, scope) for key, item in self.fields.items()})

    def cell_texts(self, scope: Scope) -> Any:
        return cell_texts_of(self.fields, scope)

    def describe(self) -> str:
        return "{" + ", ".join(f"{k}: {describe(v)}" for k, v in self.fields.items()) + "}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.fields.values())


@dataclass(frozen=True, eq=False, slots=True)
class ComputedRecord(Expr):
    """`{ "{name}": expression }`: a record in which some names are expressions."""

    fields: Mapping[Any, Any]

    def value(self, scope: Scope) -> Any:
        values = [_deep_held(item, scope) for item in self.fields.values()]
        return holding(dict(zip(distinct_names(self.fields, scope), values, strict=True)))

    def cell_texts(self, scope: Scope) -> Any:
        texts = cell_texts_of(list(self.fields.values()), scope)
        return texts and dict(zip(distinct_names(self.fields, scope), texts, strict=True))

    def describe(self) -> str:
        pairs = (f"{describe(name)}: {describe(item)}" for name, item in self.fields.items())
        return "{" + ", ".join(pairs) + "}"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.fields, *self.fields.values())


def distinct_names(
    written: Iterable[Any], scope: Scope, fold: Callable[[str], str] = str
) -> list[str]:
    """Evaluate the names of a map. Raises CannotRun if a computed one would replace another."""
    names: list[str] = []
    seen: dict[str, Any] = {}
    for each in written:
        names.append(name := inserted_text(each, scope))
        earlier = seen.setdefault(fold(name), each)
        if earlier is not each and only_expressions(earlier, each):
            raise CannotRun(
                f"the names {describe(earlier)} and {describe(each)} are both {show(name)}",
                help="use values that differ, or give one of the names a prefix",
            )
    return names


@dataclass(frozen=True, eq=False, slots=True)
class Items(Expr):
    """`[a, b]`."""

    members: tuple[Any, ...]

    def value(self, scope: Scope) -> Any:
        return flat(holding([_deep_held(item, scope) for item in self.members]))

    def cell_texts(self, scope: Scope) -> Any:
        return cell_texts_of(self.members, scope)

    def describe(self) -> str:
        return "[" + ", ".join(map(describe, self.members)) + "]"

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.members)


@dataclass(frozen=True, eq=False, slots=True)
class Between(Expr):
    """`3s..6s`."""

    low: Any
    high: Any
    around: tuple[Any, ...] = field(default=(), kw_only=True)
    """The two sides of `80ms +/- 20ms`, if it is written so."""

    def value(self, scope: Scope) -> Range:
        return Range(value_of(self.low, scope), value_of(self.high, scope))

    def binding(self) -> Binding:
        return Binding.RANGE

    def describe(self) -> str:
        if self.around and not IS_KEY.get():
            return " +/- ".join(operand(each, Binding.UNION) for each in self.around)
        return "..".join(operand(each, Binding.UNION) for each in (self.low, self.high))

    def witness(self, scope: Scope) -> Iterator[str]:
        for end in only_expressions(*self.around) if self.around else self.parts():
            yield from end.witness(scope)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.low, self.high)


@dataclass(frozen=True, eq=False, slots=True)
class Call(Expr):
    """A builtin function of the language, applied to values."""

    name: str
    function: Callable[..., Any]
    arguments: tuple[Any, ...]
    wants_scope: bool = False
    is_field: bool = field(default=False, kw_only=True)
    is_implied: bool = field(default=False, kw_only=True)
    """Whether the plan has only its argument."""
    keywords: tuple[str | None, ...] = field(default=(), kw_only=True)
    """See `describe_arguments`."""

    def value(self, scope: Scope) -> Any:
        return value_of(self.held(scope), scope)

    def held(self, scope: Scope) -> Any:
        values = [self._argument(argument, scope) for argument in self.arguments]
        if self.name not in LIST_CONDITIONS:
            for argument, value in zip(self.arguments, values, strict=True):
                require_complete(value, argument, scope)
            if self.name == "count" and self.function is len:
                require_no_conditions(self.arguments[0], values[0], scope)
            return self._apply(values, scope)
        argument, items = self.arguments[0], values[0]
        checked = checked_list(self.name, argument, items, scope) if scope.strict_types else items
        result = self._apply([checked], scope)
        # The running nodes alone can show that one holds, or that not all do.
        if result is not (self.name == "any"):
            require_complete(items, argument, scope)
        return result

    def _apply(self, values: list[Any], scope: Scope) -> Any:
        try:
            return self.function(scope, *values) if self.wants_scope else self.function(*values)
        except WrongType as error:
            raise self._type_error(error.message, values, scope) from None
        except (TypeError, ValueError, KeyError, IndexError, ArithmeticError) as error:
            if isinstance(error, TypeError) and (kind := self._kind_of_wrong_items(values)):
                message = f"`{self.describe()}` is not defined for {kind}: {show(values[0])}"
                raise WrongItems(message, help=_FIXES[kind]) from None
            message = f"{self.describe()} has no value for {', '.join(map(show, values))}: {error}"
            if is_type_error(error, values, scope):
                raise self._type_error(message, values, scope) from None
            raise Missing(message) from None

    def _type_error(self, message: str, values: list[Any], scope: Scope) -> Incomparable:
        return type_error(message, scope, *zip(self.arguments, values, strict=True))

    def _argument(self, argument: Any, scope: Scope) -> Any:
        if self.name in _FORMS:
            return as_typed(value_of(argument, scope), cell_texts_of(argument, scope))
        return (inserted_value if self.name in _OF_TEXT else value_of)(argument, scope)

    def cell_texts(self, scope: Scope) -> Any:
        if self.name not in _ENDS:
            return None
        return texts_at(cell_texts_of(self.arguments[0], scope), _ENDS[self.name])

    def _kind_of_wrong_items(self, values: list[Any]) -> str:
        """Items of several types, or a none among them, may be the system's fault."""
        items = values[0] if self.name in _OF_ITEMS and len(values) == 1 else None
        if not (isinstance(items, list | tuple) and items):
            return ""
        if all(isinstance(each, Mapping) for each in items):
            return "records"
        return "strings" if all(isinstance(each, str) for each in items) else ""

    def describe(self) -> str:
        if self.is_implied:
            return describe(self.arguments[0])
        return describe_call(self.name, self.arguments, self.keywords, is_field=self.is_field)

    def parts(self) -> Iterable[Expr]:
        return only_expressions(*self.arguments)

    def witness(self, scope: Scope) -> Iterator[str]:
        """Yield the result together with the argument values."""
        try:
            line = f"{self.describe()} was {show(self.value(scope))}"
            inner = [show(value_of(argument, scope)) for argument in self.arguments]
        except Missing:
            yield from Expr.witness(self, scope)
            return
        yield f"{line}: {', '.join(inner)}" if inner != [""] else line


def _deep_held(thing: Any, scope: Scope) -> Any:
    return held_of(thing, scope) if isinstance(thing, Expr) else deep_value(thing, scope)


def deep_value(thing: Any, scope: Scope) -> Any:
    """Return a literal with the expressions inside it evaluated."""
    match thing:
        case Expr():
            return value_of(thing, scope)
        case Mapping():
            return {key: deep_value(item, scope) for key, item in thing.items()}
        case list() | tuple():
            return [deep_value(item, scope) for item in thing]
        case _:
            return thing


def text(*parts: Any) -> Expr:
    """Build a string template from literals and values."""
    return Text(parts)


def both(left: Any, right: Any) -> Expr:
    """Build `left and right`."""
    return Both(left, right)


def either(left: Any, right: Any) -> Expr:
    """Build `left or right`."""
    return Either(left, right)


def negate(inner: Any) -> Expr:
    """Build `not inner`."""
    return Negate(inner)


def chained(left: Expr, right: Expr) -> Expr:
    """Build `a < b < c` from `a < b` and `b < c`."""
    return Both(left, right, is_chain=True)


def not_in(part: Any, whole: Any) -> Expr:
    """Build `part not in whole`."""
    return Negate(is_in(part, whole), is_infix=True)


def is_in(part: Any, whole: Any) -> Expr:
    """Build `part in whole`."""
    return Binary("in", part, whole)


def contains(whole: Any, part: Any) -> Expr:
    """Build `whole contains part`."""
    return Binary("contains", whole, part)


def matches(value: Any, pattern: Any) -> Expr:
    """Build `value matches "regular expression"`."""
    return Binary("matches", value, pattern)


def starts_with(whole: Any, prefix: Any) -> Expr:
    """Build `whole starts with prefix`."""
    return Binary("starts with", whole, prefix)


def ends_with(whole: Any, suffix: Any) -> Expr:
    """Build `whole ends with suffix`."""
    return Binary("ends with", whole, suffix)


def power(base: Any, exponent: Any) -> Expr:
    """Build `base ** exponent`."""
    return Binary("**", base, exponent)


def infix(left: Any, symbol: str, right: Any) -> Expr:
    """Build an operator that Python would not keep as it is written: `infix(1, "<", x)`."""
    is_literal = not isinstance(left, Expr) or (isinstance(left, NamedValue) and left.spelling)
    if symbol not in MIRRORED or not is_literal:
        return Binary(symbol, left, right)
    subject = _tested(right) if left is None and symbol in ("==", "!=") else right
    return Binary(MIRRORED[symbol], subject, left, is_mirrored=True)


def chain(*terms: Any) -> Expr:
    """Build a chain of comparisons: `chain(1, "<", x, "<", 3)`."""
    return Chain(terms)


def or_none(inner: Any) -> Expr:
    """Build `inner or none`."""
    return OrNone(_tested(inner))


def or_else(inner: Any, default: Any) -> Expr:
    """Build `inner or "default"`."""
    return OrElse(_tested(inner), default)


def _tested(inner: Any) -> Any:
    return inner.for_presence_test() if isinstance(inner, Expr) else inner


def if_else(condition: Any, then: Any, otherwise: Any) -> Expr:
    """Build `if condition then ... else ...`."""
    return IfElse(condition, then, otherwise)


def with_keywords(call: Expr, *keywords: str | None) -> Expr:
    """Let messages show the names that the plan gives the arguments of a function."""
    if isinstance(call, Call) and len(call.arguments) == len(keywords):
        return replace(call, keywords=keywords)
    return call


def value_if(then: Any, condition: Any, otherwise: Any) -> Expr:
    """Build `then if condition else otherwise`."""
    return IfElse(condition, then, otherwise, is_trailing=True)


def record(fields: Mapping[Any, Any]) -> Expr:
    """Build a record that holds expressions, as values or as names."""
    return ComputedRecord(fields) if only_expressions(*fields) else Record(fields)


def items(members: Sequence[Any]) -> Expr:
    """Build a list that holds expressions."""
    return Items(tuple(members))


def between(low: Any, high: Any) -> Expr:
    """Build a range from which a value is sampled."""
    return Between(low, high)


def spread(center: Any, width: Any) -> Expr:
    """Build `center +/- width`."""
    return Between(Binary("-", center, width), Binary("+", center, width), around=(center, width))


def _either_source(scope: Scope, *alternatives: Any) -> Origin:
    """A default or a second branch does not excuse what the system has sent."""
    return max((source_of(each, scope) for each in alternatives), key=highest_source)


source_of.register(OrNone, lambda part, scope: source_of(part.inner, scope))
source_of.register(OrElse, lambda part, scope: _either_source(scope, part.inner, part.default))
source_of.register(IfElse, lambda part, scope: _either_source(scope, part.then, part.otherwise))


@source_of.register(Items)
def _source_of_list(part: Items, scope: Scope) -> Origin:
    return built({at: source_of(each, scope) for at, each in enumerate(part.members)})


@source_of.register(Record | ComputedRecord)
def _source_of_record(part: Record | ComputedRecord, scope: Scope) -> Origin:
    sources = [(name, source_of(each, scope)) for name, each in part.fields.items()]
    parts: dict[Any, Origin] = {name: each for name, each in sources if isinstance(name, str)}
    if computed := [each for name, each in sources if not isinstance(name, str)]:
        parts[Other.FIELDS] = in_common(computed)
    return built(parts)


@source_of.register(Call)
def _source_of_call(part: Call, scope: Scope) -> Origin:
    if part.name == "json" and only_expressions(*part.arguments):
        return Source.SYSTEM
    if part.name not in _PASSING_ON or not part.arguments:
        return Source.PLAN
    first, *others = sources = [source_of(each, scope) for each in part.arguments]
    match part.name:
        case "min" | "max" if others:
            return in_common(sources)
        case "first" | "last" | "min" | "max":
            return origin_of_item(first, _ENDS.get(part.name))
        case "zip":
            return list_of(built(dict(enumerate(map(origin_of_item, sources)))))
        case "enumerate":
            return list_of(built({0: Source.PLAN, 1: origin_of_item(first)}))
        case ".get":
            return max((origin_of_part(first, part.arguments[1]), *others[1:]), key=highest_source)
        case ".values":
            return list_of(origin_of_field(first))
        case ".items":
            return list_of(built({0: Source.PLAN, 1: origin_of_field(first)}))
        case "dict" if isinstance(first, Built) and Other.ITEMS in first.parts:
            return built({Other.FIELDS: origin_of_item(origin_of_item(first), 1)})
        case "dict" | "without":
            return first
        case "merged":
            return _source_of_merged(part.arguments, sources)
        case "replaced":
            return with_part(first, list(part.arguments[1:-1]), others[-1])
    return list_of(origin_of_item(first))


def _source_of_merged(records: Sequence[Any], sources: Sequence[Origin]) -> Origin:
    found: Origin = Built({})
    for each, source in zip(records, sources, strict=True):
        written = each.fields if isinstance(each, Record) else each
        if isinstance(written, dict):
            for name in written:
                found = with_part(found, [name], origin_of_field(source, name))
        else:
            found = in_common((found, source if isinstance(source, Built) else _of_fields(source)))
    return found


def _of_fields(source: Source) -> Origin:
    return Built({Other.FIELDS: origin_of_field(source)})
