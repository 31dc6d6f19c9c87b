"""Schema and reader for `controls.json`, a scenario's record of the defects that `planc mutate
--controls` injects to test its expectations.
"""

from pathlib import Path

from pydantic import Field

from planc_runtime.results.json_record import Record, find_record
from planc_vocabulary.controls.argument_parser import RECORD

_VERSION = 1


class ControlTerms(Record):
    """The conditions under which one control tests one expectation."""

    shared: bool = False
    """True if a failure of any other check of the scenario also counts as a detection."""
    obstacle: str = ""
    """The reason why the control cannot be applied, if there is one."""
    unprovoked: str = ""
    """The condition of the control that the load has failed to produce, if there is one."""


class ExpectationControls(Record):
    controls: dict[str, ControlTerms] = Field(default_factory=dict)
    exempt: str = ""
    """The reason why no control is relevant, if none is."""


class ControlRecord(Record):
    """A healthy run fills the first two fields, and a run under a control fills the others."""

    expectations: dict[str, ExpectationControls] = Field(default_factory=dict)
    """The relevant controls, by the line of the expectation."""
    runs: dict[str, str] = Field(default_factory=dict)
    """The argument of `--control` for each control that is worth a run."""
    idle: str = ""
    """The reason why the control had no effect, if it had none."""
    neutralized: str = ""
    """The reason why the effect of the control could not be observed, if there is one."""
    reached: list[str] = Field(default_factory=list)
    """The lines of the expectations that check something that the control changed."""


def read_control_record(folder: Path) -> ControlRecord | None:
    """Return the record in a scenario's folder, or None if the scenario ended early."""
    return find_record(folder / RECORD, ControlRecord, _VERSION)
