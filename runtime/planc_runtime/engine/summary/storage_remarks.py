"""The remarks that a summary gets after its verdict, about files that could not be stored."""

from collections.abc import Iterable

from planc_runtime.results.summary import ScenarioSummary


def note_left_out(summary: ScenarioSummary, remarks: Iterable[str]) -> None:
    summary.remarks += remarks
