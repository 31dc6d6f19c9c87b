"""Reader for the stored check results of one scenario run, which `planc mutate --controls`
evaluates.
"""

from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from planc_runtime.results.negative_control_record import ControlRecord, read_control_record
from planc_runtime.results.summary import ScenarioSummary

_WORST_FIRST = ("failed", "inconclusive", "passed")


@dataclass(frozen=True, slots=True)
class CheckResult:
    """The result of one line of a plan. For a line in a loop, it is the worst result."""

    line: str
    text: str
    result: str
    measured: str


@dataclass(frozen=True)
class ScenarioRun:
    folder: Path
    summary: ScenarioSummary
    record: ControlRecord | None
    """None if the run ended early."""

    @classmethod
    def read(cls, folder: Path) -> ScenarioRun:
        """Read a scenario's folder. Without a summary, the run counts as interrupted."""
        summary = ScenarioSummary.find(folder)
        summary = summary or ScenarioSummary(plan="", source="", title="", test="")
        return cls(folder, summary, read_control_record(folder))

    @property
    def test(self) -> str:
        """The name that selects this scenario, or this case of it: `PLAN::TEST[CASE]`."""
        return f"{self.summary.source}::{self.summary.test}"

    @property
    def verdict(self) -> str:
        return self.summary.verdict.value

    @property
    def has_run(self) -> bool:
        return self.verdict != "skipped" and not self.summary.is_unavailable

    @property
    def because(self) -> str:
        return self.summary.because.partition("\n")[0]

    @cached_property
    def checks(self) -> dict[str, CheckResult]:
        checks: dict[str, CheckResult] = {}
        for each in self.summary.expectations:
            text, measured = " ".join(each.text.split()), each.measured.partition("\n")[0]
            new = CheckResult(each.line, text, each.result.value, measured)
            both = (checks.get(new.line, new), new)
            checks[new.line] = min(both, key=lambda check: _WORST_FIRST.index(check.result))
        return checks
