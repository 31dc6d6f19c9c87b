"""`planc run --check-determinism`: each scenario twice, and the first thing that was not the same.

The second run has a process of its own and another order of hashes. Both write into the same
folder, since paths stand in what nodes print.
"""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.results.progress import ScenarioResult

TRACE = "trace.txt"
"""Every callback of the simulation: second, process, what ran, the line that asked for it."""
COMPARED = ("log.txt", "history.jsonl", "events.jsonl")
"""What a scenario leaves that is a function of plan, code and seed."""
WIDEST = 200
"""Characters of a line that are shown."""


@dataclass(frozen=True, slots=True)
class Difference:
    outcome: ScenarioResult
    lines: tuple[str, ...]


def save_first_run(outcomes: Sequence[ScenarioResult], reports: Path, saved: Path) -> None:
    """Put saved what the first run has left, before the second takes its place."""
    for outcome in outcomes:
        (saved / outcome.folder).mkdir(parents=True, exist_ok=True)
        for name in (TRACE, *COMPARED):
            path = reports / outcome.folder / name
            if path.exists():
                shutil.move(path, saved / outcome.folder / name)


def differences(
    outcomes: Sequence[ScenarioResult], reports: Path, saved: Path
) -> Iterator[Difference]:
    """Compare both runs, scenario by scenario; the traces are removed."""
    for outcome in outcomes:
        before, after = saved / outcome.folder, reports / outcome.folder
        lines = _of_traces(before / TRACE, after / TRACE)
        for name in COMPARED:
            lines = lines or _of_files(before / name, after / name)
        (after / TRACE).unlink(missing_ok=True)
        if lines:
            yield Difference(outcome, lines)


def _of_traces(one: Path, other: Path) -> tuple[str, ...]:
    last: dict[str, str] = {}
    for first, second in _pairs(one, other):
        if first != second:
            break
        last[first.split("\t")[1]] = first
    else:
        return ()
    before = last.get((first or second).split("\t")[1], "")
    return (
        f"the runs part at {_second(first or second):.6f} s",
        f"first run:   {_callback(first)}",
        f"second run:  {_callback(second)}",
        *([f"before that: {_callback(before)}"] if before else []),
    )


def _callback(line: str) -> str:
    if not line:
        return "nothing more"
    _, process, name, origin = line.rstrip("\n").split("\t")
    where = f", asked for at {os.path.relpath(origin)}" if origin else ""
    return f"{process} runs {name} at {_second(line):.6f} s{where}"


def _second(line: str) -> float:
    return float(line.partition("\t")[0])


def _of_files(one: Path, other: Path) -> tuple[str, ...]:
    for first, second in _pairs(one, other):
        if first != second:
            shown = [line.rstrip("\n")[:WIDEST] or "nothing more" for line in (first, second)]
            return f"{other.name} differs", f"first run:  {shown[0]}", f"second run: {shown[1]}"
    return ()


def _pairs(one: Path, other: Path) -> Iterator[tuple[str, str]]:
    """Yield the lines of two files side by side; what is not there is empty."""
    return itertools.zip_longest(_lines(one), _lines(other), fillvalue="")


def _lines(path: Path) -> Iterator[str]:
    if path.exists():
        with path.open(encoding="utf-8", errors="replace") as file:
            yield from file
