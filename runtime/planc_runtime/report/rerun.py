"""The link between a run with `--lf` and the run that it continues.

A run removes the earlier results of its plans, so they are set aside before it begins. Afterwards,
those that it has not replaced return to their folders. The verdict, the gates and the reports then
see one run. A pass from before a change of the sources is stale, and only JUnit still lists it.
"""

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path

from planc_host.source_changes import changed_files
from planc_host.source_snapshot import SourceSnapshot
from planc_host.written_files.changes import move_listed
from planc_runtime.report.model import RunReport, ScenarioReport
from planc_runtime.report.plain_text import in_short
from planc_runtime.report.results_reader import SCENARIOS, read_run
from planc_runtime.results import manifest
from planc_runtime.results.carried_results import CarriedResult, CarriedResults, read_carried
from planc_runtime.results.json_record import write_record
from planc_runtime.results.manifest import CARRIED, EARLIER, SOURCES, OmittedScenario, RunManifest
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict
from planc_runtime.results.verdict_rule import AS_EXPECTED, Ending, set_verdict
from planc_runtime.results.write_errors import explain_write_errors
from planc_vocabulary.phrases import some_names

_FAILURES = (ScenarioVerdict.FAILED, ScenarioVerdict.ERROR, ScenarioVerdict.INCONCLUSIVE)
_FLAKY = "flaky: it passed only when `--lf` repeated it"


@dataclass(frozen=True)
class Merged:
    flaky: list[ScenarioSummary]
    kept: dict[str, CarriedResult]
    """The earlier results that the rerun has not replaced, by their folders."""


@dataclass(frozen=True)
class Rerun:
    reports: Path
    root: Path
    """The folder of the project."""
    last_run: RunManifest
    changed: list[str] | None
    """The files that have changed since the last run, or None if that is unknown."""
    earlier: dict[str, CarriedResult]
    """The results before the rerun, by their folders in the report directory."""

    @classmethod
    def read(cls, reports: Path, root: Path, sources: SourceSnapshot) -> Rerun | None:
        """Read the last run, or return None if there is no complete account of it.

        `sources` are those that the rerun will test.
        """
        run, changed = read_run(reports), _changes_since_last_run(reports, sources)
        if run.extent is None or run.never_began or (reports / EARLIER).exists():
            return None
        results: list[CarriedResult] = []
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
        earlier = {f"{each.plan}/{SCENARIOS}/{each.name}": each for each in results}
        return cls(reports, root, run.extent, changed, earlier)

    def begin(self) -> None:
        """Move the earlier results out of the rerun's way. Raises CannotRun."""
        aside = self.reports / EARLIER
        with explain_write_errors(self.reports):
            aside.mkdir(exist_ok=True)
            # With a manifest of its own, the folder is not taken for that of a plan.
            manifest.write_manifest(aside, self.last_run)
            for folder in self.earlier:
                _move(folder, self.reports, aside)

    def finish(self) -> Merged:
        """Merge the two runs. Raises CannotRun."""
        run = read_run(self.reports)
        with explain_write_errors(self.reports):
            flaky = list(self._mark_flaky(run))
            kept = dict(self._not_replaced(run))
            unreached = list(self._still_not_reached(run))
            plans = {*(run.extent.plans if run.extent else ()), *(row.plan for row in unreached)}
            plans |= {e.plan for e in kept.values() if not is_stale(e)} & {*self.last_run.plans}
            for folder, result in kept.items():
                if not (result.plan in plans and is_stale(result)):
                    _move(folder, self.reports / EARLIER, self.reports)
            write_record(self.reports / CARRIED, CarriedResults(results=list(kept.values())))
            self._merge_manifests(run, plans, unreached)
        manifest.discard_earlier_results(self.reports)
        return Merged(flaky, kept)

    def _mark_flaky(self, run: RunReport) -> Iterator[ScenarioSummary]:
        for each in run.scenarios:
            before = self.earlier.get(each.folder.relative_to(self.reports).as_posix())
            if before is not None and _is_flaky(before, each.summary):
                each.summary.earlier_attempts.insert(0, in_short(before.summary))
                each.summary.remarks.append(_FLAKY)
                each.summary.write(each.folder)
                yield each.summary

    def _not_replaced(self, run: RunReport) -> Iterator[tuple[str, CarriedResult]]:
        """Yield the earlier results of the tests that still exist and did not run again.

        pytest does not report all tests that `--lf` leaves out, so a removed pass stays, as stale.
        """
        repeated = {(e.summary.plan, _case(e.summary.test)) for e in run.scenarios}
        pending = {(row.plan, _case(row.test)) for row in run.not_reached}
        for folder, result in self.earlier.items():
            test = result.plan, _case(result.summary.test)
            if test in repeated or (self.reports / folder).exists():
                continue
            if result.summary.verdict in AS_EXPECTED:
                is_kept = test not in pending or not is_stale(result)
            else:
                is_kept = not self._is_removed(test, result.summary.source, run)
            if is_kept:
                yield folder, result

    def _still_not_reached(self, run: RunReport) -> Iterator[OmittedScenario]:
        selected = {(e.summary.plan, _case(e.summary.test)) for e in run.scenarios}
        selected |= {(row.plan, _case(row.test)) for row in run.not_reached}
        for row in self.last_run.not_reached():
            test = row.plan, _case(row.test)
            if test not in selected and not self._is_removed(test, row.source, run):
                yield row

    def _is_removed(self, test: tuple[str, str], source: str, run: RunReport) -> bool:
        """Return whether a test that did not run again has been deleted or renamed."""
        if source.endswith(".plan") and not (self.root / source).exists():
            return True
        is_collected = run.extent is not None and test[0] in run.extent.plans
        omitted = {(row.plan, _case(row.test)) for row in run.did_not_run}
        return is_collected and test not in omitted and self.changed != []

    def _merge_manifests(
        self, run: RunReport, plans: Collection[str], unreached: list[OmittedScenario]
    ) -> None:
        merged = run.extent or RunManifest()
        # A plan that the rerun did not collect keeps the list of what the last run left out.
        others = [row for row in self.last_run.did_not_run if not row.because]
        others = [row for row in others if row.plan not in merged.plans]
        rows = (*others, *merged.did_not_run, *unreached)
        unique = {(row.plan, _case(row.test) or row.line): row for row in rows}
        merged.plans = sorted(plans)
        merged.keep_omitted(unique.values(), self.reports)
        manifest.write_manifest(self.reports, merged)


