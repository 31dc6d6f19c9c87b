"""Comprehensions, and `all`, `any` and `count` of a condition on each item.

In the short form `all(found.name == "red")`, the first list that the condition names stands for
each of its items in turn.
"""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, fields, is_dataclass, replace
from typing import TYPE_CHECKING, Any, NamedTuple

from planc_runtime.plan.expressions.compound_expr import (
    Both,
    Call,
    Chain,
    IfElse,
    Items,
    Negate,
    OrNone,
    Text,
)
from planc_runtime.plan.expressions.expr import (
    AsyncExpr,
    Binary,
    Binding,
    Expr,
    Field,
    NamedValue,
    Var,
    describe,
    held_of,
    only_expressions,
    operand,
    prefetch,
    subexpressions,
    value_of,
)
from planc_runtime.plan.expressions.type_errors import (
    Origin,
    Other,
    Source,
    built,
    origin_of_item,
    source_of,
)
from planc_runtime.plan.values.comparisons import LONG_LIST, with_type
from planc_runtime.plan.values.evaluation_errors import Missing, NodeDown, WrongType
from planc_runtime.plan.values.evaluation_meter import Meter
from planc_runtime.plan.values.nodeset import Each, FilteredOut, NodeSet, Requests, flat
from planc_runtime.plan.values.responses import Holding, holding, opened
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import show
from planc_runtime.plan.values.value_range_checks import check_limit, size_of
from planc_vocabulary.limits import CONSTANT_SIZE
lazy from planc_runtime.plan.expressions import earlier_rounds
lazy from planc_runtime.plan.expressions.loop_analysis import (
    invariants,
    named_inputs,
    selecting_equality,
)
lazy from planc_runtime.plan.expressions.loop_items import loop_items, parts_of, require_parts
lazy from planc_runtime.plan.expressions.truth import Truths, is_true
lazy from planc_runtime.plan.expressions.value_diff import evidence_lines
lazy from planc_runtime.plan.values.list_index import without_unequal

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.plan.expressions.earlier_rounds import EarlierRounds

_FUNCTIONS: Mapping[str, Callable[[Any], Any]] = {"all": all, "any": any, "count": sum}
_DECIDING = {"all": False, "any": True}
_OPERATORS = (Binary, Both, Chain, Negate, OrNone, IfElse, Text)
_SHOWN_ITEMS = 3
_METER = "meter of comprehensions"
"""The hidden name of the `Meter` that nested comprehensions share."""


def _hidden(name: str) -> str:
    """Keep an item from hiding a name that the value of a `let` or an argument reads."""
    return f"item {name}"


def _source_name(name: str) -> str:
    return f"source of {name}"


def with_source(scope: Scope, loop: Loop) -> Scope:
    """Return a scope that knows who has chosen the types of a loop's items."""
    source = origin_of_item(source_of(loop.values, scope))
    return scope.of_round({**scope.names, _source_name(loop.name): source}, scope.readings)


@dataclass(frozen=True, eq=False, slots=True)
class Item(Expr):
    """The name after `for` in a comprehension."""

    name: str

    def value(self, scope: Scope) -> Any:
        found = self.held(scope)
        return value_of(found, scope) if isinstance(found, Expr) else found

    def held(self, scope: Scope) -> Any:
        try:
            return scope.names[_hidden(self.name)]
        except KeyError:
            raise Missing(f"there is no {self.name} here") from None

    def source(self, scope: Scope) -> Origin:
        found: Origin = scope.names.get(_source_name(self.name), Source.PLAN)
        return found

    def describe(self) -> str:
        return self.name


@dataclass(frozen=True, eq=False, slots=True)
class Unpacked(Expr):
    """One of several names after `for` or `let`."""

    name: str
    whole: Any
    position: int
    of: int

    def value(self, scope: Scope) -> Any:
        return value_of(self.held(scope), scope)

    def held(self, scope: Scope) -> Any:
        subject = f"`{self.name}` is one of {self.of} names, but they take"
        return parts_of(self.whole, self.of, subject, scope)[self.position]

    def describe(self) -> str:
        return self.name

    def parts(self) -> Iterable[Expr]:
        return only_expressions(self.whole)


class Loop(NamedTuple):
    name: str
    values: Any
    conditions: tuple[Any, ...]
    unpacks: bool = False
    """Whether `name` is several names, which take each item apart."""

    def describe(self) -> str:
        tests = "".join(f" if {operand(each, Binding.OR)}" for each in self.conditions)
        return f"for {self.name} in {operand(self.values, Binding.OR)}{tests}"


