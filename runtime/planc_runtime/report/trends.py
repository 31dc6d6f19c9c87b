"""What earlier runs measured: one small SQLite file in the reports' folder, never required.

A page says how it is; only several runs say where it goes. Every run of a plan adds its verdicts
and its measured numbers. A run is known by a digest of what its scenarios wrote, so that reports
which are made again add nothing. Whatever is wrong with the file (locked, cut, of another program)
costs the trend lines and nothing else.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import re
import sqlite3
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from pathlib import Path

from planc_runtime.report.figures import Figure, Key, figures, keyed, name_of
from planc_runtime.report.measured import FOLDER as COVERAGE
from planc_runtime.report.model import PlanReport
from planc_runtime.results.summary import FILE_NAME
from planc_vocabulary.formats import TRENDS, TooNew

FILE = "trends.sqlite"
SHOWN = 40
"""Earlier runs that a trend line goes back."""
RECENT = 5
"""The last runs, which are set against others."""
PATIENCE = 2.0
"""Seconds to wait for another run that writes."""
SCHEMA = """
CREATE TABLE IF NOT EXISTS runs (
    id TEXT PRIMARY KEY, plan TEXT NOT NULL, at REAL NOT NULL, backend TEXT NOT NULL,
    verdict TEXT NOT NULL, passed INTEGER NOT NULL, scenarios INTEGER NOT NULL, wall REAL NOT NULL
);
CREATE INDEX IF NOT EXISTS runs_of_plan ON runs (plan, at);
CREATE TABLE IF NOT EXISTS numbers (
    run TEXT NOT NULL REFERENCES runs (id), scenario TEXT NOT NULL, text TEXT NOT NULL,
    value REAL NOT NULL, unit TEXT NOT NULL, PRIMARY KEY (run, scenario, text)
);
CREATE TABLE IF NOT EXISTS ways (
    run TEXT PRIMARY KEY REFERENCES runs (id), conditions TEXT NOT NULL, planted TEXT NOT NULL,
    anew INTEGER NOT NULL, seeds TEXT NOT NULL
);
"""
"""A run of an earlier release has no row in `ways`, and counts as made in any way."""
_STRETCH = re.compile(r"(?<=-)stretch [\d.e+]+$")
"""How the command that replays a scenario ends."""
_WRITABLE = "let planc write to it and to its folder"
_WAY_OUT = {
    "SQLITE_BUSY": "another program holds it; this run is added when its reports are made again",
    "SQLITE_READONLY": _WRITABLE,
    "SQLITE_CANTOPEN": _WRITABLE,
    "SQLITE_FULL": "free some space",
}
_DAMAGED = "put back a sound copy, or delete it to begin anew"


@dataclass(frozen=True, slots=True)
class Run:
    at: float
    """Seconds since 1970."""
    verdict: str
    passed: int
    scenarios: int
    wall: float


@dataclass(frozen=True, slots=True)
class Point:
    at: float
    value: float
    seeds: str = ""
    """Empty where they are not known, or do not decide."""


@dataclass(frozen=True, slots=True)
class Series:
    """What one expectation of one scenario measured, run after run."""

    figure: Figure
    """What it is in this run."""
    points: Sequence[Point]
    """Of the last runs that measured it."""
    first: Sequence[Point] = ()
    """Of the first that did, since somebody asked for a new baseline."""

    @property
    def values(self) -> list[float]:
        return [point.value for point in self.points]


@dataclass(frozen=True, slots=True)
class Trend:
    runs: Sequence[Run] = ()
    series: Sequence[Series] = ()
    way: str = ""
    """How all of these runs were made: "local, stretch 10"."""
    trouble: str = ""
    """Why nothing is known of them."""


def remember(reports: Path, plans: Sequence[PlanReport], *, anew: bool = False) -> dict[str, Trend]:
    """Add these runs to the file and return the trend of each plan, by its key.

    `anew`: what they measured is not compared with earlier runs, now or later. Never raises for the
    file's sake: a trend says what is wrong with it.
    """
    # A run under a control is neither stored nor compared: it measures a defect that planc made.
    real = [plan for plan in plans if not any(each.summary.control for each in plan.scenarios)]
    try:
        with contextlib.closing(sqlite3.connect(reports / FILE, timeout=PATIENCE)) as db:
            _add(db, real, anew)
            known = {plan.key: _trend(db, plan) for plan in real}
            return {plan.key: known.get(plan.key, Trend()) for plan in plans}
    except (sqlite3.Error, OSError, ValueError) as error:
        return {plan.key: Trend(trouble=_trouble(error)) for plan in plans}


def trouble_of(trends: Mapping[str, Trend]) -> str:
    """Return why these trends are empty; nothing where the file is sound."""
    return max((trend.trouble for trend in trends.values()), default="")


def _trouble(error: Exception) -> str:
    if isinstance(error, TooNew):
        return str(error)
    name = getattr(error, "sqlite_errorname", "")
    way_out = next((words for start, words in _WAY_OUT.items() if name.startswith(start)), _DAMAGED)
    return f"{FILE} can't be used ({error}): {way_out}"


def _add(db: sqlite3.Connection, plans: Sequence[PlanReport], anew: bool) -> None:
    if (version := db.execute("PRAGMA user_version").fetchone()[0]) > TRENDS:
        raise TooNew(FILE, version, TRENDS)
    db.executescript(SCHEMA)
    if version < TRENDS:
        db.execute(f"PRAGMA user_version = {TRENDS}")
    for plan in plans:
        run = _digest(plan)
        if db.execute("SELECT 1 FROM runs WHERE id = ?", (run,)).fetchone():
            continue
        wall = sum(each.summary.wall for each in plan.scenarios)
        green = sum(each.green for each in plan.scenarios)
        row = (run, plan.key, _moment(plan), _backend(plan), plan.verdict.value, green)
        bug = _planted(plan)
        way = (run, _conditions(plan), bug, anew and not bug, json.dumps(_seeds(plan)))
        with db:
            db.execute(
                "INSERT INTO runs VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                (*row, len(plan.scenarios), wall),
            )
            db.execute("INSERT OR REPLACE INTO ways VALUES (?, ?, ?, ?, ?)", way)
            db.executemany(
                "INSERT OR REPLACE INTO numbers VALUES (?, ?, ?, ?, ?)",
                ((run, each.scenario, each.text, each.value, each.unit) for each in figures(plan)),
            )


def _digest(plan: PlanReport) -> str:
    digest = hashlib.sha256(plan.key.encode())
    for scenario in plan.scenarios:
        digest.update(scenario.name.encode())
        with contextlib.suppress(OSError):
            digest.update((scenario.folder / FILE_NAME).read_bytes())
    return digest.hexdigest()[:24]


def _moment(plan: PlanReport) -> float:
    """Return when the run ended: when its last scenario's record was written."""
    times = [0.0]
    for scenario in plan.scenarios:
        with contextlib.suppress(OSError):
            times.append((scenario.folder / FILE_NAME).stat().st_mtime)
    return max(times)


