"""Expectation evaluator, which dispatches to a checker, a measure or a plain condition."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.engine import conditions
from planc_runtime.engine.verdicts.baselines import not_slower
from planc_runtime.engine.verdicts.histories import acknowledged_writes, history_is
from planc_runtime.engine.verdicts.log_lines import no_log_line, reached
from planc_runtime.engine.verdicts.logic import best, negated, worst
from planc_runtime.engine.verdicts.measures import compared, near
from planc_runtime.engine.verdicts.relief import judged_twice
from planc_runtime.engine.verdicts.windows import condition_in_window
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
from planc_runtime.plan.answers import per_node
from planc_runtime.plan.expectations import (
    AcknowledgedWrites,
    HistoryIs,
    IllegalRefused,
    Judged,
    Near,
    NoLogLine,
    NotSlower,
    Reached,
)
from planc_runtime.plan.expr import Binary, Expr, describe
from planc_runtime.plan.forms import Both, Either, Negate

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage


async def judge(expectation: Any, window: Window | None, stage: Stage) -> Verdict:
    """Return the verdict on an expectation, optionally restricted to a window of the run."""
    match expectation:
        case HistoryIs():
            return await history_is(expectation, window, stage)
        case AcknowledgedWrites():
            return await acknowledged_writes(expectation, stage)
        case IllegalRefused():
            return _illegal(stage)
        case Near():
            return await near(expectation, window, stage)
        case NoLogLine():
            return no_log_line(expectation, window, stage)
        case Reached():
            return reached(expectation, window, stage)
        case NotSlower():
            return judged_twice(partial(not_slower, expectation, window, stage), stage)
        case Negate(inner=inner) if is_judged(inner):
            return negated(await judge(inner, window, stage))
        case Either(left=left, right=right) if is_judged(left) or is_judged(right):
            return best(*[await judge(side, window, stage) for side in (left, right)])
        case Both(left=left, right=right) if is_judged(left) or is_judged(right):
            return worst(*[await judge(side, window, stage) for side in (left, right)])
        case Binary() if is_judged(expectation):
            return await compared(expectation, window, stage)
    check_now = partial(_condition, expectation, stage)
    if window is None:
        return await check_now()
    return await condition_in_window(expectation, window, stage, check_now)


def is_judged(thing: Any) -> bool:
    """Return whether an expression refers to the run as a whole."""
    return isinstance(thing, Judged) or (
        isinstance(thing, Expr) and any(is_judged(part) for part in thing.parts())
    )


def _illegal(stage: Stage) -> Verdict:
    if not stage.explorations:
        wanted = "every illegal transition is refused"
        return Verdict(Result.INCONCLUSIVE, "nothing was explored", wanted)
    return worst(*(found.illegal_verdict() for found in stage.explorations))


# --- conditions ---------------------------------------------------------------------------------


async def _condition(expectation: Any, stage: Stage) -> Verdict:
    found = await conditions.now(per_node(expectation), stage)
    wanted = describe(expectation)
    if found.unseen:
        return conditions.unseen(found, wanted)
    if found.holds is None:
        first, *rest = conditions.evidence(found) or ["it could not be evaluated"]
        return Verdict(Result.FAILED, first, wanted, rest)
    if found.holds:
        passed = Verdict(Result.PASSED, "; ".join(found.seen), wanted)
        return conditions.unless_idle(passed, expectation, found.roles, stage)
    measured_text = "; ".join(found.seen) or "it does not hold"
    return Verdict(Result.FAILED, measured_text, wanted)
