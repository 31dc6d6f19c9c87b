"""Ask a check that has passed again and again, each time with a violation that was invented."""

from __future__ import annotations

import gc
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from random import Random
from typing import Any

from planc_runtime.checkers import HISTORY_CHECKS, Budget
from planc_runtime.checkers.order import invocation
from planc_runtime.checkers.results import UNTESTED
from planc_runtime.history import History, Result, Verdict
from planc_runtime.history.judged import judged_form
from planc_runtime.power.catalogue import Method, method_of
from planc_runtime.power.invention import Invention, Inventor, Recorded
from planc_runtime.power.orders import not_linearizable, not_sequential
from planc_runtime.power.reasons import reason_of
from planc_runtime.power.stretches import until
from planc_runtime.results.power import KEY, Noticed, Power

MOST = 50
"""Violations that are counted."""
_STATES = 20_000
"""That one of them may take to be judged."""
_LEAST_WORK = 40_000
_SHARE_OF_WORK = 0.1
"""Work is counted in operations that are judged, never in time, so that on the simulator a verdict
is a function of the seed. Long histories are allowed more of it, in proportion."""
_BEGINNING = 4_000
"""Operations that are enough to look for places in, where there are any."""
_WITHOUT_EVIDENCE = {"linearizable": not_linearizable, "sequential": not_sequential}
_EACH = 100
"""What judging costs however little is judged, in operations."""
_STATE = 5
"""What a state costs that is searched, in the same."""


def with_power(
    name: str,
    verdict: Verdict,
    history: History,
    *,
    options: Mapping[str, Any],
    rng: Random,
    budget: Budget | None = None,
) -> Verdict:
    """Return a verdict of "passed" with its power, or inconclusive where it has none.

    Any other verdict comes back as it is: it needs no proof that something could be seen. One by
    which the check itself says that nothing could be wrong is told the reason.
    """
    method = method_of(name, history, options)
    if method is not None and (judged := verdict.data.get(UNTESTED)):
        reason = reason_of(history, method.nowhere)
        said = judged if isinstance(judged, str) else verdict.measured
        return replace(verdict, measured=f"{said}, which proves nothing: {reason}")
    if verdict.result is not Result.PASSED or method is None:
        return verdict
    power = measure(name, method, history, options, rng, budget or Budget())
    if options.get("faults") and not power.invented:
        # No final read spans a fault. Whether another read does is for `spans` to decide.
        return verdict
    data = {**verdict.data, KEY: power.data()}
    if power.noticed:
        return replace(verdict, measured=f"{verdict.measured}; {power}", data=data)
    reason = str(power) if power.invented else reason_of(history, method.nowhere)
    measured = f"{verdict.measured}, which proves nothing: {reason}"
    return Verdict(Result.INCONCLUSIVE, measured, wanted=verdict.wanted, data=data)


def measure(
    name: str,
    method: Method,
    history: History,
    options: Mapping[str, Any],
    rng: Random,
    budget: Budget,
) -> Power:
    """Count how many invented violations a check notices, in a long history near its beginning."""
    # A model of the user's own knows the client's words, and no others.
    form = (lambda part: part) if callable(options.get("model")) else judged_form
    parts = [history]
    if method.early and len(history) > 2 * _BEGINNING:
        first = history.operations[:_BEGINNING]
        parts.insert(0, History(until(first, invocation(first[-1]))))
    work = max(_LEAST_WORK, _SHARE_OF_WORK * len(history))
    power = Power(())
    for part in parts:
        recorded = Recorded(form(part).operations, options, rng)
        for inventors in filter(None, (method.inventors, method.otherwise)):
            power = _measure(name, inventors, recorded, budget, work)
            if power.noticed:
                return power
    return power


def _measure(
    name: str, inventors: Sequence[Inventor], recorded: Recorded, budget: Budget, work: float
) -> Power:
    noticed: Counter[str] = Counter()
    invented: Counter[str] = Counter()
    collects = gc.isenabled()
    gc.disable()  # What is made here is short-lived, and a large history long to look through.
    try:
        for invention in inventions(inventors, recorded):
            states = budget.part(_STATES)
            seen = notices(name, invention, recorded.options, states)
            work -= _EACH + len(invention.operations) + _STATE * states.spent
            noticed[invention.kind] += seen
            # One that may be lawful counts only where it is shown to be none.
            invented[invention.kind] += seen or invention.certain
            if invented.total() >= MOST or work <= 0:
                break
    finally:
        if collects:
            gc.enable()
    return Power(tuple(Noticed(kind, noticed[kind], n) for kind, n in invented.items() if n))


def inventions(inventors: Iterable[Inventor], recorded: Recorded) -> Iterator[Invention]:
    """Yield an invention of each kind, and another one, until none has any left."""
    left = [invent(recorded) for invent in inventors]
    while left:
        for kind in list(left):
            invention = next(kind, None)
            if invention is None:
                left.remove(kind)
            else:
                yield invention


def notices(name: str, invention: Invention, options: Mapping[str, Any], budget: Budget) -> bool:
    """Say whether a check finds fault with an invention: one that is open notices nothing."""
    latest = {operation.index: operation for operation in invention.operations}
    history = History([latest[index] for index in sorted(latest)])
    told = {**options, **invention.options}
    if name in _WITHOUT_EVIDENCE:
        return _WITHOUT_EVIDENCE[name](history, told, budget)
    return HISTORY_CHECKS[name](history, options=told, budget=budget).result is Result.FAILED
