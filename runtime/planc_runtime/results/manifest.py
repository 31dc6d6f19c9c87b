"""What a run was meant to run: which plans, and which of their scenarios it left out.

What stands below a reports' folder may be of several runs. Only this file knows which plans the
last one ran, that a scenario did not run at all, or that none did. Without it all of it is one run.
"""

from __future__ import annotations

from pathlib import Path

from pydantic import Field, ValidationError

from planc_runtime.files import write_whole
from planc_runtime.results.summary import Record
from planc_vocabulary.format_versions import RUN

FILE_NAME = "run.json"
DID_NOT_RUN = "did not run"


class OmittedScenario(Record):
    """A scenario that was there and did not run."""

    plan: str
    title: str
    line: str = ""
    plan_title: str = ""
    source: str = ""
    severity: str = ""
    because: str = ""
    """Why it was not reached although it was chosen; empty where nobody asked for it."""
    spared: str = ""
    """Why no change can affect it, where that is what left it out."""


class PhaseSummary(Record):
    """One group of a run in phases."""

    name: str
    verdict: str
    """That of a scenario, "did not run", or "empty" where it selected nothing."""
    counts: dict[str, int] = Field(default_factory=dict)

    @property
    def totals(self) -> str:
        return ", ".join(f"{number} {verdict}" for verdict, number in self.counts.items())


class RunManifest(Record):
    version: int = RUN
    plans: list[str] = Field(default_factory=list)
    """The keys of the plans that it ran."""
    did_not_run: list[OmittedScenario] = Field(default_factory=list)
    because: str = ""
    """Why nothing ran at all."""
    phases: list[PhaseSummary] = Field(default_factory=list)
    anew: bool = False
    """Whether what it measures is the measure from now on, whatever earlier runs did."""

    def not_reached(self, plan: str) -> tuple[OmittedScenario, ...]:
        """Return the scenarios of a plan that were chosen and did not run."""
        return tuple(row for row in self.did_not_run if row.plan == plan and row.because)


def read_manifest(reports: Path) -> RunManifest | None:
    """Return what the last run was; None where nobody wrote it down."""
    try:
        return RunManifest.model_validate_json((reports / FILE_NAME).read_text(encoding="utf-8"))
    except (OSError, ValueError, ValidationError):
        return None


def write_manifest(reports: Path, extent: RunManifest) -> None:
    write_whole(reports / FILE_NAME, extent.model_dump_json(indent=2) + "\n")
