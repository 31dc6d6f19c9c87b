"""Whether the system becomes slower from run to run, by what the reports say of earlier ones."""

from __future__ import annotations

import json
import math
from pathlib import Path
from typing import Any

from planc.cli.running.gate import Gate, State, percent

_HELP = "9 runs are needed; keep reports/trends.sqlite between them"
_ALARMING = 2
"""Times as bad as is allowed. Of many measures, one is always a little beyond it by chance."""


def trend(reports: Path, share: float) -> Gate:
    """Judge where measures of time and of rate go: none may certainly be worse by more."""
    wanted = f"no measure worse than before by more than {percent(share)}"
    found = _courses(reports)
    told = [each for each in found if each.get("interval")]
    if not told:
        most = max((each.get("runs", 0) for each in found), default=0)
        nothing = f"{most} runs are too few to compare" if found else "nothing was measured twice"
        return Gate("trend", State.UNKNOWN, nothing, wanted, [_HELP])
    worse = [_line(each) for each in told if _is_worse(each, share)]
    if not worse and (alarming := [_line(each) for each in told if _is_alarming(each, share)]):
        unsure = f"{len(alarming)} of {len(told)} measures look far worse, but runs differ too much"
        return Gate("trend", State.UNKNOWN, unsure, wanted, alarming)
    state = State.FAILED if worse else State.PASSED
    return Gate("trend", state, f"{len(worse) or 'none'} of {len(told)} measures", wanted, worse)


def _courses(reports: Path) -> list[dict[str, Any]]:
    try:
        summary = json.loads((reports / "summary.json").read_text(encoding="utf-8"))
        return list(summary.get("trends", []))
    except (OSError, ValueError):
        return []


def _is_worse(course: dict[str, Any], share: float) -> bool:
    low, high = course["interval"]
    if course["better"] == "higher":
        return high is not None and bool(high < 1 - share)
    return bool(low > 1 + share)


def _is_alarming(course: dict[str, Any], share: float) -> bool:
    times: float = math.inf if course["ratio"] is None else course["ratio"]
    if course["better"] == "higher":
        return times * _ALARMING <= 1 - share
    return times >= _ALARMING * (1 + share)


def _line(course: dict[str, Any]) -> str:
    times = course["ratio"]
    much = "without bound" if times is None else f"{times:.3g} times"
    return f"{course['plan']}  {course['text'].removeprefix('expect ')}: {much} what it was before"
