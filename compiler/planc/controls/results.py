"""The results of `planc mutate --controls`."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from enum import StrEnum

from planc_vocabulary.controls.catalog import CONTROLS


class Result(StrEnum):
    DETECTED = "detected"
    COVERED = "covered"
    """The requirement is shared, and another check of the scenario detected the control."""
    SURVIVED = "survived"
    INCONCLUSIVE = "inconclusive"
    """The control was applied, and the expectation could not decide."""
    NOT_APPLIED = "not applied"
    NO_CONTROL = "no control"


@dataclass(frozen=True, slots=True)
class Pair:
    """One expectation under one control."""

    line: str
    expectation: str
    control: str
    """Empty if no control is relevant for the expectation."""
    result: Result
    detail: str
    """What was measured under the control, or why it was not applied."""
    replay: str = ""
    report: str = ""
    """The page of the run under the control, relative to the folder of the results."""

    @property
    def is_finding(self) -> bool:
        return self.result in (Result.SURVIVED, Result.INCONCLUSIVE)

    @property
    def finding(self) -> str:
        if not self.is_finding:
            return ""
        outcome = "passes" if self.result is Result.SURVIVED else "is only inconclusive"
        return f"{self.line}  `{self.expectation}` {outcome} when {CONTROLS[self.control].defect}"

    @property
    def advice(self) -> str:
        return CONTROLS[self.control].advice if self.is_finding else ""


@dataclass(frozen=True, slots=True)
class ScenarioResult:
    plan: str
    line: str
    title: str
    backend: str
    healthy: str
    """The verdict of the run without a control."""
    because: str
    replay: str
    report: str
    pairs: tuple[Pair, ...]

    @property
    def place(self) -> str:
        return f"{self.line}  `{self.title}`"

    @property
    def skipped(self) -> bool:
        return self.healthy == "skipped"

    @property
    def finding(self) -> str:
        if self.healthy in ("passed", "skipped"):
            return ""
        return f"{self.place} does not pass on the healthy system: {self.healthy}: {self.because}"

    @property
    def note(self) -> str:
        """Why the controls prove nothing about a scenario that has no finding."""
        if self.skipped:
            return f"{self.place} was skipped: {self.because}"
        results = {pair.result for pair in self.pairs}
        if self.finding or not results <= {Result.NO_CONTROL, Result.NOT_APPLIED}:
            return ""
        if Result.NOT_APPLIED in results:
            return f"no control could be applied to {self.place}"
        return f"no control is relevant for {self.place}"


@dataclass(frozen=True, slots=True)
class Results:
    scenarios: tuple[ScenarioResult, ...]

    @property
    def counts(self) -> dict[Result, int]:
        found = Counter(pair.result for each in self.scenarios for pair in each.pairs)
        return {result: found[result] for result in Result}

    @property
    def findings(self) -> list[str]:
        return [
            finding
            for scenario in self.scenarios
            for finding in (scenario.finding, *(pair.finding for pair in scenario.pairs))
            if finding
        ]

    @property
    def notes(self) -> list[str]:
        return [scenario.note for scenario in self.scenarios if scenario.note]

    @property
    def totals(self) -> str:
        count = len(self.scenarios)
        counts = [
            f"{number} {'without a control' if result is Result.NO_CONTROL else result}"
            for result, number in self.counts.items()
            if number or result in (Result.DETECTED, Result.SURVIVED)
        ]
        return f"{count} scenario{'' if count == 1 else 's'}: {', '.join(counts)}"
