"""Which amounts conflict, and which units result from arithmetic and from functions."""

from collections.abc import Iterator, Sequence
from itertools import product

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.node_types import is_per_node
from planc.analysis.expressions.operator_type_rules import result_type
from planc.analysis.expressions.type_compatibility import QUANTITIES
from planc.analysis.units.amounts import (
    FROM_SYSTEM,
    LARGE_NUMBER,
    NOTHING,
    NUMBER,
    SENT,
    SHARE,
    Amount,
    Amounts,
    in_order,
    joined,
    listed,
    record,
    single,
)
from planc.source.span import Span
from planc.vocabulary import FUNCTIONS
from planc_vocabulary.methods import SET_OPERATIONS

Conflict = tuple[Amount, Amount]
WITH_UNIT = QUANTITIES - {SHARE}
_OF_ONE_ITEM = ("sum", "min", "max", "first", "last")
_KEEPING_ITEMS = ("sorted", "reversed", "list", "set", "set_of", "distinct", "slice", "items_with")
_KEEPING_THE_VALUE = ("abs", "round", "without")


def type_of(amount: Amount) -> str:
    return amount.unit if amount.unit in WITH_UNIT else NUMBER


def of_constant(value: m.Constant | m.Reference) -> Amounts:
    number = constant_folding.number_of(value)
    if not number:
        return NOTHING
    if value.type in WITH_UNIT:
        return single(value.type, value.span)
    return single(LARGE_NUMBER if value.type == NUMBER and number > 1 else NUMBER, value.span)


def conflicts(left: Amounts, right: Amounts) -> Iterator[Conflict]:
    """Yield the amounts that can meet if two values are compared, but must not."""
    yield from _of_known_parts(left, right)
    for one, other in ((left, right), (right, left)):
        is_unpaired = one.has_lost_positions and (other.has_positions or other.has_lost_positions)
        if unknown := (one.summary if is_unpaired else one.from_summaries()).own:
            yield from (pair for pair in product(unknown, other.summary.own) if _differ(*pair))


def _of_known_parts(left: Amounts, right: Amounts) -> Iterator[Conflict]:
    of_right = dict(right.fields)
    for name, each in left.fields:
        yield from conflicts(each, NOTHING if name is None else of_right.get(name, NOTHING))
    if left.has_positions and right.has_positions:
        for pair in zip(left.items, right.items, strict=False):
            yield from conflicts(*pair)
    elif left.items and right.items:
        for each in left.items:
            yield from conflicts_in_search(each, right)
    elif left.items or right.items:
        for pair in product(left.items or (left,), right.items or (right,)):
            yield from conflicts(*pair)
    yield from (pair for pair in product(left.own, right.own) if _differ(*pair))


def conflicts_in_search(part: Amounts, whole: Amounts) -> Iterator[Conflict]:
    """A list may mix types, so a search conflicts only if it does with every item."""
    found = [next(conflicts(part, each), None) for each in whole.items or (whole,)]
    if found[0] is not None and all(found):
        yield found[0]
    yield from conflicts(part, whole.from_summaries())


def _differ(left: Amount, right: Amount) -> bool:
    units = {left.unit, right.unit}
    return units == {SHARE, LARGE_NUMBER} or (SENT not in units and type_of(left) != type_of(right))


def of_arithmetic(op: str, left: Amounts, right: Amounts, span: Span) -> Amounts:
    """Return the result of an operator. Lists keep their items, whether joined or repeated."""
    results = [listed((*left.items, *right.items)), left.from_summaries(), right.from_summaries()]
    if op in ("+", "-") and not (left.own and right.own):
        # Beside 0, a literal is no longer the one that the plan wrote.
        own = (each.unit for each in (*left.own, *right.own) if not each.is_summary)
        results += (single(NUMBER if unit == LARGE_NUMBER else unit, span) for unit in own)
    for first, second in product(left.own, right.own):
        if unit := _result(op, first, second):
            is_summary = unit != SENT and (first.is_summary or second.is_summary)
            results.append(Amounts((Amount(unit, span, is_summary),)))
    return joined(results)


def _result(op: str, left: Amount, right: Amount) -> str | None:
    types = (type_of(left), type_of(right))
    if SENT not in (left.unit, right.unit):
        return result_type(op, *types)
    # The system's number gets a unit from a factor, and is taken to have that of a summand.
    units = [each for each in types if each in WITH_UNIT]
    return units[0] if units and op in ("+", "-", "*") else SENT


