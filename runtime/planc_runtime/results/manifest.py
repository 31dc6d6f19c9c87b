"""Schema and update functions for the run manifest `run.json`, which lists the plans of the last
run and the scenarios that it omitted.

A report directory may hold the results of several runs. Only the manifest records which plans
belong to the last run, which scenarios did not run, and why nothing ran. Without a manifest, all
results count as one run. The functions that write raise CannotRun if the directory is not writable.
"""

from collections import Counter
from collections.abc import Iterable
from hashlib import sha256
from pathlib import Path
from typing import Any

from pydantic import Field

from planc_formats.migrations import MANIFESTS
from planc_host.atomic_files import write_atomically
from planc_runtime.results import quality_gate_results
from planc_runtime.results.json_record import Record, find_record, write_record
from planc_runtime.results.write_errors import check_writable, explain_write_errors
from planc_vocabulary.format_versions import RUN
lazy from planc_host.written_files.changes import remove_listed

FILE_NAME = "run.json"
SOURCES = "sources.json"
"""The versions of the files that the run tested."""
CARRIED = "carried.json"
"""The earlier results of the tests that `--lf` did not run."""
EARLIER = "_earlier"
"""The folder of the earlier results during `--lf`. It outlasts only a rerun that was cut off."""
DID_NOT_RUN = "did not run"
GATES_JUNIT = "_gates/junit.xml"
"""The gates as test cases. The top of the folder is left to a project's own `--junitxml`."""
RUN_COVERAGE = "_coverage"
"""The folder of the run's merged coverage. The top is left to a project's own coverage.xml."""
COBERTURA, LCOV, SONAR = "coverage.xml", "lcov.info", "sonar.xml"
PLAN_OUTPUTS = (
    "scenarios",
    "coverage",
    COBERTURA,
    "events.jsonl",
    "history.jsonl",
    "index.html",
    "junit.xml",
    "summary.json",
)
"""The files and folders that a run writes into the folder of a plan."""
RUN_OUTPUTS = (
    quality_gate_results.FILE_NAME,
    GATES_JUNIT,
    RUN_COVERAGE,
    SOURCES,
    CARRIED,
    "summary.json",
    "summary.md",
    "index.html",
    "trends.html",
)
"""The results of a whole run. A run that is cut off must not leave the earlier ones."""


class OmittedScenario(Record):
    """A scenario that was collected but did not run."""

    plan: str
    title: str
    test: str = ""
    """The name of its test, with the case."""
    line: str = ""
    plan_title: str = ""
    source: str = ""
    severity: str = ""
    because: str = ""
    """The reason why a selected scenario was not reached. It is empty if it was not selected."""
    spared: str = ""
    """The reason why no change can affect the scenario, if `--changed-since` omitted it."""
    shard: int | None = None
    """The other shard to which a selected scenario belongs."""
    folders: list[str] = Field(default_factory=list)
    """The folders of the scenario's runs, relative to the report directory."""

    @property
    def reason(self) -> str:
        """Why it did not run. It is empty if it was not selected."""
        return self.because or self.spared or (f"in shard {self.shard}" if self.shard else "")

    def has_begun(self, reports: Path) -> bool:
        """Return whether every run has a folder, whose summary then replaces this entry."""
        return bool(self.folders) and all((reports / each).is_dir() for each in self.folders)


class PhaseSummary(Record):
    """The result of one phase of `--phases`."""

    name: str
    verdict: str
    """A scenario verdict, "did not run", or "empty" if the phase selected nothing."""
    counts: dict[str, int] = Field(default_factory=dict)

    @property
    def totals(self) -> str:
        return ", ".join(f"{number} {verdict}" for verdict, number in self.counts.items())


class Job(Record):
    """What `planc run --merge` must know about a run. A run that was killed has none."""

    shard: tuple[int, int] | None = None
    conditions: dict[str, Any]
    """The options that influence results."""
    selection: dict[str, Any]
    """The options that select scenarios."""
    backend_chosen: bool
    plans: dict[str, str]
    """The digest of each plan, by its path."""
    tests: str
    """The digest of the selection that pytest received."""
    sources: str = ""
    """The digest of the file that lists the sources that it tested."""
    reports: str
    """The report directory on the job's host."""
    scenarios: list[str]
    """The folders of its results."""
    status: int
    """The exit status of pytest."""
    unaffected: bool = False
    """True if `--changed-since` left nothing to run."""
    test_errors: list[tuple[str, str, str]] = Field(default_factory=list)
    wall: float = 0.0


class RunManifest(Record):
    migrations = MANIFESTS

    version: int = RUN
    plans: list[str] = Field(default_factory=list)
    """The keys of the plans of the run."""
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    because: str = ""
    """The reason why nothing ran, if nothing did."""
    phases: list[PhaseSummary] = Field(default_factory=list)
    new_baseline: bool = Field(default=False, validation_alias="anew", serialization_alias="anew")
    """True if later runs are compared with this run and no longer with earlier ones."""
    job: Job | None = None
    unfinished_job: Job | None = None
    """The same record of a run that was interrupted, which only `--lf` can continue."""

    def keep_omitted(self, rows: Iterable[OmittedScenario], reports: Path) -> None:
        """List those of these scenarios that have no result. Other plans have only old results."""
        plans = set(self.plans)
        self.did_not_run = [e for e in rows if not (e.plan in plans and e.has_begun(reports))]

    def not_reached(self, plan: str | None = None) -> tuple[OmittedScenario, ...]:
        """Return the scenarios that were selected but did not run, of one plan or of all."""
        return tuple(row for row in self.did_not_run if row.because and plan in (None, row.plan))


