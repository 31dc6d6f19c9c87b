"""Optional SQLite store of the verdicts and measurements of earlier runs, in the reports folder.

Every run of a plan adds its verdicts and measured values. A run is identified by a digest of its
scenarios' summaries, so rebuilding the reports adds nothing. If the file is locked, truncated or
from another program, only the trends are lost.
"""

import contextlib
import hashlib
import json
import re
import sqlite3
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import islice
from pathlib import Path

from planc_formats.migrations import upgrade_trends
from planc_host.written_files.listing import announce_all
from planc_runtime.report.model import PlanReport
from planc_runtime.report.run_measurements import (
    Key,
    MeasuredValue,
    keyed,
    measured_values,
    name_of,
)
from planc_runtime.results.scenario_coverage import FOLDER as COVERAGE
from planc_runtime.results.summary import FILE_NAME
from planc_vocabulary.format_versions import TRENDS, UnsupportedVersion

FILE = "trends.sqlite"
SHOWN = 40
"""The maximum number of runs in a trend line."""
RECENT = 5
"""The number of latest runs that are compared with the others."""
LOCK_TIMEOUT = 2.0
"""The time in seconds to wait for another writer's lock."""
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
    "anew" INTEGER NOT NULL, seeds TEXT NOT NULL
);
"""
_STRETCH = re.compile(r"(?<=-)stretch [\d.e+]+$")
"""The stretch option at the end of a scenario's replay command."""
_WRITABLE = "make the file and its folder writable"
_REMEDIES = {
    "SQLITE_BUSY": "another program has locked it; this run is added when its reports are rebuilt",
    "SQLITE_READONLY": _WRITABLE,
    "SQLITE_CANTOPEN": _WRITABLE,
    "SQLITE_FULL": "free some space",
}
_DAMAGED = "restore an intact copy, or delete it to start over"
_FIRST_COLUMNS = ["id", "plan", "at", "backend"]


class _ForeignStoreError(ValueError):
    """The file is a database of the user's, which must stay as it is."""


@dataclass(frozen=True, slots=True)
class Run:
    at: float
    """The Unix time in seconds."""
    verdict: str
    passed: int
    scenarios: int
    wall: float


@dataclass(frozen=True, slots=True)
class Point:
    at: float
    value: float
    seeds: str = ""
    """Empty if the seeds are unknown or do not determine the run."""


@dataclass(frozen=True, slots=True)
class Series:
    """The values of one expectation of one scenario over successive runs."""

    figure: MeasuredValue
    """The measurement in this run."""
    points: Sequence[Point]
    """The points of the latest runs that measured it."""
    first: Sequence[Point] = ()
    """The points of the first runs that measured it since the last baseline reset."""

    @property
    def values(self) -> list[float]:
        return [point.value for point in self.points]


@dataclass(frozen=True, slots=True)
class Trend:
    runs: Sequence[Run] = ()
    series: Sequence[Series] = ()
    conditions: str = ""
    """The conditions that all these runs share, such as "local, stretch 10"."""
    error: str = ""
    """The reason why the store could not be read."""


def record_runs(
    reports: Path,
    plans: Sequence[PlanReport],
    *,
    new_baseline: bool = False,
    continued: Collection[str] = (),
) -> dict[str, Trend]:
    """Add the runs to the store, and return the trend of each plan by its key.

    A baseline reset makes these runs the new baseline, now and for later runs. A problem with the
    file never raises an exception: the trends carry the error message instead. `continued` has the
    keys of the plans in which `--lf` has kept results.
    """
    # A run under a control is neither stored nor compared, because it measures a deliberate defect.
    real = [plan for plan in plans if not any(each.summary.control for each in plan.scenarios)]
    try:
        announce_all(reports, (FILE, f"{FILE}-journal"))
        with contextlib.closing(sqlite3.connect(reports / FILE, timeout=LOCK_TIMEOUT)) as db:
            _add(db, real, new_baseline, continued)
            upgrade_trends(db)
            known = {plan.key: _trend(db, plan) for plan in real}
            return {plan.key: known.get(plan.key, Trend()) for plan in plans}
    except (sqlite3.Error, OSError, ValueError) as error:
        return {plan.key: Trend(error=_error_message(error)) for plan in plans}


def store_error(trends: Mapping[str, Trend]) -> str:
    """Return the store's error message, or an empty string if it is intact."""
    return max((trend.error for trend in trends.values()), default="")


def _error_message(error: Exception) -> str:
    if isinstance(error, UnsupportedVersion | _ForeignStoreError):
        return str(error)
    name = getattr(error, "sqlite_errorname", "")
    remedy = next(
        (advice for start, advice in _REMEDIES.items() if name.startswith(start)), _DAMAGED
    )
    return f"{FILE} cannot be used ({error}): {remedy}"