def of_function(call: m.Apply, arguments: Sequence[Amounts]) -> Amounts:
    name = call.function
    first, *others = arguments or (NOTHING,)
    match name:
        case "min" | "max" if others:
            return joined(arguments)
        case "first" | "last":
            return first.item(0 if name == "first" else -1)
        case _ if name in _OF_ONE_ITEM:
            return joined((first.item(), *others))
        case _ if name in _KEEPING_ITEMS:
            return listed(first.distinct_items())
        case _ if name in _KEEPING_THE_VALUE:
            return first
        case _ if name.removeprefix(".") in SET_OPERATIONS:
            return listed(item for each in arguments for item in each.distinct_items())
        case "zip":
            return listed((in_order(each.item() for each in arguments),))
        case "enumerate":
            position = single(NUMBER, call.span)
            return listed(in_order((position, each)) for each in first.distinct_items())
        case "range":
            return listed((single(NUMBER, call.span),))
        case "requests_of":
            return requests(call.span)
        case "json" | "status" | "int" | "float":
            is_own = name in ("int", "float") and first.own and Amount(SENT) not in first.own
            return single(NUMBER, call.span) if is_own else FROM_SYSTEM
    if (found := _of_record_function(call, first, others)) is None:
        return _of_declared_result(call)
    return joined((found, *(each.from_summaries() for each in arguments)))


def _of_record_function(call: m.Apply, first: Amounts, others: list[Amounts]) -> Amounts | None:
    match call.function:
        case "dict":
            return first if first.fields else record(((None, first.item().item(1)),))
        case "merged":
            named = {name: e for each in (first, *others) for name, e in each.fields if name}
            unnamed = (pair for each in (first, *others) for pair in each.fields if not pair[0])
            return record((*named.items(), *unnamed))
        case "replaced":
            return _replaced(first, call.arguments[1:-1], others[-1])
        case ".get":
            return joined((element(first, call.arguments[1]), *others[1:]))
        case ".values":
            return listed(_values(first))
        case ".items":
            return listed(in_order((NOTHING, each)) for each in _values(first))
    return None


def _values(owner: Amounts) -> list[Amounts]:
    return [each for _, each in owner.fields] or [owner.member()]


def _of_declared_result(call: m.Apply) -> Amounts:
    word = FUNCTIONS.get(call.function)
    kind = call.type if word is None else word.returns
    if kind in QUANTITIES:
        found = single(kind, call.span)
    elif kind == NUMBER:
        found = FROM_SYSTEM if word is not None and word.needs else single(NUMBER, call.span)
    else:
        return NOTHING
    may_be_list = is_per_node(call.function) and call.type != kind
    return joined((found, listed((found,)))) if may_be_list else found


def requests(span: Span) -> Amounts:
    """Return the requests of a workload or of a mock."""
    times = record((name, single("duration", span)) for name in ("at", "latency"))
    return listed((joined((times, FROM_SYSTEM)),))


def element(owner: Amounts, key: m.Expression) -> Amounts:
    """Return `owner[key]`."""
    match constant_folding.value_of(key) if constant_folding.known(key) else None:
        case str(name):
            return owner.member(name)
        case int(position):
            return owner.item(position)
    return joined((owner.item(), owner.member()))


def _replaced(whole: Amounts, keys: Sequence[m.Expression], value: Amounts) -> Amounts:
    """Return the value after `set whole[key] = value`. An unknown key may replace any place."""
    if not keys:
        return value
    key = constant_folding.value_of(keys[0]) if constant_folding.known(keys[0]) else None
    inner = _replaced(element(whole, keys[0]), keys[1:], value)
    if isinstance(key, str):
        kept = (pair for pair in whole.fields if pair[0] != key)
        return joined((Amounts(whole.own), record((*kept, (key, inner)))))
    if isinstance(key, int) and whole.has_positions and -len(whole.items) <= key < len(whole.items):
        items = list(whole.items)
        items[key] = inner
        return in_order(items)
    if whole.fields or keys[0].type == "text":
        return joined((whole, record(((None, inner),))))
    if whole.items:
        return joined((whole, listed((inner,))))
    return joined((whole, listed((inner,)), record(((None, inner),))))
