"""Judge an expectation: by a checker, by a measure, or as a plain condition."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from planc_runtime.checkers import (
    NEED_FINAL_READS,
    NEED_FINAL_READS_OF_EACH_NODE,
)
from planc_runtime.checkers.values import canonical
from planc_runtime.checkers.windowed import windowed
from planc_runtime.engine import conditions
from planc_runtime.engine.escapes import find_escape
from planc_runtime.engine.verdicts.baselines import not_slower
from planc_runtime.engine.verdicts.checked import checked
from planc_runtime.engine.verdicts.finals import read_called, read_finals
from planc_runtime.engine.verdicts.log_lines import no_log_line, reached
from planc_runtime.engine.verdicts.measures import compared, near
from planc_runtime.engine.verdicts.periods import no_mark, shared_history
from planc_runtime.engine.verdicts.relief import judged_twice
from planc_runtime.engine.verdicts.windows import condition_in_window, unless_silent
from planc_runtime.history.history import History
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import Window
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
from planc_vocabulary.windows import IN_A_WINDOW

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

LOST = "no-acknowledged-write-lost"
_STRETCHED = "a change from outside the window is shown as a client of its own, and may end later"
OPPOSITE = {
    Result.PASSED: Result.FAILED,
    Result.FAILED: Result.PASSED,
    Result.INCONCLUSIVE: Result.INCONCLUSIVE,
}


async def judge(expectation: Any, window: Window | None, stage: Stage) -> Verdict:
    """Return the verdict on an expectation, over a window of the run where one is named."""
    match expectation:
        case HistoryIs():
            return await _history(expectation, window, stage)
        case AcknowledgedWrites():
            return await _acknowledged(expectation, stage)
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
            return _negated(await judge(inner, window, stage))
        case Either(left=left, right=right) if is_judged(left) or is_judged(right):
            return _best(*[await judge(side, window, stage) for side in (left, right)])
        case Both(left=left, right=right) if is_judged(left) or is_judged(right):
            return _worst(*[await judge(side, window, stage) for side in (left, right)])
        case Binary() if is_judged(expectation):
            return await compared(expectation, window, stage)
    check_now = partial(_condition, expectation, stage)
    if window is None:
        return await check_now()
    return await condition_in_window(expectation, window, stage, check_now)


def is_judged(thing: Any) -> bool:
    """Say whether an expression speaks of the run as a whole."""
    return isinstance(thing, Judged) or (
        isinstance(thing, Expr) and any(is_judged(part) for part in thing.parts())
    )


# --- histories ----------------------------------------------------------------------------------


async def _history(wanted: HistoryIs, window: Window | None, stage: Stage) -> Verdict:
    if wanted.prop in NEED_FINAL_READS | NEED_FINAL_READS_OF_EACH_NODE:
        await read_finals(stage, each_node=wanted.prop in NEED_FINAL_READS_OF_EACH_NODE)
    history = shared_history(wanted.workload, stage)
    if window is not None:
        if wanted.prop not in IN_A_WINDOW:
            return Verdict(Result.INCONCLUSIVE, f"{wanted.prop} needs the whole run", wanted.prop)
        # Calls before and after the load belong to a window as well.
        timeline = replace(stage.timeline(), start=0.0, end=stage.world.now())
        own = ":" in (wanted.model or "")
        try:
            history = windowed(history, timeline, window, wanted.prop, own_model=own)
        except KeyError as missing:
            return Verdict(Result.INCONCLUSIVE, no_mark(missing), wanted.prop)
        if not len(history):
            return Verdict(Result.INCONCLUSIVE, f"no operation was made {window}", wanted.prop)
    if wanted.model is not None and ":" in wanted.model:
        verdict = await _by_own_model(wanted.prop, history, wanted.model, stage)
    else:
        options = {} if wanted.model is None else {"model": wanted.model}
        verdict = checked(wanted.prop, history, options, stage)
    if window is not None and verdict.result is Result.FAILED:
        verdict = replace(verdict, evidence=[*verdict.evidence, _STRETCHED])
    if window is not None:
        verdict = unless_silent(verdict, shared_history(wanted.workload, stage), window, stage)
    return verdict if wanted.holds else _weakness(verdict, f"not {wanted.prop}")


async def _by_own_model(prop: str, history: History, reference: str, stage: Stage) -> Verdict:
    """Judge by a function of the author's, `module:function`, which runs where his Python does."""
    verdict = await stage.authors.judge(prop, history, reference, stage.folders())
    if verdict is not None:
        return verdict
    return checked(prop, history, {"model": find_escape(reference, stage.folders())}, stage)


def _weakness(verdict: Verdict, wanted: str) -> Verdict:
    """Turn a verdict round: a known weakness must show, and its evidence is what was wanted."""
    return replace(verdict, result=OPPOSITE[verdict.result], wanted=wanted)


async def _acknowledged(wanted: AcknowledgedWrites, stage: Stage) -> Verdict:
    unavailable = await read_finals(stage)
    called = [] if unavailable and stage.workloads else await read_called(stage)
    if unavailable is not None and not called:
        return Verdict(Result.INCONCLUSIVE, unavailable, wanted.describe())
    verdicts = [_of_calls(each, stage) for each in called]
    if stage.workloads:
        keys = {canonical(operation.key) for each in called for operation in each}
        rest = (
            stage.history.where(
                lambda o: bool(o.workload) or o.f == "final_read" or canonical(o.key) not in keys
            )
            if keys
            else stage.history
        )
        verdicts.insert(0, checked(LOST, rest, {}, stage))
    verdict = _worst(*verdicts)
    return _weakness(verdict, wanted.describe()) if wanted.lost else verdict


def _of_calls(history: History, stage: Stage) -> Verdict:
    """Judge what calls wrote. They have no places in the history that a report could point at."""
    verdict = checked(LOST, history, {}, stage)
    data = {k: v for k, v in verdict.data.items() if k not in ("operations", "evidence")}
    return replace(verdict, measured=f"of what calls wrote: {verdict.measured}", data=data)


def _illegal(stage: Stage) -> Verdict:
    if not stage.explorations:
        wanted = "every illegal transition is refused"
        return Verdict(Result.INCONCLUSIVE, "nothing was explored", wanted)
    return _worst(*(found.illegal_verdict() for found in stage.explorations))


# --- conditions ---------------------------------------------------------------------------------


async def _condition(expectation: Any, stage: Stage) -> Verdict:
    found = await conditions.now(expectation, stage)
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


def _negated(verdict: Verdict) -> Verdict:
    return replace(verdict, result=OPPOSITE[verdict.result], wanted=f"not {verdict.wanted}")


_WORST_FIRST = (Result.FAILED, Result.INCONCLUSIVE, Result.PASSED)


def _worst(*verdicts: Verdict) -> Verdict:
    return min(verdicts, key=lambda verdict: _WORST_FIRST.index(verdict.result))


def _best(*verdicts: Verdict) -> Verdict:
    return max(verdicts, key=lambda verdict: _WORST_FIRST.index(verdict.result))