@dataclass(slots=True)
class _Round:
    """A combination of items that has passed the filters, or one that has no value."""

    scope: Scope
    error: Missing | None = None


class _LeftOut(NamedTuple):
    """The nodes whose values a loop does not see, because they are down."""

    nodes: tuple[str, ...]


class _Filtering:
    """The sign that a filter has items to look at, or had them where its list was made."""


class _Needed(NamedTuple):
    """A part that is about to be evaluated, so that it can be fetched first."""

    part: Any
    scope: Scope


@dataclass(frozen=True, eq=False, slots=True)
class Comprehension(Expr):
    """`[item for ...]`, or `{ key: item for ... }`."""

    item: Expr
    loops: tuple[Loop, ...]
    key: Expr | None = None
    is_summed: bool = False
    """Whether it is the argument of `sum`, to which an item that is false adds nothing."""
    _earlier: dict[Hashable, EarlierRounds] = field(default_factory=dict, init=False, repr=False)

    def value(self, scope: Scope) -> Any:
        entries = self.evaluated(Comprehension._entries, scope, self._earlier)
        if self.key is not None:
            return holding(dict(entries))
        if isinstance(entries, Each) and entries.left_out:
            return entries
        return (
            FilteredOut()
            if not entries and self.sees_items(scope)
            else flat(holding(list(entries)))
        )

    def sees_items(self, scope: Scope) -> bool:
        """Return whether some item reaches a filter, or else the expression before `for`."""
        fetched = scope.readings.get(id(self))
        steps = self._steps(scope, self.loops) if fetched is None else fetched
        return any(isinstance(each, _Round | _Filtering) for each in steps)

    def evaluated(
        self,
        evaluate: Callable[[Comprehension, Scope], list[Any]],
        scope: Scope,
        earlier: dict[Hashable, EarlierRounds],
        deciding: bool | None = None,
    ) -> list[Any]:
        """Apply `evaluate`, but only to the new items if an outermost loop is over requests."""
        if _METER in scope.names or id(self) in scope.readings:
            return evaluate(self, scope)
        first, *others = self.loops

        def of(items: Any) -> list[Any]:
            source = source_of(first.values, scope)
            loop = first._replace(values=NamedValue(items, describe(first.values), source=source))
            return evaluate(replace(self, loops=(loop, *others)), scope)

        try:
            items = value_of(first.values, scope)
        except Missing:
            return evaluate(self, scope)
        if not isinstance(items, Requests):
            return of(items)
        # The times of the requests change when another run begins.
        key = scope.strict_types, scope.origin()
        rounds = earlier.setdefault(key, earlier_rounds.EarlierRounds())
        if (inputs := named_inputs(self)) is None or not rounds.is_valid_for(inputs):
            return of(items)
        return rounds.results(items, of, deciding)

    def _entries(self, scope: Scope) -> Each:
        values, size = [], 1
        # A filter builds nothing that its list does not have already.
        is_filter = isinstance(self.item, Item) and len(self.loops) == 1
        left_out: tuple[str, ...] = ()
        for each in self.rounds(scope, self.item if self.is_summed else None):
            if isinstance(each, _LeftOut):
                left_out += each.nodes
                continue
            if each.error is not None:
                raise each.error
            values.append(self._entry(each.scope))
            if not is_filter and isinstance(values[-1], (list, dict, str)):
                size = check_limit(CONSTANT_SIZE, size + size_of(values[-1]))
        return Each(values, left_out)

    def _entry(self, scope: Scope) -> Any:
        if self.key is None:
            return held_of(self.item, scope)
        key = self.key.value(scope)
        if isinstance(key, list | tuple | Mapping | NodeSet):
            raise WrongType(f"`{self.key.describe()}` is {with_type(key)}, which names no field")
        return key, held_of(self.item, scope)

    async def prefetch(self, scope: Scope) -> None:
        """Run the loops now if they fetch values, because each round has its own."""
        if not any(isinstance(each, AsyncExpr) for each in subexpressions(self)):
            return
        rounds = []
        for step in self._steps(replace(scope, readings={}), self.loops, own_readings=True):
            if isinstance(step, _Needed):
                await prefetch(step.part, step.scope)
            else:
                rounds.append(step)
        scope.readings[id(self)] = rounds

    def rounds(self, scope: Scope, wanted: Any = None) -> Iterator[_Round | _LeftOut]:
        """Yield the rounds. Those in which the condition `wanted` is false may be left out."""
        fetched = scope.readings.get(id(self))
        for step in self._steps(scope, self.loops, wanted) if fetched is None else fetched:
            if isinstance(step, _Round) and fetched is not None:
                yield _Round(scope.of_round(step.scope.names, step.scope.readings), step.error)
            elif isinstance(step, (_Round, _LeftOut)):
                yield step

    def _steps(
        self, scope: Scope, loops: Sequence[Loop], wanted: Any = None, *, own_readings: bool = False
    ) -> Iterator[_Round | _LeftOut | _Filtering | _Needed]:
        """Only with `own_readings` does the caller fetch values, and so hear of what is needed."""
        (loop, *inner), meter = loops, scope.names.get(_METER) or Meter(self.describe)
        if own_readings:
            yield _Needed(loop.values, scope)
        try:
            values = value_of(loop.values, scope)
            items = opened(values) if isinstance(values, list) else loop_items(values)
        except Missing as missing:
            yield _Round(scope, missing)
            return
        if isinstance(values, Each) and values.left_out:
            yield _LeftOut(values.left_out)
        if (loop.conditions and items) or isinstance(values, FilteredOut):
            yield _Filtering()
        scope = with_source(scope, loop)
        # Rounds that fetch values share nothing, because time passes between them.
        if len(items) >= LONG_LIST and not own_readings:
            scope = self._with_invariants(scope, len(self.loops) - len(loops))
            filters = loop.conditions or ([wanted] if len(loops) == 1 else [None])
            # An index pays only for a loop that is repeated.
            if _METER in scope.names and isinstance(values, list) and items is values:
                items = _selected(values, loop, filters[0], scope)
        shared, name = {**scope.names, _METER: meter}, _hidden(loop.name)
        for item in items:
            meter.tick()
            own = scope.of_round({**shared, name: item}, {} if own_readings else scope.readings)
            if loop.unpacks:
                try:
                    require_parts(loop.name, Item(loop.name), own)
                except Missing as missing:
                    yield _Round(own, missing)
                    continue
            for condition in loop.conditions:
                if own_readings:
                    yield _Needed(condition, own)
                try:
                    if not is_true(condition, own):
                        break
                except Missing as missing:
                    yield _Round(own, missing)
                    break
            else:
                if inner:
                    yield from self._steps(own, inner, wanted, own_readings=own_readings)
                    continue
                if own_readings:
                    yield from (_Needed(each, own) for each in (self.key, self.item))
                yield _Round(own)

    def _with_invariants(self, scope: Scope, depth: int) -> Scope:
        """Let the rounds of a loop share the parts that depend neither on it nor on later ones."""
        own: dict[int, list[Any]] = {
            id(each): [] for each in invariants(replace(self, loops=self.loops[depth:]))
        }
        return replace(scope, invariants={**own, **(scope.invariants or {})})

    def items_in(self, scope: Scope) -> dict[str, Any]:
        """Return the items of a round by their names."""
        names = (loop.name for loop in self.loops)
        items = {name: scope.names[_hidden(name)] for name in names if _hidden(name) in scope.names}
        return dict(holding(items))

    def describe(self) -> str:
        inside = " ".join([self.item.describe(), *(loop.describe() for loop in self.loops)])
        return f"[{inside}]" if self.key is None else f"{{{self.key.describe()}: {inside}}}"

    def parts(self) -> Iterable[Expr]:
        in_loops = (part for loop in self.loops for part in (loop.values, *loop.conditions))
        return only_expressions(*in_loops, self.key, self.item)


