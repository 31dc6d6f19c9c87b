"""The least of a case that still breaks the same guarantee."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from random import Random

from planc.hunt.base_scenario import CHECKS, in_one_line
from planc.hunt.parameter_variation import scaled, with_nodes
from planc.hunt.plan_printer import Case
from planc.hunt.schedule import Strike, end_of, in_whole_seconds

Fails = Callable[[Case], bool]

SEEDS = 2
"""Seeds that a smaller case is tried with: what is drawn from one changes with the case."""
FEW = 3
"""Faults that a reader takes in at a glance."""
_EXCERPTS = 150
"""Runs in which a failure that hangs on its timing may come again of fewer faults."""
_LEAST = {"keys": 1, "clients": 2, "rate": 10, "operations": 10}
"""Of a load that still proves something once the bug is mended."""
_TAIL = 1000
"""Milliseconds of load behind the last fault in which harm may show."""


def shrink(case: Case, fails: Fails, broken: str = "") -> Case:
    """Return a smaller case that fails; `case` itself does. `broken` is what it breaks."""
    case = _beginning(case, fails)
    case = _first(_shorter(case), fails, 1) or case
    case = _fewer(case, fails)
    random, left = Random(case.seed), _EXCERPTS
    while len(case.strikes) > FEW and (left := left - 1):
        if fails(excerpt := _excerpt(case, random)):
            case = _fewer(excerpt, fails)
    for smaller in (_unchained, _earlier, _fewer_nodes):
        case = _first(smaller(case), fails) or case
    for at in range(len(case.strikes)):
        case = _first(_briefer(case, at), fails, 1) or case
    case = _first(_shorter(case), fails) or case
    for word in _LEAST:
        case = _first(_less(case, word), fails, 1) or case
    return _first(_asking_less(case, broken), fails, 1) or case


def _first(cases: Iterable[Case], fails: Fails, seeds: int | None = None) -> Case | None:
    for case in cases:
        for seed in range(case.seed, case.seed + (seeds or SEEDS)):
            if fails(tried := replace(case, seed=seed)):
                return tried
    return None


def _beginning(case: Case, fails: Fails) -> Case:
    """Leave out what comes after the harm is done, by halving: all before stays as it was."""
    low, high = 0, len(case.strikes)
    while low < high:
        middle = (low + high) // 2
        if fails(replace(case, strikes=case.strikes[:middle])):
            high = middle
        else:
            low = middle + 1
    return replace(case, strikes=case.strikes[:high])


def _fewer(case: Case, fails: Fails) -> Case:
    """Leave out faults: all but the last, which did the harm; then halves, and at last each."""
    if len(case.strikes) > 1 and (
        alone := _first([replace(case, strikes=case.strikes[-1:])], fails)
    ):
        return alone
    size = len(case.strikes) // 2
    while size:
        at = len(case.strikes) - 1
        while at > 0:
            less = case.strikes[: max(0, at - size)] + case.strikes[at:]
            case, at = _first([replace(case, strikes=less)], fails) or case, at - size
        size //= 2
    return _first([replace(case, strikes=case.strikes[:-1])][: len(case.strikes)], fails, 1) or case


def _excerpt(case: Case, random: Random) -> Case:
    """Return the last few faults as a short run of their own, with a new seed."""
    stay = [each for each in case.strikes if not each.lasts and (each.own or "links" in each.words)]
    stay = stay if len(stay) < len(case.strikes) - 1 else []
    rest = [each for each in case.strikes if each not in stay]
    few = rest[-min(random.choice((2, 2, 3, 3, 4, 5)), len(rest) - 1) :]
    moved = [replace(each, at=each.at - few[0].at + rest[0].at) for each in few]
    return replace(_with(case, [*stay, *moved]), seed=random.randrange(10_000))


def _with(case: Case, strikes: Sequence[Strike]) -> Case:
    """Return a case with other faults, and as much load behind them."""
    saved = (end_of(case.strikes) - end_of(strikes)) // 1000 * 1000
    length = case.length and max(
        case.length - saved, in_whole_seconds(max(each.at for each in strikes) + 1)
    )
    return replace(case, strikes=tuple(strikes), length=length)


def _shorter(case: Case) -> Iterator[Case]:
    """End the load earlier, in whole seconds."""
    for tail in (_TAIL, 3 * _TAIL):
        if (length := in_whole_seconds(end_of(case.strikes) + tail)) < (case.length or 0):
            yield replace(case, length=length)


def _unchained(case: Case) -> Iterator[Case]:
    if any(each.chained for each in case.strikes) and not any(each.waits for each in case.strikes):
        yield replace(case, strikes=tuple(replace(each, chained=False) for each in case.strikes))


def _earlier(case: Case) -> Iterator[Case]:
    """Let the faults begin after one second, or two."""
    begins = min((each.at for each in case.strikes if each.at), default=0)
    for first in (1000, 2000):
        if begins and (begins > first or begins < first == 1000):
            moved = [
                replace(each, at=each.at and each.at - begins + first) for each in case.strikes
            ]
            yield _with(case, moved)


def _briefer(case: Case, at: int) -> Iterator[Case]:
    """Let a fault last less long, or for a time that is easier to read."""
    strike = case.strikes[at]
    unit = next(each for each in (500, 100, 10, 1, 0) if each <= strike.lasts)
    for lasts in dict.fromkeys(strike.lasts // part // unit * unit for part in (4, 2, 1) if unit):
        if 0 < lasts < strike.lasts:
            new = replace(strike, lasts=lasts)
            yield replace(case, strikes=(*case.strikes[:at], new, *case.strikes[at + 1 :]))


def _fewer_nodes(case: Case) -> Iterator[Case]:
    """Take three nodes of an odd number: even ones are sized by other rules than majorities."""
    count = len(case.start.arenas[0].nodes)
    if count > FEW and count % 2 and (start := with_nodes(case.start, FEW)) != case.start:
        yield replace(case, start=start)


def _less(case: Case, word: str) -> Iterator[Case]:
    for part in (8, 2):
        start = scaled(case.start, word, partial(_divided, part, _LEAST[word]))
        if start != case.start:
            yield replace(case, start=start)


def _divided(part: int, least: int, count: int) -> int:
    return max(min(count, least), count // part)


def _asking_less(case: Case, broken: str) -> Iterator[Case]:
    """Leave out what holds: of so little load it may be inconclusive once the bug is mended."""
    start, promises = case.start, tuple(each for each in case.promises if each == broken)
    steps = tuple(each for at, each in enumerate(start.steps)
                  if at <= start.struck or not str(each).startswith("expect")
                  or in_one_line(str(each)).startswith(broken))  # fmt: skip
    less = replace(case, promises=promises, start=replace(start, steps=steps))
    if less != case and broken.startswith(CHECKS):
        yield less