def _conditions(plan: PlanReport) -> str:
    """Return what besides the backend makes a run no measure for others."""
    found = set()
    for each in plan.scenarios:
        found.update(_STRETCH.findall(each.summary.replay))
        # Measuring costs real time only.
        if each.summary.backend not in ("", "sim") and (each.folder / COVERAGE).is_dir():
            found.add("coverage")
    return ", ".join(sorted(found))


def _backend(plan: PlanReport) -> str:
    return ", ".join(sorted({each.summary.backend for each in plan.scenarios} - {""}))


def _planted(plan: PlanReport) -> str:
    return max(each.summary.planted or "" for each in plan.scenarios)


def _seeds(plan: PlanReport) -> dict[str, str]:
    """Return the seeds of each scenario where they decide everything: on sim."""
    found: dict[str, list[int]] = {}
    for each in plan.scenarios:
        if each.summary.backend == "sim":
            found.setdefault(name_of(each.summary), []).append(each.summary.seed)
    return {name: f"{min(seeds)}..{max(seeds)}" for name, seeds in found.items()}


def _trend(db: sqlite3.Connection, plan: PlanReport) -> Trend:
    """Read the runs that were made as this one was: others are no measure for it.

    A run with a planted bug is set against healthy ones, and is itself no measure for any.
    """
    rows = db.execute(
        "SELECT id, coalesce(planted, ''), anew, coalesce(seeds, '{}'),"
        " at, verdict, passed, scenarios, wall FROM runs LEFT JOIN ways ON ways.run = id"
        " WHERE plan = ? AND backend = ? AND (conditions IS NULL OR conditions = ?)"
        " ORDER BY runs.rowid",
        (plan.key, _backend(plan), _conditions(plan)),
    ).fetchall()
    kept = [_Kept(db, id, bug, anew, seeds, Run(*run)) for id, bug, anew, seeds, *run in rows]
    runs = [each for each in kept if not each.planted]
    if bug := _planted(plan):
        runs += [each for each in kept if each.planted == bug][-RECENT:]
    series = [_series(key, each, runs) for key, each in keyed(figures(plan)).items()]
    way = ", ".join(filter(None, (_backend(plan), _conditions(plan), bug and f"{bug} planted")))
    return Trend([each.run for each in runs[-SHOWN:]], series, way)


@dataclass
class _Kept:
    """A run in the file. Of a thousand, only those at both ends have their numbers read."""

    db: sqlite3.Connection
    id: str
    planted: str
    anew: bool | None
    seeds: str
    run: Run

    @cached_property
    def points(self) -> dict[Key, Point]:
        rows = self.db.execute(
            "SELECT scenario, text, unit, value FROM numbers WHERE run = ? ORDER BY rowid",
            (self.id,),
        )
        seeds = json.loads(self.seeds)
        return {
            key: Point(self.run.at, each.value, seeds.get(key.scenario, ""))
            for key, each in keyed(Figure(*row) for row in rows).items()
        }


def _series(key: Key, figure: Figure, runs: Sequence[_Kept]) -> Series:
    fresh = [at for at, each in enumerate(runs) if each.anew and key in each.points]
    runs = runs[fresh[-1] :] if fresh else runs
    last = islice((each.points[key] for each in reversed(runs) if key in each.points), SHOWN)
    first = islice((each.points[key] for each in runs if key in each.points), RECENT)
    return Series(figure, list(last)[::-1], list(first))
