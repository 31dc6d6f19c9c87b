"""Classification of expectations as safety properties or service levels.

A planted bug that violates an invariant should be caught by that invariant. If only availability
dropped, the bug was detected by luck, and a changed timeout may hide it. The mutation matrix uses
this classification to distinguish the two cases.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

from planc_runtime.engine.record.claims import Strength
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern
from planc_runtime.history.windows import Window
from planc_runtime.plan.expressions.call_conditions import CallCondition
from planc_runtime.plan.expressions.compound_expr import Both, Negate
from planc_runtime.plan.expressions.expr import (
    Binary,
    Expr,
    NamedValue,
    Var,
    subexpressions,
    without_name,
)
from planc_runtime.plan.statements.cross_service import Agrees, Appears
from planc_runtime.plan.statements.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    HistoryOf,
    IllegalRefused,
    Measure,
    MeasureValue,
    Near,
    NoLogLine,
    NotSlower,
    Reached,
    has_measure,
)
from planc_runtime.plan.values.responses import Holding
from planc_vocabulary.measures import ERROR_MEASURES, MEASURES
lazy from planc_runtime.plan.expressions.call_results import DataResult

SERVED = frozenset(row.label for row in MEASURES.values() if row.better == "higher")
"""Measures that grow with the amount of service."""
OF_NODES = frozenset(row.label for row in MEASURES.values() if row.of_nodes)
"""Measures of a node's own resources and counters. Exceeding their bound indicates a leak."""
MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}


def concern_of(expectation: Any) -> Concern:
    """Return SERVICE for an expectation on a performance measure, and SAFETY otherwise."""
    match expectation:
        case Measure(name=name) if name in OF_NODES:
            return Concern.SAFETY
        case Binary() if refuses_service(expectation):
            return Concern.SAFETY
        case Near(measure=measure):
            return concern_of(measure)
        case Measure() | NotSlower() | NamedValue(known=MeasureValue()):
            return Concern.SERVICE
        case Expr() if any(concern_of(p) is Concern.SERVICE for p in expectation.parts()):
            return Concern.SERVICE
    return Concern.SAFETY


def is_invariant(expectation: Any) -> bool:
    """Return whether a failure of an expectation is a safety violation at any load or size.

    Measures and plain conditions are thresholds instead: `find largest` looks for where they fail.
    """
    match expectation:
        case HistoryIs(holds=holds):
            return holds
        case AcknowledgedWrites(lost=lost):
            return not lost
        case HistoryOf() | NoLogLine() | IllegalRefused() | Appears() | Agrees():
            return True
        case Binary(symbol="==") if refuses_service(expectation):
            return True
    return isinstance(expectation, Expr) and any(map(is_invariant, expectation.parts()))


def strength_of(expectation: Any) -> Strength:
    match expectation:
        case HistoryIs(holds=False) | AcknowledgedWrites(lost=True) | Reached():
            return Strength.WITNESS
        case HistoryIs() | AcknowledgedWrites() | IllegalRefused() | Appears() | Agrees():
            return Strength.INVARIANT
        case Negate(inner=inner) if strength_of(inner) is not Strength.CONDITION:
            return (
                Strength.WITNESS if strength_of(inner) is Strength.INVARIANT else Strength.INVARIANT
            )
        case Both(left=left, right=right):
            claims = {strength_of(left), strength_of(right)}
            return next(each for each in Strength if each in claims)
    return Strength.CONDITION


def limits_errors(expectation: Any) -> bool:
    """Return whether an expectation compares only measures of errors."""
    sides = expectation.parts() if isinstance(expectation, Binary) else ()
    names = {each.name for each in sides if isinstance(each, Measure)}
    return bool(names) and names <= ERROR_MEASURES


def in_window(limit: Binary, window: Window) -> Binary:
    """Return a comparison whose measures cover another window."""
    left, right = (
        replace(each, window=window) if isinstance(each, Measure) else each
        for each in (limit.left, limit.right)
    )
    return Binary(limit.symbol, left, right)


def recovery_limit(expectation: Any) -> tuple[Measure, Any] | None:
    """Return the measure and the limit of an expectation such as `recovery < 10s`."""
    if not isinstance(expectation, Binary):
        return None
    left, symbol, right = expectation.left, expectation.symbol, expectation.right
    if not isinstance(left, Measure):
        left, symbol, right = right, MIRRORED.get(symbol, symbol), left
    if isinstance(left, Measure) and left.name == "recovery" and symbol in ("<", "<="):
        return None if has_measure(right) else (left, right)
    return None


def compares_data(expectation: Any, calls: Sequence[Operation]) -> bool:
    """Return whether an expectation tests the value of a read for equality.

    An overloaded service may fail a read or evict a key, but a wrong value is a safety violation.
    `calls` are the operations that the expectation itself has sent.
    """
    match expectation:
        case CallCondition(has=Binary(symbol="==") as has) if any(map(_is_value, has.parts())):
            sent = map(normalize_operation, calls)
            return bool(calls) and all(o.f == "read" and o.value is not None for o in sent)
        case Binary(symbol="=="):
            return any(map(_is_data, expectation.parts()))
    return False


def _is_value(side: Expr) -> bool:
    return isinstance(side, Var) and side.name == "value"


def _is_data(side: Expr) -> bool:
    if isinstance(side, NamedValue) and isinstance(side.known, Holding):
        return all(map(_is_data, side.known.held))
    return isinstance(side, DataResult)


def refuses_service(wanted: Binary) -> bool:
    """Return whether an upper bound is set on service, as in "a minority acknowledges nothing"."""
    left, symbol, right = wanted.left, wanted.symbol, wanted.right
    if not isinstance(left, Measure):
        left, symbol, right = right, MIRRORED.get(symbol, symbol), left
    if not isinstance(left, Measure) or left.name not in SERVED:
        return False
    right = without_name(right)
    return symbol in ("<", "<=") or (
        symbol == "==" and isinstance(right, int | float) and not right
    )


def measures_in(expectation: Any) -> Iterator[Measure]:
    """Yield the measures that an expectation judges."""
    match expectation:
        case Measure():
            yield expectation
        case Near() | NotSlower():
            yield from measures_in(expectation.measure)
        case Expr():
            for part in expectation.parts():
                yield from measures_in(part)


def has_property(thing: Any) -> bool:
    return any(isinstance(each, HistoryIs | AcknowledgedWrites) for each in subexpressions(thing))