def _selected(items: Sequence[Any], loop: Loop, condition: Any, scope: Scope) -> Sequence[Any]:
    """Leave out items for which a condition such as `order.id == payment.order` is false."""
    if equality := selecting_equality(loop, condition):
        with suppress(Missing):
            return without_unequal(items, equality[0], value_of(equality[1], scope))
    return items


@dataclass(frozen=True, eq=False, slots=True)
class ForEachItem(Expr):
    """The results of a condition for its items. If one can decide them all, only the last."""

    condition: Expr
    """A comprehension, or its short form."""
    deciding: bool | None = None
    _earlier: dict[Hashable, EarlierRounds] = field(default_factory=dict, init=False, repr=False)

    def value(self, scope: Scope) -> Truths:
        found = self._comprehension(scope).evaluated(
            self._results, scope, self._earlier, self.deciding
        )
        # All results before the last are those that decide nothing.
        telling = found if self.deciding is None else found[-1:]
        return Truths(telling, found.left_out if isinstance(found, Each) else ())

    def _results(self, comprehension: Comprehension, scope: Scope) -> Each:
        results: list[bool] = []
        down: list[str] = []
        has_items = False
        # Only `all` depends on the items for which the condition is false.
        wanted = None if self.deciding is False else comprehension.item
        for each in comprehension.rounds(scope, wanted):
            if isinstance(each, _LeftOut):
                down += each.nodes
                continue
            has_items = True
            try:
                if each.error is not None:
                    raise each.error
                results.append(is_true(comprehension.item, each.scope))
            except NodeDown as missing:
                down += missing.nodes
            except Missing as missing:
                items = comprehension.items_in(each.scope).values()
                if not any(_owes_no_status(item, missing) for item in items):
                    raise
            if results and results[-1] is self.deciding:
                break
        if has_items and not results:
            nodes = describe(comprehension.loops[0].values)
            raise NodeDown(f"no node of {nodes} is running", nodes=down)
        return Each(results, tuple(down))

    def describe(self) -> str:
        text = self.condition.describe()
        return text[1:-1] if isinstance(self.condition, Comprehension) else text

    def parts(self) -> Iterable[Expr]:
        return (self.condition,)

    def sees_items(self, scope: Scope) -> bool:
        return self._comprehension(scope).sees_items(scope)

    def conditions(self, scope: Scope) -> Iterator[tuple[Expr, Scope]]:
        """Yield the condition with the scope of each item."""
        comprehension = self._comprehension(scope)
        for each in comprehension.rounds(scope):
            if isinstance(each, _Round) and each.error is None:
                yield comprehension.item, each.scope

    def evidence(self, scope: Scope, *, may_hold: bool) -> tuple[str, list[str]]:
        """Say for how many items the condition holds, and describe a few of them.

        They are those for which it is false, or with `may_hold` any for which it is true.
        """
        comprehension = self._comprehension(scope)
        counts = {True: 0, False: 0}
        examples: dict[bool, list[tuple[int, Scope]]] = {True: [], False: []}
        rounds = (each for each in comprehension.rounds(scope) if isinstance(each, _Round))
        for index, each in enumerate(rounds):
            own, error = each.scope, each.error
            try:
                holds = error is None and is_true(comprehension.item, own)
            except Missing:
                continue
            if error is None:
                counts[holds] += 1
                if counts[holds] <= _SHOWN_ITEMS:
                    examples[holds].append((index, own))
        lines = []
        for index, own in examples[may_hold and counts[True] > 0]:
            items = comprehension.items_in(own)
            values = evidence_lines(comprehension.item, own)
            repeated = {f"{name} was {show(item)}" for name, item in items.items()}
            others = (each for each in values if each not in repeated or self._is_short)
            lines.append(", ".join([f"for {self._label(index, items)}", *others]))
        return f"it holds for {counts[True]:,} of {sum(counts.values()):,} items", lines

    def _label(self, index: int, items: Mapping[str, Any]) -> str:
        if not self._is_short:
            return " and ".join(f"{name} = {show(item)}" for name, item in items.items())
        (item,) = items.values()
        return show(item) if isinstance(item, NodeSet) else f"item {index}"

    @property
    def _is_short(self) -> bool:
        return not isinstance(self.condition, Comprehension)

    def _comprehension(self, scope: Scope) -> Comprehension:
        if isinstance(self.condition, Comprehension):
            return self.condition
        subject, items = self._subject(scope)
        name = subject.describe()
        values = Loop(name, NamedValue(items, name, source=source_of(subject, scope)), ())
        return Comprehension(_with_name_for(subject, self.condition), (values,))

    def _subject(self, scope: Scope) -> tuple[Expr, Sequence[Any]]:
        """Return the first list of the condition, and its items."""
        seen: list[str] = []
        for candidate in _candidates(self.condition, scope):
            try:
                value = candidate.value(scope)
            except Missing:
                if not isinstance(candidate, Call):
                    raise
                continue  # It may be defined only for one item, as `int(rows.id)` is.
            if (items := _items_of(value)) is not None:
                return candidate, items
            seen.append(f"`{candidate.describe()}` is {with_type(value)}")
        raise WrongType("; ".join([f"`{self.describe()}` names no list", *seen[-2:]]))


