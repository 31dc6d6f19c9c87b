"""What is known of one scenario when it has ended: the record that every report is made from.

The engine writes one into the scenario's folder as `summary.json`; reports, the command line's
table and the mutation matrix read nothing else. It is written once with the verdict `interrupted`
before anything is started, so that a run that was killed leaves a scenario that is neither lost
nor green, and once more, in place of that, when the verdict is known.
"""

from __future__ import annotations

from enum import StrEnum
from pathlib import Path
from typing import Any, Literal

from pydantic import Field

from planc_runtime.history.verdict import Concern, Result
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.results.record import Record, find_record, read_record, write_record
from planc_vocabulary.format_versions import SUMMARY

FILE_NAME = "summary.json"


class ScenarioVerdict(StrEnum):
    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    """Nothing was proven: never green."""
    SKIPPED = "skipped"
    """The backend lacks an ability, or the plan says so."""
    ERROR = "error"
    """It could not be run: a missing binary, a node that dies at start, a defect of planc."""
    INTERRUPTED = "interrupted"
    """The run ended before the scenario did."""


class ExpectationSummary(Record):
    line: str
    """Where it stands: "first.plan:34"."""
    text: str
    """The statement in the plan's words."""
    result: Result
    concern: Concern = Concern.SAFETY
    """What kind of promise it is: by it the mutation matrix tells why a bug was caught."""
    measured: str = ""
    wanted: str = ""
    evidence: list[str] = Field(default_factory=list)
    """The smallest evidence, a line each; empty when passed."""
    data: dict[str, Any] = Field(default_factory=dict)


class FaultSummary(Record):
    name: str
    """In the plan's words: "crash leader(store) for 5s"."""
    kind: str = ""
    """What it is, whatever it is laid on: "crash", "partition", "slow_disk"."""
    line: str = ""
    targets: list[str] = Field(default_factory=list)
    start: float
    """Seconds on the controller's clock."""
    end: float | None = None
    hold: InjectionStatus
    proof: str = ""
    """What was read back: "pid 4711 gone after 3 ms"."""
    healed: str = ""
    """The proof that it was mended; empty while it was not."""
    met: int | None = None
    """How often the system met it; None where that cannot be counted, or it is not over."""
    effect: str = ""
    """What met it, or why nothing did: "packets cut off: 31"."""


class WorkloadSummary(Record):
    name: str
    offered: float | None = None
    """Operations per second that the plan asked for; None in a closed loop."""
    reached: float = 0.0
    """Operations per second that were really sent."""
    operations: int = 0
    ok: int = 0
    fail: int = 0
    unknown: int = 0
    send_lag_p99: float | None = None
    """Seconds between intended and real start, 99th percentile."""


class NodeSummary(Record):
    name: str
    service: str = ""
    address: str = ""
    log: str = ""
    """Path of the log, relative to the scenario's folder."""


class StatementSummary(Record):
    line: str
    text: str


class OmissionSummary(StatementSummary):
    reason: str = ""
    """Why the statement was not executed, or only in part, and what to change."""


class ScenarioSummary(Record):
    version: int = 1
    """Of the file's form; one of the first release says none."""
    plan: str
    """Key of the plan and its folder below reports/: "consensus/first"."""
    plan_title: str = ""
    about: str = ""
    """The sentence by which the plan describes itself."""
    source: str
    """Path of the plan: "plans/consensus/first.plan"."""
    title: str
    test: str
    """The pytest node's name: "test_x[case]"."""
    params: dict[str, Any] = Field(default_factory=dict)
    units: dict[str, str] = Field(default_factory=dict)
    """Of those parameters that are amounts: "s", "ratio", "bytes", "/s", "bit/s"."""
    line: str = ""
    """Where the scenario stands: "first.plan:22"."""
    backend: str = ""
    seed: int = 0
    simulator: int | None = None
    """The version of the simulator; None on other backends."""
    planted: str | None = None
    """The planted bug that was switched on."""
    control: str | None = None
    """The control that was applied, with its settings."""
    repeat: int = 0
    """Which repetition this is, from 0, under --planc-repeat."""
    verdict: ScenarioVerdict = ScenarioVerdict.INTERRUPTED
    because: str = ""
    """One sentence; empty when passed."""
    skip: Literal["declared", "unavailable"] | None = None
    """Why it was skipped: the plan excludes it, or a program or capability is missing."""
    duration: float = 0.0
    """Seconds on the controller's clock: simulated ones on sim."""
    wall: float = 0.0
    owner: str = ""
    severity: str = "medium"
    tags: list[str] = Field(default_factory=list)
    covers: list[str] = Field(default_factory=list)
    catches: list[str] = Field(default_factory=list)
    replay: str = ""
    """The one command that runs exactly this again."""
    expectations: list[ExpectationSummary] = Field(default_factory=list)
    faults: list[FaultSummary] = Field(default_factory=list)
    workloads: list[WorkloadSummary] = Field(default_factory=list)
    nodes: list[NodeSummary] = Field(default_factory=list)
    conditions: list[str] = Field(default_factory=list)
    """What the network was made to be before anything went wrong, where the plan says so."""
    remarks: list[str] = Field(default_factory=list)
    """What was seen of the run although the plan does not ask about it."""
    statements: list[StatementSummary] = Field(default_factory=list)
    """All statements of the scenario's body, in the plan's order."""
    not_reached: list[StatementSummary] = Field(default_factory=list)
    not_executed: list[OmissionSummary] = Field(default_factory=list)
    """Statements that were due but dropped. Any of them prevents a pass."""

    def write(self, folder: Path) -> Path:
        """Write `summary.json` into a folder, all of it or nothing; return its path."""
        path = folder / FILE_NAME
        # Fields that were assigned after construction have not been validated yet.
        write_record(path, type(self).model_validate(self.model_dump() | {"version": SUMMARY}))
        return path

    @classmethod
    def read(cls, folder: Path) -> ScenarioSummary:
        """Read the summary in a folder. Raises OSError, or ValueError if it is malformed."""
        return read_record(folder / FILE_NAME, cls, SUMMARY)

    @classmethod
    def find(cls, folder: Path) -> ScenarioSummary | None:
        """Read the summary in a folder, or return None if there is no readable one."""
        return find_record(folder / FILE_NAME, cls, SUMMARY)
