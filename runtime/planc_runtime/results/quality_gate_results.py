"""Schema, reader and writer for `gates.json`, which stores the quality gate results of a run."""

from enum import StrEnum
from pathlib import Path
from typing import Any

from pydantic import Field, SerializerFunctionWrapHandler, model_serializer

from planc_runtime.results.json_record import Record, find_record, write_record

FILE_NAME = "gates.json"
_VERSION = 1


class GateVerdict(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "can't tell"

    @property
    def label(self) -> str:
        """The word that people read. It matches the verdicts of scenarios."""
        return self.name.lower()


class Gate(Record):
    """The result of one gate."""

    name: str
    verdict: GateVerdict
    measured: str
    wanted: str
    details: list[str] = Field(default_factory=list)
    """One line for each cause of a failure, or for each remedy if the gate is inconclusive."""
    component: str | None = None
    """The folder to which a gate on code coverage applies. Other gates do not store the key."""

    @model_serializer(mode="wrap")
    def _without_empty_component(self, serialize: SerializerFunctionWrapHandler) -> dict[str, Any]:
        return {name: value for name, value in serialize(self).items() if value is not None}


class GateResults(Record):
    """The gates of one run."""

    profile: str | None = None
    gates: list[Gate] = Field(default_factory=list)

    @property
    def totals(self) -> str:
        """The counts in one line, worst first: "1 failed, 3 passed"."""
        verdicts = [gate.verdict for gate in self.gates]
        order = (GateVerdict.FAILED, GateVerdict.INCONCLUSIVE, GateVerdict.PASSED)
        return ", ".join(
            f"{verdicts.count(verdict)} {verdict.label}" for verdict in order if verdict in verdicts
        )


def read_gates(reports: Path) -> GateResults | None:
    """Return the gates of the last run, or None if it had none or the file is unreadable."""
    results = find_record(reports / FILE_NAME, GateResults, _VERSION)
    return results if results is not None and results.gates else None


def write_gates(reports: Path, results: GateResults) -> None:
    """Store the gates, so that reports that are rendered again include them. Raises OSError."""
    write_record(reports / FILE_NAME, results)
