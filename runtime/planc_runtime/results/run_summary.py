"""Schema of the `summary.json` files that hold the results of one plan and of a whole run."""

from pathlib import Path

from pydantic import Field

from planc_runtime.results.json_record import Record, find_record
from planc_runtime.results.manifest import OmittedScenario, PhaseSummary
from planc_runtime.results.quality_gate_results import Gate
from planc_runtime.results.summary import FILE_NAME, ScenarioSummary, ScenarioVerdict
from planc_runtime.results.trends import MeasureTrend
from planc_vocabulary.format_versions import RUN


class PlanSource(Record):
    """The part of a plan's summary that identifies its plan file."""

    source: str


class PlanSummary(Record):
    version: int = RUN
    plan: str
    title: str
    source: str
    owner: str = ""
    verdict: str
    """The worst verdict of its scenarios, or "did not run"."""
    counts: dict[str, int]
    covers: list[str] = Field(default_factory=list)
    scenarios: list[ScenarioSummary] = Field(default_factory=list)
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    """The scenarios that were selected but not reached."""


class ScenarioEntry(Record):
    """A scenario in the summary of a run. The summary of its plan has the full record."""

    folder: str
    """The scenario's folder, relative to the report directory."""
    title: str
    test: str
    line: str
    severity: str
    backend: str
    seed: int
    verdict: ScenarioVerdict
    because: str
    skip: str | None = None
    known_bug: str = ""
    duration: float
    wall: float
    replay: str


class PlanEntry(Record):
    plan: str
    title: str
    source: str
    verdict: ScenarioVerdict
    scenarios: list[ScenarioEntry]


class FindingEntry(Record):
    id: str
    damage: str
    headline: str
    line: str
    link: str
    """Its address in the report, relative to the report directory."""
    scenarios: list[str]
    """The folders of the scenarios that have it."""


class RunSummary(Record):
    version: int = RUN
    verdict: str
    """The worst verdict of its scenarios, or "did not run"."""
    because: str = ""
    """The reason why nothing ran, if nothing did."""
    counts: dict[str, int]
    unavailable: int = 0
    """The number of scenarios that lacked a program or a capability."""
    findings: list[FindingEntry] = Field(default_factory=list)
    """The most harmful first."""
    plans: list[PlanEntry]
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    """The scenarios of these plans that were not selected or not reached."""
    phases: list[PhaseSummary] = Field(default_factory=list)
    earlier: list[PlanEntry] = Field(default_factory=list)
    """The results of other plans that earlier runs left in the report directory."""
    trends: list[MeasureTrend] = Field(default_factory=list)
    trends_error: str = Field(
        default="", validation_alias="trends_trouble", serialization_alias="trends_trouble"
    )
    """The reason why earlier runs could not be read, if there is one."""
    profile: str | None = None
    gates: list[Gate] = Field(default_factory=list)
    """A run without gates stores neither this key nor `profile`."""


def read_plan_source(folder: Path) -> str | None:
    """Return the path of the plan whose results are in a folder, or None if it is not recorded."""
    record = find_record(folder / FILE_NAME, PlanSource, RUN)
    return None if record is None else record.source