def _owes_no_status(item: Any, missing: Missing) -> bool:
    """Return whether the missing value is the status of an unused spare or a completed job."""
    try:
        if isinstance(item, NodeSet) and item.single and not item.field("running"):
            item.field("status")
    except Missing as own:
        return own.message == missing.message
    return False


def _candidates(part: Expr, scope: Scope) -> Iterator[Expr]:
    """Yield the parts of a condition that may be its list, in the order of preference."""
    match part:
        case Field():
            found = _list_in_path(part, scope)
            yield part if found is None else found
        case NamedValue() | Var() | AsyncExpr() | Unpacked() | Comprehension():
            yield part
        case Items():
            pass
        case Binary(symbol="contains"):
            # In `allowed contains rows.id`, the items are those of `rows`.
            for side in reversed(list(part.parts())):
                yield from _candidates(side, scope)
        case _:
            if not isinstance(part, _OPERATORS):
                yield part
            for inner in part.parts():
                yield from _candidates(inner, scope)


def _list_in_path(path: Field, scope: Scope) -> Expr | None:
    """Return the shortest start of a path that is a list, and whose items have the next field."""
    owner = path.owner
    if isinstance(owner, Field) and (shorter := _list_in_path(owner, scope)) is not None:
        return shorter
    if not isinstance(path.key, str):
        return None
    try:
        items = _items_of(owner.value(scope))
    except Missing:
        return None  # A call that has failed has no value, but it has `json`.
    if items is None:
        return None
    if isinstance(items, Holding):
        return owner
    if isinstance(items, Requests) and not isinstance(owner, NamedValue | Var):
        return owner
    try:
        path.value(scope)
    except Missing:
        return owner  # An item lacks the field, which the condition may allow with `or none`.
    # In `r.value.id`, the field `value` belongs to the result of the call, and not to its items.
    return owner if all(_has_field(each, path.key) for each in items) else None


