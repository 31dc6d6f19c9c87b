"""Search for the checks that demand that something happens, which a harsher test makes easier.

More load and more faults can only add counterexamples to "no request fails". But they help a
check such as "some request is refused" or "100 jobs are done".
"""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.analysis.expressions.constant_folding import number_of
from planc_vocabulary.measures import MEASURES

_FIRST_ERROR = 400
_OPPOSITE = {"<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "=="}
_MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}


def demands_an_event(parts: Sequence[m.Part]) -> bool:
    """Return whether a scenario has such a check, or reads requests in a way that may be one."""
    forbidding: set[int] = set()
    for part in parts:
        match part:
            case m.CallOutcome(form="fails" | "late") | m.ExpectHistory(negated=True):
                return True
            case m.ExpectReached():
                return True
            case m.ExpectMeasure() if not demands_good_value(part):
                return True
            case m.For(values=values):
                forbidding.update(_lists_of(values))
        for claim, holds in _claims_of(part):
            if _is_lower_limit(claim, holds=holds) or (holds and _is_error_status(claim)):
                return True
            forbidding.update(_forbidding_lists(claim, holds=holds))
    return any(_is_requests(each) and id(each) not in forbidding for each in parts)


def has_observed_limit(parts: Sequence[m.Part]) -> bool:
    """Return whether a limit comes from the run, as `2 * usual` does, and may move with it."""
    binds = (each for each in parts if isinstance(each, m.Bind))
    names = {each.name for each in binds if number_of(each.value) is None}

    def is_observed(value: m.Expression | None) -> bool:
        return any(
            isinstance(each, m.Measure | m.Member | m.Apply)
            or (isinstance(each, m.Reference) and (each.name in names or each.means == "parameter"))
            for each in m.walk(value)
        )

    return any(
        is_observed(each.value)
        if isinstance(each, m.ExpectMeasure)
        else isinstance(each, m.Operator)
        and each.op in _MIRRORED
        and all(map(is_observed, each.operands))
        for each in parts
    )


def demands_good_value(bound: m.ExpectMeasure) -> bool:
    """Return whether a limit is on the side on which a measure gets worse."""
    is_higher_better = MEASURES[bound.measure.name].better == "higher"
    if bound.form in ("baseline", "within") or is_perfect(bound):
        return bound.form != "within" or is_higher_better
    return bound.form in ((">", ">=") if is_higher_better else ("<", "<="))


def is_perfect(bound: m.ExpectMeasure) -> bool:
    """Return whether a limit allows no bad operation at all, so that nothing can dilute one."""
    row = MEASURES[bound.measure.name]
    if row.better == "higher":
        return row.type == "percent" and number_of(bound.value) == 1 and bound.form in ("==", ">=")
    return number_of(bound.value) == 0 and bound.form in ("==", "<=")


def _claims_of(part: m.Part) -> Iterator[tuple[m.Part, bool]]:
    """Yield the simple conditions of a check, each with whether it must hold or must not."""
    if isinstance(part, m.ExpectCondition | m.Eventually | m.Stays | m.Always | m.Never):
        yield from _claims(part.condition, holds=not isinstance(part, m.Never))
    elif isinstance(part, m.WaitUntil | m.RepeatUntil):
        yield from _claims(part.condition, holds=True)


def _claims(condition: m.Part | None, *, holds: bool) -> Iterator[tuple[m.Part, bool]]:
    match condition:
        case m.CallOutcome(has=inner):
            yield from _claims(inner, holds=holds)
        case m.Operator(op="and" | "or" | "not"):
            for each in condition.operands:
                yield from _claims(each, holds=holds != (condition.op == "not"))
        case m.Part():
            yield condition, holds


def _comparison(claim: m.Part, *, holds: bool) -> tuple[m.Expression, str, float | None] | None:
    """Return the observed side of a comparison, the required relation, and a constant limit."""
    match claim:
        case m.Operator(op=op, operands=(left, right)) if op in _OPPOSITE:
            op = op if holds else _OPPOSITE[op]
            if number_of(left) is not None:
                left, op, right = right, _MIRRORED.get(op, op), left
            return left, op, number_of(right)
    return None


def _is_lower_limit(claim: m.Part, *, holds: bool) -> bool:
    """A limit on a measure or on a number of nodes has its own rules."""
    match _comparison(claim, holds=holds):
        case m.Measure(name=name), op, _:
            return op not in ((">", ">=") if MEASURES[name].better == "higher" else ("<", "<="))
        case m.Apply(function="count" | "len", arguments=(counted,)), _, _ if (
            counted.type == "nodes"
        ):
            return False
        case _, op, _:
            return op in (">", ">=")
    searches_log = any(
        getattr(e, "function", getattr(e, "field", "")) == "log" for e in m.walk(claim)
    )
    return holds and searches_log


def _is_error_status(claim: m.Part) -> bool:
    match claim:
        case m.Operator(op="==" | "in", operands=(m.Reference() | m.Member() as subject, wanted)):
            name = subject.field if isinstance(subject, m.Member) else subject.name
            statuses = (number_of(e) or 0 for e in m.walk(wanted) if isinstance(e, m.Constant))
            return name in ("code", "status") and min(statuses, default=0) >= _FIRST_ERROR
    return False


def _forbidding_lists(claim: m.Part, *, holds: bool) -> Iterator[int]:
    """Yield the identities of the lists to which another item can only add a counterexample."""
    match claim, _comparison(claim, holds=holds):
        case m.Apply(function=function, arguments=(items,)), _:
            if function == ("all" if holds else "any"):
                yield from _lists_of(items)
        case _, (m.Apply(function="count" | "len", arguments=(items,)), op, limit):
            if limit is not None and (op in ("<", "<=") or (op, limit) == ("==", 0)):
                yield from _lists_of(items)


def _lists_of(items: m.Expression) -> Iterator[int]:
    """Yield the identities of the lists from which an expression takes each item by itself."""
    yield id(items)
    match items:
        case m.Comprehension():
            for loop in items.loops:
                yield from _lists_of(loop.values)
        case m.Member(value=inner) | m.Operator(operands=(inner, m.Constant()), type="bool"):
            yield from _lists_of(inner)


def _is_requests(part: m.Part) -> bool:
    return isinstance(part, m.Apply) and part.function == "requests_of"