def _add(
    db: sqlite3.Connection,
    plans: Sequence[PlanReport],
    new_baseline: bool,
    continued: Collection[str],
) -> None:
    if (version := db.execute("PRAGMA user_version").fetchone()[0]) > TRENDS:
        raise UnsupportedVersion(FILE, version, TRENDS)
    tables = db.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall()
    if tables and [row[1] for row in db.execute("PRAGMA table_info(runs)")][:4] != _FIRST_COLUMNS:
        raise _ForeignStoreError(f"{FILE} is not planc's: move it, or use --reports DIR")
    db.executescript(SCHEMA)
    if version < TRENDS:
        db.execute(f"PRAGMA user_version = {TRENDS}")
    for plan in plans:
        run = _digest(plan)
        if db.execute("SELECT 1 FROM runs WHERE id = ?", (run,)).fetchone():
            continue
        wall = sum(each.summary.wall for each in plan.scenarios)
        is_success = sum(each.is_success for each in plan.scenarios)
        row = (run, plan.key, _moment(plan), _backend(plan), plan.verdict.value, is_success)
        bug = _planted(plan)
        conditions = (
            run,
            _conditions(plan),
            bug,
            new_baseline and not bug,
            json.dumps(_seeds(plan)),
        )
        with db:
            if plan.key in continued:
                _remove_kept_values(db, plan)
            db.execute(
                "INSERT INTO runs VALUES (?, ?, ?, ?, ?, ?, ?, ?)",
                (*row, len(plan.scenarios), wall),
            )
            db.execute("INSERT OR REPLACE INTO ways VALUES (?, ?, ?, ?, ?)", conditions)
            db.executemany(
                "INSERT OR REPLACE INTO numbers VALUES (?, ?, ?, ?, ?)",
                (
                    (run, each.scenario, each.text, each.value, each.unit)
                    for each in measured_values(plan)
                ),
            )


def _remove_kept_values(db: sqlite3.Connection, plan: PlanReport) -> None:
    """Take from the plan's last run what a rerun has kept, so that no measurement counts twice."""
    db.executemany(
        "DELETE FROM numbers WHERE scenario = ? AND text = ? AND value = ? "
        "AND run = (SELECT id FROM runs WHERE plan = ? ORDER BY at DESC LIMIT 1)",
        ((each.scenario, each.text, each.value, plan.key) for each in measured_values(plan)),
    )


def _digest(plan: PlanReport) -> str:
    digest = hashlib.sha256(plan.key.encode())
    for scenario in plan.scenarios:
        digest.update(scenario.name.encode())
        with contextlib.suppress(OSError):
            digest.update((scenario.folder / FILE_NAME).read_bytes())
    return digest.hexdigest()[:24]


def _moment(plan: PlanReport) -> float:
    """Return the run's end time, which is when its last scenario summary was written."""
    times = [0.0]
    for scenario in plan.scenarios:
        with contextlib.suppress(OSError):
            times.append((scenario.folder / FILE_NAME).stat().st_mtime)
    return max(times)


def _conditions(plan: PlanReport) -> str:
    """Return the conditions, other than the backend, that make runs incomparable."""
    found = set()
    for each in plan.scenarios:
        found.update(_STRETCH.findall(each.summary.replay))
        # Coverage slows down only backends that run in real time.
        if each.summary.backend not in ("", "sim") and (each.folder / COVERAGE).is_dir():
            found.add("coverage")
    return ", ".join(sorted(found))


def _backend(plan: PlanReport) -> str:
    return ", ".join(sorted({each.summary.backend for each in plan.scenarios} - {""}))


def _planted(plan: PlanReport) -> str:
    return max(each.summary.planted or "" for each in plan.scenarios)


def _seeds(plan: PlanReport) -> dict[str, str]:
    """Return the seeds of each scenario on `sim`, where they determine the whole run."""
    found: dict[str, list[int]] = {}
    for each in plan.scenarios:
        if each.summary.backend == "sim":
            found.setdefault(name_of(each.summary), []).append(each.summary.seed)
    return {name: f"{min(seeds)}..{max(seeds)}" for name, seeds in found.items()}


def _trend(db: sqlite3.Connection, plan: PlanReport) -> Trend:
    """Read the runs that had the same backend as this one, and the same or unknown conditions.

    A run with a planted bug is compared with healthy runs, but never serves as their baseline.
    """
    rows = db.execute(
        "SELECT id, planted, new_baseline, seeds, at, verdict, passed, scenarios, wall"
        " FROM whole_runs WHERE plan = ? AND backend = ? AND (conditions IS NULL OR conditions = ?)"
        " ORDER BY position",
        (plan.key, _backend(plan), _conditions(plan)),
    ).fetchall()
    stored = [
        _StoredRun(db, id, bug, new_baseline, seeds, Run(*run))
        for id, bug, new_baseline, seeds, *run in rows
    ]
    runs = [each for each in stored if not each.planted]
    if bug := _planted(plan):
        runs += [each for each in stored if each.planted == bug][-RECENT:]
    series = [_series(key, each, runs) for key, each in keyed(measured_values(plan)).items()]
    conditions = ", ".join(
        filter(None, (_backend(plan), _conditions(plan), bug and f"{bug} planted"))
    )
    return Trend([each.run for each in runs[-SHOWN:]], series, conditions)


@dataclass
class _StoredRun:
    """A stored run. Its values are loaded lazily, because only the first and last runs are
    needed.
    """

    db: sqlite3.Connection
    id: str
    planted: str
    new_baseline: bool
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
            for key, each in keyed(MeasuredValue(*row) for row in rows).items()
        }


def _series(key: Key, figure: MeasuredValue, runs: Sequence[_StoredRun]) -> Series:
    baseline_starts = [
        at for at, each in enumerate(runs) if each.new_baseline and key in each.points
    ]
    runs = runs[baseline_starts[-1] :] if baseline_starts else runs
    last = islice((each.points[key] for each in reversed(runs) if key in each.points), SHOWN)
    first = islice((each.points[key] for each in runs if key in each.points), RECENT)
    return Series(figure, list(last)[::-1], list(first))
