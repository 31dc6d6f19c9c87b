"""Collector of the data that the quality gates evaluate, from the results of a run and from git."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.execution.gates.plan_weakening_detection import Weakening, gone_rows, weakened
from planc.project.project import Compiled
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.manifest import OmittedScenario
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.run_summary import RunSummary
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.results.trends import MeasureTrend
lazy from planc.config.schema import Gates


@dataclass(frozen=True, slots=True)
class GateInputs:
    outcomes: Sequence[ScenarioResult]
    compiled: Compiled
    not_reached: Sequence[OmittedScenario] = ()
    """The selected scenarios that did not start before the run ended."""
    summaries: Sequence[ScenarioSummary] = ()
    """The summaries of the scenarios that ran, without the known bugs."""
    coverage: Coverage = field(default_factory=Coverage)
    trends: Sequence[MeasureTrend] = ()
    trends_error: str = ""
    catalogue: Collection[str] | None = None
    """The rows of the catalogue. Without one, the rows that the plans name are used."""
    removed_rows: Mapping[str, str] = field(default_factory=dict)
    """The rows that an earlier commit of the catalogue had, each with its former location."""
    weakening: Weakening | None = None


def collect_inputs(
    config: Gates,
    outcomes: Sequence[ScenarioResult],
    compiled: Compiled,
    summary: RunSummary | None,
    *,
    reports: Path,
    root: Path,
    catalogue: Collection[str] | None = None,
    coverage: Coverage | None = None,
) -> GateInputs:
    """Read the files and commits that the configured gates need, and no others."""
    ran = [each for each in outcomes if each.has_run and each.verdict != "xfailed"]
    folders = [reports / each.folder for each in ran if config.power is not None]
    needs_rows = config.plan_coverage is not None and catalogue is not None
    return GateInputs(
        outcomes,
        compiled,
        not_reached=[row for row in summary.did_not_run if row.because] if summary else (),
        summaries=list(filter(None, map(ScenarioSummary.find, folders))),
        coverage=coverage or Coverage(),
        trends=summary.trends if summary else (),
        trends_error=summary.trends_error if summary else "this run has no summary",
        catalogue=catalogue,
        removed_rows=gone_rows(root, config.weakening) if needs_rows else {},
        weakening=None if config.weakening is None else weakened(root, config.weakening),
    )
