"""A scenario that failed, as a case of a hunt: the same load, with each fault when it struck."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from planc.hunt.base_scenario import Start
from planc.hunt.plan_printer import Case
from planc.hunt.schedule import Strike
from planc.hunt.state_coverage import events_in
from planc_vocabulary.simulator_versions import CURRENT

_CALL = r"\w+\((?:[^()]|\([^()]*\))*\)"
_DRAWN = re.compile(rf"\bany \d+ of (?:{_CALL}|[\w.]+)|\b(?!leader\b){_CALL}")
"""Targets that may be others in the next run."""


def recorded(start: Start, folder: Path, seed: int, bug: str | None) -> Case | None:
    """Return what happened; None where faults struck before the load, or no load ran."""
    try:
        summary = json.loads((folder / "summary.json").read_text(encoding="utf-8"))
        faults = summary["faults"]
    except (OSError, ValueError, KeyError):
        return None
    loads = list(_loads(folder))
    strikes = [each for each in faults if each["start"] is not None]
    # The load that was struck is the last that had begun before the first fault.
    begun = [load for load in loads if not strikes or load[0] <= strikes[0]["start"] + 0.001]
    if not begun:
        return None
    begins, ends = begun[-1]
    length = int((ends - begins) * 1000)
    return Case(
        start=start,
        strikes=tuple(_strike(each, begins, length) for each in strikes if each["start"] < ends),
        length=None if start.is_counted else length,
        seed=seed,
        promises=start.promises,
        bug=bug,
        simulator=summary.get("simulator") or CURRENT,
    )


def _loads(folder: Path) -> Iterator[tuple[float, float]]:
    """Yield when each load began and ended."""
    open_since: dict[str, float] = {}
    for event in events_in(folder):
        if event.get("kind") == "workload":
            name, at = str(event.get("name")), float(event.get("t") or 0.0)
            if event.get("phase") == "start":
                open_since[name] = at
            elif event.get("phase") == "end" and name in open_since:
                yield open_since.pop(name), at


def _strike(fault: Mapping[str, Any], begins: float, length: int) -> Strike:
    at = max(1, int((fault["start"] - begins) * 1000))
    end = length if fault["end"] is None else int((fault["end"] - begins) * 1000)
    struck = [str(each) for each in fault["targets"]]
    words = re.sub(r" for (?:\S+|good)$", "", str(fault["name"]))
    if len(_DRAWN.findall(words)) == 1:
        words = _DRAWN.sub(", ".join(struck), words)
    return Strike(at, max(0, min(end, length) - at), words, own=True)
