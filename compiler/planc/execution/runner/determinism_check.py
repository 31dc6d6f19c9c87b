"""Determinism check that compares two runs with the same seed and finds their first difference
(`planc run --check-determinism`).

The second run has its own process and another hash seed. Both runs write to the same folder,
because nodes may print paths.
"""

import itertools
import os
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.results.progress_messages import ScenarioResult

TRACE = "trace.txt"
"""One line per callback of the simulation: time, process, callback, and where it was scheduled."""
COMPARED = ("log.txt", "history.jsonl", "events.jsonl")
"""The files of a scenario that must depend only on the plan, the code and the seed."""
MAX_LINE_WIDTH = 200
"""The maximum number of characters that are shown of a line."""


@dataclass(frozen=True, slots=True)
class Difference:
    outcome: ScenarioResult
    lines: tuple[str, ...]


def save_first_run(outcomes: Sequence[ScenarioResult], reports: Path, saved: Path) -> None:
    """Move the first run's files away before the second run overwrites them."""
    for outcome in outcomes:
        (saved / outcome.folder).mkdir(parents=True, exist_ok=True)
        for name in (TRACE, *COMPARED):
            path = reports / outcome.folder / name
            if path.exists():
                shutil.move(path, saved / outcome.folder / name)


def differences(
    outcomes: Sequence[ScenarioResult], reports: Path, saved: Path
) -> Iterator[Difference]:
    """Yield the first difference of each scenario, and remove the traces."""
    for outcome in outcomes:
        before, after = saved / outcome.folder, reports / outcome.folder
        lines = _compare_traces(before / TRACE, after / TRACE)
        for name in COMPARED:
            lines = lines or _compare_files(before / name, after / name)
        (after / TRACE).unlink(missing_ok=True)
        if lines:
            yield Difference(outcome, lines)


def _compare_traces(first_path: Path, second_path: Path) -> tuple[str, ...]:
    last_by_process: dict[str, str] = {}
    for first, second in _pairs(first_path, second_path):
        if first != second:
            break
        last_by_process[first.split("\t")[1]] = first
    else:
        return ()
    before = last_by_process.get((first or second).split("\t")[1], "")
    return (
        f"the runs diverge at {_timestamp(first or second):.6f} s",
        f"first run:   {_describe_callback(first)}",
        f"second run:  {_describe_callback(second)}",
        *([f"before that: {_describe_callback(before)}"] if before else []),
    )


def _describe_callback(line: str) -> str:
    if not line:
        return "nothing more"
    _, process, name, origin = line.rstrip("\n").split("\t")
    where = f", scheduled at {os.path.relpath(origin)}" if origin else ""
    return f"{process} runs {name} at {_timestamp(line):.6f} s{where}"


def _timestamp(line: str) -> float:
    return float(line.partition("\t")[0])


def _compare_files(first_path: Path, second_path: Path) -> tuple[str, ...]:
    for first, second in _pairs(first_path, second_path):
        if first != second:
            shown = [
                line.rstrip("\n")[:MAX_LINE_WIDTH] or "nothing more" for line in (first, second)
            ]
            return (
                f"{second_path.name} differs",
                f"first run:  {shown[0]}",
                f"second run: {shown[1]}",
            )
    return ()


def _pairs(first_path: Path, second_path: Path) -> Iterator[tuple[str, str]]:
    """Yield the lines of two files in pairs. Missing lines are empty strings."""
    return itertools.zip_longest(_lines(first_path), _lines(second_path), fillvalue="")


def _lines(path: Path) -> Iterator[str]:
    if path.exists():
        with path.open(encoding="utf-8", errors="replace") as file:
            yield from file
