"""The link between a run with `--lf` and the results that it replaces.

A run removes the earlier results of its plans, so they are read before it begins. They never
count for its verdict, its gates or its trends.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from planc_host.source_changes import changed_files, listed
from planc_host.source_snapshot import SourceSnapshot
from planc_runtime.report.model import GREEN, RunReport, ScenarioReport
from planc_runtime.report.plain_text import in_short
from planc_runtime.report.results_reader import SCENARIOS, read_run
from planc_runtime.results.carried_results import CarriedResult, CarriedResults, read_carried
from planc_runtime.results.json_record import write_record
from planc_runtime.results.manifest import CARRIED, DID_NOT_RUN, SOURCES
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, set_verdict
from planc_runtime.results.write_errors import explain_write_errors

_FAILURES = (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR, ScenarioVerdict.INCONCLUSIVE)
_FLAKY = "flaky: it passed only when `--lf` repeated it"
_IDENTITY = {"plan", "plan_title", "source", "title", "line", "severity"}


@dataclass(frozen=True)
class Rerun:
    earlier: dict[str, CarriedResult]
    """The results before the run, by their folders in the report directory."""

    @classmethod
    def begin(cls, reports: Path, sources: SourceSnapshot) -> Rerun:
        """Read the results that are there. `sources` are those that the new run will test."""
        run, changed = read_run(reports), _changes_since_last_run(reports, sources)
        results = list(_not_reached(run))
        for plan in run.plans:
            # Only the sources of the last run are recorded.
            since = changed if plan in run.current else None
            results += (
                CarriedResult(plan=plan.key, name=each.name, summary=each.summary, changed=since)
                for each in plan.scenarios
            )
        for each in read_carried(reports):
            if each.changed is not None:
                each.changed = None if changed is None else sorted({*each.changed, *changed})
            results.append(each)
        return cls({f"{each.plan}/{SCENARIOS}/{each.name}": each for each in results})

    def finish(self, reports: Path) -> list[ScenarioSummary]:
        """Store what the run did not repeat, and return its flaky tests. Raises CannotRun."""
        run, left, flaky = read_run(reports), dict(self.earlier), []
        with explain_write_errors(reports):
            for each in run.scenarios:
                before = left.pop(each.folder.relative_to(reports).as_posix(), None)
                if before is not None and _is_flaky(before, each.summary):
                    each.summary.earlier_attempts.insert(0, in_short(before.summary))
                    each.summary.remarks.append(_FLAKY)
                    each.summary.write(each.folder)
                    flaky.append(each.summary)
            write_record(reports / CARRIED, CarriedResults(results=list(_kept(left, run))))
        return flaky


def as_scenario(result: CarriedResult, plan_folder: Path) -> ScenarioReport:
    """Return an earlier result as JUnit shows it. A pass of other sources is no longer a pass."""
    summary = result.summary.model_copy(deep=True)
    note = f"`--lf` kept the result `{summary.verdict.value}` of an earlier run"
    if result.changed is None:
        note = f"stale: {note}, whose sources are unknown"
    elif result.changed:
        note = f"stale: {note}, from before a change of {listed(result.changed)}"
    summary.carried = note
    if result.changed != [] and summary.verdict in AS_EXPECTED:
        for part in summary.parts:
            part.line = ""  # Such a part did not run.
        set_verdict(summary, Ending.REFUSED, note)
    return ScenarioReport(summary, plan_folder / SCENARIOS / result.name)


def _changes_since_last_run(reports: Path, now: SourceSnapshot) -> list[str] | None:
    try:
        before = SourceSnapshot.decode((reports / SOURCES).read_text("utf-8"))
    except (OSError, ValueError, KeyError, TypeError):
        return None
    return changed_files(before, now)


def _not_reached(run: RunReport) -> Iterator[CarriedResult]:
    """Yield the tests that a run left out, as after `-x`, because `--lf` does not run them."""
    for row in run.not_reached:
        for name in (Path(each).name for each in row.folders):
            summary = ScenarioSummary(**row.model_dump(include=_IDENTITY), test=name)
            set_verdict(summary, Ending.REFUSED, f"{DID_NOT_RUN}: {row.because}")
            yield CarriedResult(plan=row.plan, name=name, summary=summary)


def _is_flaky(before: CarriedResult, now: ScenarioSummary) -> bool:
    """A pass after an edit, on another backend or without a defect is no repetition."""
    old = before.summary
    return (
        now.verdict is ScenarioVerdict.PASSED
        and old.verdict in _FAILURES
        and not before.changed
        and (old.backend, old.planted, old.control) == (now.backend, now.planted, now.control)
    )


def _kept(left: dict[str, CarriedResult], run: RunReport) -> Iterator[CarriedResult]:
    """Leave out the tests that the run lists itself, and the failures that an edit has removed.

    pytest does not report all tests that `--lf` leaves out, so a removed pass stays, as stale.
    """
    omitted = {folder: row for row in run.did_not_run for folder in row.folders}
    collected = {plan.key for plan in run.current}
    for folder, result in left.items():
        if folder in omitted:
            if not omitted[folder].because:
                yield result
        elif result.summary.verdict in GREEN or result.plan not in collected or not result.changed:
            yield result