def is_stale(result: CarriedResult) -> bool:
    """Return whether this is a pass of other sources. A failure or a skip never expires."""
    return result.changed != [] and result.summary.verdict in AS_EXPECTED


def as_scenario(result: CarriedResult, plan_folder: Path) -> ScenarioReport:
    """Return an earlier result as JUnit shows it. A pass of other sources is no longer a pass."""
    summary = result.summary.model_copy(deep=True)
    note = f"`--lf` kept the result `{summary.verdict.value}` of an earlier run"
    if result.changed is None:
        note = f"stale: {note}, whose sources are unknown"
    elif result.changed:
        note = f"stale: {note}, from before a change of {some_names(result.changed, 3)}"
    summary.carried = note
    if is_stale(result):
        for part in summary.parts:
            part.line = ""  # Such a part did not run.
        set_verdict(summary, Ending.SKIPPED, note)
    return ScenarioReport(summary, plan_folder / SCENARIOS / result.name)


def _case(test: str) -> str:
    """Return the name that all repetitions of a test share."""
    return ScenarioResult(test).case


def _move(folder: str, source: Path, target: Path) -> None:
    """Move the folder of a scenario. A result that was stale before has none."""
    if (source / folder).is_dir():
        move_listed(source / folder, target / folder)


def _changes_since_last_run(reports: Path, now: SourceSnapshot) -> list[str] | None:
    try:
        before = SourceSnapshot.decode((reports / SOURCES).read_text("utf-8"))
    except OSError, ValueError, KeyError, TypeError:
        return None
    return changed_files(before, now)


def _is_flaky(before: CarriedResult, now: ScenarioSummary) -> bool:
    """A pass after an edit, on another backend or without a defect is no repetition."""
    old = before.summary
    return (
        now.verdict is ScenarioVerdict.PASSED
        and old.verdict in _FAILURES
        and not before.changed
        and (old.backend, old.planted, old.control) == (now.backend, now.planted, now.control)
    )
