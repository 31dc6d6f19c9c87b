"""Schema of `carried.json`, which has the earlier results of the tests that `--lf` did not run."""

from pathlib import Path

from pydantic import Field

from planc_formats.migrations import CARRIED_RESULTS
from planc_runtime.results.json_record import Record, find_record
from planc_runtime.results.manifest import CARRIED
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.format_versions import RUN


class CarriedResult(Record):
    plan: str
    name: str
    """The name of the folder that it had."""
    summary: ScenarioSummary
    changed: list[str] | None = Field(default_factory=list)
    """The files that have changed since it ran, or None if that is unknown."""


class CarriedResults(Record):
    migrations = CARRIED_RESULTS

    version: int = RUN
    results: list[CarriedResult]


def read_carried(reports: Path) -> list[CarriedResult]:
    record = find_record(reports / CARRIED, CarriedResults, RUN)
    return record.results if record else []