def _has_field(item: Any, name: str) -> bool:
    return isinstance(item, NodeSet | list) or (isinstance(item, Mapping) and name in item)


def _items_of(value: Any) -> Sequence[Any] | None:
    if isinstance(value, NodeSet) and not value.single:
        return value.one_by_one()
    return value if isinstance(value, list | tuple) else None


def _with_name_for(subject: Expr, part: Any) -> Any:
    """Return an expression in which a name replaces each occurrence of the list."""
    if type(part) is tuple:
        return tuple(_with_name_for(subject, each) for each in part)
    if isinstance(part, dict):
        return {name: _with_name_for(subject, each) for name, each in part.items()}
    if not isinstance(part, Expr):
        return part
    if type(part) is type(subject) and part.describe() == subject.describe():
        return Item(subject.describe())
    # What was fetched from the system is found again by its identity.
    if isinstance(part, NamedValue | AsyncExpr | Comprehension) or not is_dataclass(part):
        return part
    names = (each.name for each in fields(part) if each.init)
    return replace(part, **{name: _with_name_for(subject, getattr(part, name)) for name in names})


class ItemTest(Call):
    """`all`, `any` or `count` of a condition."""

    __slots__ = ()

    def witness(self, scope: Scope) -> Iterator[str]:
        (each,) = self.arguments
        try:
            result = self.value(scope)
            counts, examples = each.evidence(scope, may_hold=self.name != "all")
        except Missing:
            yield from Expr.witness(self, scope)
            return
        yield f"{self.describe()} was {show(result)}: {counts}"
        yield from examples


def of_items(function: str, condition: Expr) -> Expr:
    """Build `all`, `any` or `count` of a comprehension of conditions, or of its short form."""
    results = ForEachItem(condition, _DECIDING.get(function))
    return ItemTest(function, _FUNCTIONS[function], (results,))


def comprehension(item: Any, *loops: Loop, key: Any = None) -> Expr:
    """Build a list with an item for each round of the loops, or with `key` a record."""
    return Comprehension(_as_expr(item), loops, None if key is None else _as_expr(key))


def _as_expr(thing: Any) -> Expr:
    return thing if isinstance(thing, Expr) else NamedValue(thing)


def loop(name: str, values: Any, *conditions: Any) -> Loop:
    """Build `for name in values if condition`, for a comprehension."""
    return Loop(name, values, conditions, unpacks="," in name)


def item(name: str) -> Expr:
    """Refer to the name of a `loop`."""
    return Item(name)


def unpacked(name: str, whole: Any, position: int, *, of: int) -> Expr:
    """Refer to one of the names that take the item of a loop apart."""
    return Unpacked(name, whole, position, of)


source_of.register(Item, Item.source)


@source_of.register(Unpacked)
def _source_of_part(part: Unpacked, scope: Scope) -> Origin:
    return origin_of_item(source_of(part.whole, scope), part.position)


@source_of.register(Comprehension)
def _source_of_items(part: Comprehension, scope: Scope) -> Origin:
    for loop in part.loops:
        scope = with_source(scope, loop)
    return built({Other.ITEMS if part.key is None else Other.FIELDS: source_of(part.item, scope)})
