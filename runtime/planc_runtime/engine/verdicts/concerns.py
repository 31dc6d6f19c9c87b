"""What an expectation is about: a guarantee, or how well the system serves.

A planted bug that breaks a guarantee should be caught by the guarantee. Where only availability
fell, the bug was met by chance, and the next change of a timeout may hide it. The mutation matrix
tells the two apart by what is decided here.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from planc_runtime.errors import StepFailed
from planc_runtime.history.judged import judged_operation
from planc_runtime.history.operation import Operation
from planc_runtime.history.verdict import Concern
from planc_runtime.plan.answers import CommonAnswer, DataAnswer
from planc_runtime.plan.endings import Ends
from planc_runtime.plan.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    HistoryOf,
    IllegalRefused,
    Measure,
    Near,
    NoLogLine,
    NotSlower,
)
from planc_runtime.plan.expr import Binary, Expr, Var

SERVED = frozenset(
    {"availability", "availability over time", "goodput", "throughput", "throughput in bytes"}
)
"""Measures that grow with what is served."""
OF_NODES = frozenset({"metric", "memory growth", "open files", "open files growth"})
"""What nodes hold and count themselves: a bound of it is broken by a leak, not by bad luck."""
MIRRORED = {"<": ">", "<=": ">=", ">": "<", ">=": "<="}


class NeverCame(StepFailed):
    """What a step waited for did not come about in its time."""


def concern_of(expectation: Any) -> Concern:
    """Return what a final expectation is about: SAFETY, or SERVICE as soon as a number is."""
    match expectation:
        case Measure(name=name) if name in OF_NODES:
            return Concern.SAFETY
        case Binary() if refuses_service(expectation):
            return Concern.SAFETY
        case Near(measure=measure):
            return concern_of(measure)
        case Measure() | NotSlower():
            return Concern.SERVICE
        case Expr() if any(concern_of(p) is Concern.SERVICE for p in expectation.parts()):
            return Concern.SERVICE
    return Concern.SAFETY


def is_guarantee(expectation: Any) -> bool:
    """Say whether a failure of an expectation is a safety violation at any load or size.

    Measures and plain conditions are thresholds instead: `find largest` looks for where they fail.
    """
    match expectation:
        case HistoryIs(holds=holds):
            return holds
        case AcknowledgedWrites(lost=lost):
            return not lost
        case HistoryOf() | NoLogLine() | IllegalRefused():
            return True
        case Binary(symbol="==") if refuses_service(expectation):
            return True
    return isinstance(expectation, Expr) and any(map(is_guarantee, expectation.parts()))


def compares_data(expectation: Any, calls: Sequence[Operation]) -> bool:
    """Say whether an expectation tests a value that a read found for equality.

    An overloaded service may fail a read or evict a key, but another value is a safety violation.
    `calls` are the operations that the expectation itself has sent.
    """
    match expectation:
        case Ends(has=Binary(symbol="==") as has) if any(map(_is_value, has.parts())):
            sent = map(judged_operation, calls)
            return bool(calls) and all(o.f == "read" and o.value is not None for o in sent)
        case Binary(symbol="=="):
            return any(map(_is_data, expectation.parts()))
    return False


def _is_value(side: Expr) -> bool:
    return isinstance(side, Var) and side.name == "value"


def _is_data(side: Expr) -> bool:
    if isinstance(side, CommonAnswer):
        return all(map(_is_data, side.parts()))
    return isinstance(side, DataAnswer)


def refuses_service(wanted: Binary) -> bool:
    """Say whether service is bounded from above: "a minority acknowledges nothing" is safety."""
    left, symbol, right = wanted.left, wanted.symbol, wanted.right
    if not isinstance(left, Measure):
        left, symbol, right = right, MIRRORED.get(symbol, symbol), left
    if not isinstance(left, Measure) or left.name not in SERVED:
        return False
    return symbol in ("<", "<=") or (
        symbol == "==" and isinstance(right, int | float) and not right
    )
