"""Rules for one comparison or condition whose result would not depend on the system.

What is invalid in every run, or cannot depend on the system, is an error. What has a meaning that
a plan may intend is a warning.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.node_types import PER_NODE_HELP
from planc.analysis.expressions.operator_type_rules import AFFIXES, COMPARISONS
from planc.analysis.expressions.type_compatibility import QUANTITIES
from planc.analysis.preflight.value_kinds import NODE_SETS, REPORTED, Kind
from planc.diagnostics import Severity
from planc.source.span import Span
from planc.vocabulary import FUNCTIONS

KindOf = Callable[[m.Expression], Kind]
_NUMBERS = (Kind.NUMBER, Kind.QUANTITY, Kind.SHARE)
_OF_NODES = (Kind.PER_NODE, Kind.RESPONSES)
_PLAIN_LISTS = (Kind.LIST, Kind.REQUESTS, Kind.QUANTITIES, *_OF_NODES)
_LISTS = (*_PLAIN_LISTS, *NODE_SETS)
_FAMILIES = (
    _NUMBERS, _LISTS, (Kind.TEXT, Kind.OUTCOME), (Kind.BOOL,), (Kind.RECORD,), (Kind.RANGE,),
)  # fmt: skip
"""The kinds that can be compared with each other."""
_MAY_CHANGE = (Kind.UNKNOWN, Kind.LIST, Kind.RECORD, *NODE_SETS)
"""The kinds that may be or hold a node or a mock, whose fields are read again each time."""
_OUTCOMES = ("ok", "fail", "unknown")
_COUNTS = ("count", "len")
_NEVER_NONE = (*_COUNTS, "str", "text", "captures", "files", "leaders", "followers", "running")


@dataclass(frozen=True, slots=True)
class Problem:
    name: str
    span: Span
    message: str
    help: str
    severity: Severity = Severity.ERROR


def comparison_problems(operator: m.Operator, kind_of: KindOf) -> Iterator[Problem]:
    if operator.op in COMPARISONS:
        left, right = operator.operands
        if not _compares_range_with_list(operator, kind_of):
            yield from unlike_kinds(operator.span, kind_of(left), kind_of(right))
        yield from _decided_count(operator)
        for subject, other in ((left, right), (right, left)):
            yield from _doubtful_operand(subject, other, kind_of)
    elif _searches_responses(operator, kind_of):
        message = "this could search the list with a result for each node, or each of those results"
        help = "write `all(...)` or `any(...)` around a condition on one result"
        yield Problem("two-readings", operator.span, message, help)
    elif operator.op in ("in", "contains"):
        part, whole = operator.operands if operator.op == "in" else operator.operands[::-1]
        yield from _futile_search(operator.span, kind_of(part), kind_of(whole))
        if isinstance(whole, m.ListOf):
            for item in whole.items:
                yield from _doubtful_operand(part, item, kind_of)
        if kind_of(whole) is Kind.RANGE:
            yield from _doubtful_operand(part, whole, kind_of)
            yield from _doubtful_operand(whole, part, kind_of)


def _searches_responses(operator: m.Operator, kind_of: KindOf) -> bool:
    if operator.op not in ("in", "contains", "matches", *AFFIXES):
        return False
    whole, part = operator.operands[::-1] if operator.op == "in" else operator.operands
    return kind_of(whole) is Kind.RESPONSES and kind_of(part) not in _NUMBERS


def _compares_range_with_list(operator: m.Operator, kind_of: KindOf) -> bool:
    """Return whether a range of whole numbers is compared with something that may be a list."""
    return operator.op in ("==", "!=") and any(
        kind_of(numbers) is Kind.RANGE
        and numbers.type in ("number", "any")
        and not isinstance(numbers, m.Spread)
        and kind_of(other) in (*_PLAIN_LISTS, Kind.UNKNOWN, *REPORTED)
        for numbers, other in (operator.operands, operator.operands[::-1])
    )


def unlike_kinds(span: Span, left: Kind, right: Kind) -> Iterator[Problem]:
    kinds = {left, right}
    if Kind.RANGE in kinds and left is not right:
        message = "a range cannot be compared with a single value"
        help = "write `x in 1..5` or `not (x in 1..5)`, or compare with each end"
    elif kinds == {Kind.QUANTITY, Kind.TEXT}:
        message = f"{left.value} cannot be compared with {right.value}"
        help = 'write a quantity without quotes; a mark belongs in a window, as in `after "NAME"`'
    elif sum(not kinds.isdisjoint(family) for family in _FAMILIES) > 1:
        message = f"{left.value} cannot be compared with {right.value}"
        help = PER_NODE_HELP if kinds & {*_OF_NODES} else "convert one side, as with `int(x)`"
    else:
        return
    yield Problem("not-comparable", span, message, help)


def _futile_search(span: Span, part: Kind, whole: Kind) -> Iterator[Problem]:
    if whole in _NUMBERS:
        help = "search a list, a string, a record or a range"
    elif whole in NODE_SETS and part in (*_NUMBERS, Kind.TEXT, Kind.BOOL, Kind.RECORD):
        help = 'write the node without quotes, or search a field, as in `"n1" in nodes(C).name`'
    elif whole is Kind.RECORD and part in (*_NUMBERS, *_LISTS, Kind.BOOL):
        help = "a record contains the names of its fields, and records with some of its fields"
    elif whole is Kind.RANGE and part in (*_LISTS, Kind.RANGE):
        help = "test one value, such as `min(x)` or `max(x)`"
    else:
        return
    message = f"{part.value} is never in {whole.value}"
    yield Problem("not-comparable", span, message, help)


def _doubtful_operand(
    subject: m.Expression, other: m.Expression, kind_of: KindOf
) -> Iterator[Problem]:
    kind = kind_of(subject)
    is_share = other.type == "percent" or kind_of(other) is Kind.SHARE
    has_unit = not is_share and (other.type in QUANTITIES or kind_of(other) is Kind.QUANTITY)
    # 0 is the same in every unit.
    is_zero = 0 in map(constant_folding.number_of, (subject, other))
    if kind in REPORTED and (has_unit or is_share) and not is_zero:
        yield Problem(
            "unstated-unit",
            subject.span,
            f"{kind.value} has no unit, but it is compared with a quantity",
            "multiply it by its unit, as in `took * 1ms > 2s` or `share * 1% >= 99%`",
            # A percentage is a number, so a system may well report 0.99.
            Severity.WARNING if is_share else Severity.ERROR,
        )
    if not constant_folding.known(other):
        return
    value = constant_folding.value_of(other)
    if kind is Kind.OUTCOME and isinstance(value, str) and value not in _OUTCOMES:
        help = 'an outcome is "ok", "fail" or "unknown"'
        yield Problem("impossible-value", other.span, "no call has this outcome", help)
    if value is None and kind is Kind.RESPONSES:
        message, help = f"{kind.value} is never none", "write `all(...)` around the comparison"
        yield Problem("impossible-value", other.span, message, help)
    if value is None and isinstance(subject, m.Apply) and subject.function in _NEVER_NONE:
        message = f"`{subject.function}` never returns none"
        help = "compare its argument with `none`, or a count with 0"
        yield Problem("impossible-value", other.span, message, help)


def _decided_count(operator: m.Operator) -> Iterator[Problem]:
    match operator.op, operator.operands:
        case ("<", (m.Apply() as count, limit)) | (">", (limit, m.Apply() as count)):
            if count.function in _COUNTS and constant_folding.number_of(limit) == 0:
                message = f"`{count.function}` is never below 0"
                yield Problem("impossible-value", operator.span, message, "write `== 0` or `> 0`")


def template_problems(template: m.Template, kind_of: KindOf) -> Iterator[Problem]:
    """Refuse "{db.host}:{db.port}" for several nodes, which would join the hosts and the ports."""
    for part in template.parts:
        if isinstance(part, m.Member) and part.field == "port" and kind_of(part) is Kind.PER_NODE:
            message = "this is a list with the port of each node"
            help = "name one node, as in `db.n1.port`; `db.endpoint` lists each HOST:PORT"
            yield Problem("several-nodes", part.span, message, help)


def truth_problems(condition: m.Expression, kind: Kind, *, is_negated: bool) -> Iterator[Problem]:
    """Check a value that a claim uses as a condition."""
    span = condition.span
    if kind in (*_PLAIN_LISTS, Kind.RANGE):
        message = f"a condition must be true or false, but this is {kind.value}"
        help = "write `all(...)` or `any(...)` around it, or compare its `count(...)`"
        yield Problem("not-a-condition", span, message, help)
    elif kind in (Kind.RESPONSE, Kind.OUTCOME):
        message = f"{kind.value} counts as true even if the call has failed"
        help = "compare a field with the value that you expect, as in `reply.code == 200`"
        yield Problem("untyped-condition", span, message, help)
    elif kind is Kind.RESPONSE_VALUE and not is_negated:
        message = "this may have any type, and the check fails unless it is true or false"
        help = "add `== true`, or `!= none` if the value only has to be there"
        yield Problem("untyped-condition", span, message, help, Severity.WARNING)


def unchanging_condition(condition: m.Condition, kind_of: KindOf) -> Iterator[Problem]:
    """Check a condition that is watched over time. Constant ones are left to `planc lint`."""
    names = []
    for part in m.walk(condition):
        match part:
            case m.CallOutcome() | m.Measure() | m.PythonValue():
                return
            case m.Apply(function=name) if name not in FUNCTIONS or FUNCTIONS[name].needs:
                return
            case m.Reference(means="item"):
                continue
            case m.Reference(known=False):
                if part.means not in ("variable", "loop") or kind_of(part) in _MAY_CHANGE:
                    return
                names.append(part.name)
    if names:
        yield Problem(
            "idle-statement",
            condition.span,
            f"this condition cannot change, because `{names[0]}` keeps the value that it was given",
            "read the node or make the call in the condition itself, or use `expect`",
        )
