"""Expectation evaluator, which dispatches to a checker, a measure or a plain condition."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine import conditions
from planc_runtime.engine.verdicts.baselines import not_slower
from planc_runtime.engine.verdicts.combinators import best, negated, worst
from planc_runtime.engine.verdicts.history_checks import acknowledged_writes, history_is
from planc_runtime.engine.verdicts.log_checks import no_log_line, reached
from planc_runtime.engine.verdicts.measure_checks import check_comparison, check_near
from planc_runtime.engine.verdicts.overload_correction import check_with_correction
from planc_runtime.engine.verdicts.window_checks import condition_in_window
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.call_results import per_node
from planc_runtime.plan.compound_expr import Both, Either, Negate
from planc_runtime.plan.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    IllegalRefused,
    Near,
    NoLogLine,
    NotSlower,
    Reached,
    RunExpectation,
)
from planc_runtime.plan.expr import Binary, Expr, describe

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


async def evaluate_expectation(expectation: Any, window: Window | None, stage: Stage) -> Verdict:
    """Return the verdict on an expectation, optionally restricted to a window of the run."""
    match expectation:
        case HistoryIs():
            return await history_is(expectation, window, stage)
        case AcknowledgedWrites():
            return await acknowledged_writes(expectation, stage)
        case IllegalRefused():
            return _illegal(stage)
        case Near():
            return await check_near(expectation, window, stage)
        case NoLogLine():
            return no_log_line(expectation, window, stage)
        case Reached():
            return reached(expectation, window, stage)
        case NotSlower():
            return check_with_correction(partial(not_slower, expectation, window, stage), stage)
        case Negate(inner=inner) if needs_checker(inner):
            return negated(await evaluate_expectation(inner, window, stage))
        case Either(left=left, right=right) if needs_checker(left) or needs_checker(right):
            return best(
                *[await evaluate_expectation(side, window, stage) for side in (left, right)]
            )
        case Both(left=left, right=right) if needs_checker(left) or needs_checker(right):
            return worst(
                *[await evaluate_expectation(side, window, stage) for side in (left, right)]
            )
        case Binary() if needs_checker(expectation):
            return await check_comparison(expectation, window, stage)
    check_now = partial(_condition, expectation, stage)
    if window is None:
        return await check_now()
    return await condition_in_window(expectation, window, stage, check_now)


def needs_checker(thing: Any) -> bool:
    """Return whether an expression refers to the run as a whole."""
    return isinstance(thing, RunExpectation) or (
        isinstance(thing, Expr) and any(needs_checker(part) for part in thing.parts())
    )


def _illegal(stage: Stage) -> Verdict:
    if not stage.explorations:
        wanted = "every illegal transition is refused"
        return Verdict(Result.INCONCLUSIVE, "nothing was explored", wanted)
    return worst(*(found.illegal_verdict() for found in stage.explorations))


# --- conditions ---------------------------------------------------------------------------------


async def _condition(expectation: Any, stage: Stage) -> Verdict:
    found = await conditions.sample_now(per_node(expectation), stage)
    wanted = describe(expectation)
    if found.unseen:
        return conditions.unseen(found, wanted)
    if found.holds is None:
        first, *rest = conditions.evidence(found) or ["it could not be evaluated"]
        return Verdict(Result.FAILED, first, wanted, rest)
    if found.holds:
        passed = Verdict(Result.PASSED, "; ".join(found.seen), wanted)
        return conditions.require_seen_roles(passed, expectation, found.roles, stage)
    measured_text = "; ".join(found.seen) or "it does not hold"
    return Verdict(Result.FAILED, measured_text, wanted)