def omission_totals(rows: Iterable[OmittedScenario]) -> list[str]:
    """Count omitted scenarios by cause, so that a selection does not look like an aborted run."""
    counts = Counter(map(_cause, rows))
    return [f"{number} {cause}" for cause, number in sorted(counts.items())]


def _cause(row: OmittedScenario) -> str:
    if row.shard:
        return "in other shards"
    return DID_NOT_RUN if row.because else "not affected" if row.spared else "not selected"


def read_manifest(reports: Path) -> RunManifest | None:
    """Return the manifest of the last run, or None if there is no readable one."""
    manifest = find_record(reports / FILE_NAME, RunManifest, RUN)
    if manifest is not None:
        # A session that was killed leaves the list with which it began.
        manifest.keep_omitted(manifest.did_not_run, reports)
    return manifest


def write_manifest(reports: Path, manifest: RunManifest) -> None:
    with explain_write_errors(reports):
        write_record(reports / FILE_NAME, manifest)


def begin_run(reports: Path, plans: Iterable[str], *, new_baseline: bool = False) -> None:
    """Prepare the directory for a run of the plans with these keys.

    Earlier results of these plans and the totals of the previous run are removed, so that they
    cannot be mistaken for this run's. The results of other plans stay.
    """
    keys = sorted(plans)
    with explain_write_errors(reports):
        check_writable(reports)
        for name in RUN_OUTPUTS:
            remove_listed(reports / name)
        write_manifest(reports, RunManifest(plans=keys, new_baseline=new_baseline))
        for key in keys:
            clear_plan(reports, key)


def continue_run(reports: Path, plans: Iterable[str], *, new_baseline: bool = False) -> None:
    """Prepare the directory for the next phase. The results of earlier phases stay."""
    manifest = read_manifest(reports) or RunManifest(new_baseline=new_baseline)
    added = set(plans) - set(manifest.plans)
    with explain_write_errors(reports):
        for key in added:
            clear_plan(reports, key)
    manifest.plans = sorted({*manifest.plans, *added})
    write_manifest(reports, manifest)


def record_omitted(
    reports: Path, scenarios: Iterable[OmittedScenario], *, later_phase: bool = False
) -> None:
    """Record the scenarios that a session has not run so far.

    After a later phase, a scenario counts as omitted only if no phase ran it. A plan that was
    selected but not reached becomes part of the run.
    """
    manifest = read_manifest(reports)
    if manifest is None:
        return
    rows = sorted(scenarios, key=lambda row: (row.plan, line_number(row.line)))
    if later_phase:
        before = {(row.plan, row.line, row.title) for row in manifest.did_not_run}
        rows = [row for row in rows if (row.plan, row.line, row.title) in before]
    manifest.keep_omitted(rows, reports)
    write_manifest(reports, manifest)
    if added := {row.plan for row in rows if row.because} - set(manifest.plans):
        continue_run(reports, added)


def record_unaffected(reports: Path, scenarios: Iterable[OmittedScenario]) -> None:
    """Record the scenarios that `--changed-since` omitted."""
    manifest = read_manifest(reports) or RunManifest()
    rows = {(row.plan, row.line): row for row in scenarios}
    others = [row for row in manifest.did_not_run if (row.plan, row.line) not in rows]
    manifest.did_not_run = [*others, *rows.values()]
    write_manifest(reports, manifest)


def record_phases(reports: Path, phases: Iterable[PhaseSummary], stop_reason: str) -> None:
    """Record the result of each phase, and the reason why the run stopped early if it did."""
    manifest = read_manifest(reports)
    if manifest is None:
        return
    manifest.phases = list(phases)
    for row in manifest.not_reached():
        row.because = stop_reason or row.because
    write_manifest(reports, manifest)


def record_sources(reports: Path, sources: str) -> None:
    with explain_write_errors(reports):
        write_atomically(reports / SOURCES, sources)


def record_job(reports: Path, job: Job, sources: str, *, is_finished: bool = True) -> None:
    """Record how the last run was made. One that has finished is then fit for a merge."""
    if (manifest := read_manifest(reports)) is not None:
        record_sources(reports, sources)
        job = job.model_copy(update={"sources": _digest(sources)})
        manifest.job, manifest.unfinished_job = (job, None) if is_finished else (None, job)
        write_manifest(reports, manifest)


def read_sources(reports: Path, job: Job) -> str | None:
    """Return the sources that a job recorded, or None if the file is missing or another job's."""
    try:
        text = (reports / SOURCES).read_text("utf-8")
    except OSError, ValueError:
        return None
    return text if _digest(text) == job.sources else None


def _digest(text: str) -> str:
    return sha256(text.encode()).hexdigest()[:16]


def record_not_started(reports: Path, plans: Iterable[str], reason: str) -> None:
    """Record that a run of these plans did not start, and remove their earlier results."""
    begin_run(reports, plans)
    write_manifest(reports, RunManifest(because=reason))


def discard_earlier_results(reports: Path) -> None:
    """Remove what a run with `--lf` has set aside."""
    with explain_write_errors(reports):
        remove_listed(reports / EARLIER)


def clear_plan(reports: Path, key: str) -> None:
    """Remove the results of a plan. Raises OSError."""
    folder = reports / key
    if not folder.resolve().is_relative_to(reports.resolve()) or folder == reports:
        return
    for name in PLAN_OUTPUTS:
        remove_listed(folder / name)


def line_number(location: str) -> int:
    """Return the number in a location such as "first.plan:22", or 0."""
    _, _, line = location.rpartition(":")
    return int(line) if line.isdecimal() else 0
