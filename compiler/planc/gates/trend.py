"""Whether the system becomes slower from run to run, by what the reports say of earlier ones."""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from planc.gates.thresholds import Gate, GateVerdict, percent

Told = dict[str, Any]
"""A measure's course, or one of its comparisons, as summary.json has it."""

_HELP = "9 runs with one backend and stretch are needed; keep reports/trends.sqlite between them"
_MEASURE = "a plan measures what it expects, as in `expect p99 latency < 250ms`"
_ACCEPT = "where that is meant to be, `planc run --new-baseline` makes it the measure"
_ALARMING = 2
"""Times as bad as is allowed. Of many measures, one is always a little beyond it by chance."""


def trend(reports: Path, share: float) -> Gate:
    """Judge where measures of time and of rate go: none may certainly be worse by more."""
    wanted = f"no measure worse than before by more than {percent(share)}"
    found, trouble = _courses(reports)
    told = [each for each in found if each.get("interval")]
    if trouble:
        return Gate("trend", GateVerdict.UNKNOWN, "earlier runs are not known", wanted, [trouble])
    if not found:
        return Gate(
            "trend", GateVerdict.UNKNOWN, "no time or rate was measured", wanted, [_MEASURE]
        )
    if not told:
        most = max(each.get("runs", 0) for each in found)
        few = "1 run is" if most == 1 else f"{most} runs are"
        return Gate("trend", GateVerdict.UNKNOWN, f"{few} too few to compare", wanted, [_HELP])
    of = f"of {len(told)} measure{'' if len(told) == 1 else 's'}"
    new = [f"{_name(each)}: not judged, {each['runs']} of 9 runs are there"
           for each in found if not each.get("interval")]  # fmt: skip
    more = f"; {len(new)} more with too few runs" if new else ""
    if worse := list(_lines(told, lambda each: _is_worse(each, share) and not each.get("by_seed"))):
        measured = f"{len(worse)} {of} worse{more}"
        return Gate("trend", GateVerdict.FAILED, measured, wanted, [*worse, _ACCEPT, *new])
    if unsure := list(_lines(told, lambda each: _is_doubtful(each, share))):
        measured = f"{len(unsure)} {of} may be worse, which is not certain{more}"
        return Gate("trend", GateVerdict.UNKNOWN, measured, wanted, [*unsure, *new])
    if sudden := list(_sudden(told, share)):
        measured = f"{len(sudden)} {of} worse in this run, which more runs must confirm{more}"
        return Gate("trend", GateVerdict.UNKNOWN, measured, wanted, [*sudden, _ACCEPT, *new])
    return Gate("trend", GateVerdict.PASSED, f"none {of} certainly worse{more}", wanted, new)


def _courses(reports: Path) -> tuple[list[Told], str]:
    """Return the measures of this run, and what kept them from being compared."""
    try:
        summary = json.loads((reports / "summary.json").read_text(encoding="utf-8"))
        return list(summary.get("trends", [])), summary.get("trends_trouble", "")
    except (OSError, ValueError):
        return [], "summary.json of this run can't be read"


def _is_worse(course: Told, share: float) -> bool:
    low, high = course["interval"]
    if course["better"] == "higher":
        return high is not None and bool(high < 1 - share)
    # What was nothing before has grown without bound, which JSON has as a word.
    return float(low) > 1 + share


def _is_doubtful(course: Told, share: float) -> bool:
    """Say whether it looks too bad for a green: far worse, or worse than ever in several runs."""
    lately = course.get("lately") or 1
    in_a_row = lately < 1 - share if course["better"] == "higher" else lately > 1 + share
    return in_a_row or _is_worse(course, share) or _is_alarming(course, share)


def _is_alarming(course: Told, share: float) -> bool:
    times: float = math.inf if course["ratio"] is None else course["ratio"]
    if course["better"] == "higher":
        return times * _ALARMING <= 1 - share
    return times >= _ALARMING * (1 + share)


def _lines(courses: Sequence[Told], is_bad: Callable[[Told], bool]) -> Iterator[str]:
    """Yield a line for each measure that is bad beside the runs before, or beside the first."""
    for course in courses:
        if is_bad(course):
            yield _line(course, "before")
        elif (first := course.get("since_first")) and is_bad(course | first):
            yield _line(course | first, "in its first five runs")


def _sudden(courses: Sequence[Told], share: float) -> Iterator[str]:
    """Name the measures that this run made worse. One run is no proof, but it must not pass."""
    for course in courses:
        before, last = course.get("before"), course.get("last")
        if before is None or last is None or last == before:
            continue
        alone = course | {
            "ratio": last / before if before else None,
            "change": "",
            "by_seed": False,
        }
        jump = course.get("jump")
        if jump is None:
            is_worse = _is_alarming(alone, share)
        else:
            beyond = jump < 1 - share if course["better"] == "higher" else jump > 1 + share
            is_worse = beyond or _is_alarming(alone, share)
        if is_worse:
            yield f"{_line(alone, 'before')} in this run"


def _line(course: Told, when: str) -> str:
    times = course["ratio"]
    much = "far above" if times is None else f"{times:.3g} times"
    change = f", {course['change']}" if course.get("change") else ""
    seed = "; the seed may be why" if course.get("by_seed") else ""
    return f"{_name(course)}: {much} what it was {when}{change}{seed}"


def _name(course: Told) -> str:
    title = f"{course['title']}: " if course.get("title") else ""
    return f"{course['plan']}: {title}{course['text'].removeprefix('expect ')}"
