"""Data types that record whether each expectation detected each injected defect in `planc mutate
--controls`.
"""

from collections import Counter
from dataclasses import dataclass
from enum import StrEnum

from planc_vocabulary.controls.conditions import control_labelled
from planc_vocabulary.phrases import plural

_NOTHING_APPLIED = (
    "no control was applied to any scenario, so nothing was tested; choose scenarios that run "
    "here and that check a response, a measure or a history"
)


class Result(StrEnum):
    DETECTED = "detected"
    COVERED = "covered"
    """The requirement is shared, and another check of the scenario detected the control."""
    SURVIVED = "survived"
    INCONCLUSIVE = "inconclusive"
    """The control was applied, and the expectation could not decide."""
    NOT_PROVOKED = "not provoked"
    """The scenario calls for the control's condition, but its load never produced it."""
    NOT_APPLIED = "not applied"
    NO_CONTROL = "no control"


_OUTCOMES = {
    Result.SURVIVED: "passes",
    Result.INCONCLUSIVE: "is only inconclusive",
    Result.NOT_PROVOKED: "cannot fail",
}
"""The results that are findings, each with what the expectation does."""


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
        return self.result in _OUTCOMES

    @property
    def finding(self) -> str:
        if not self.is_finding:
            return ""
        defect = control_labelled(self.control).defect
        return f"{self.line}  `{self.expectation}` {_OUTCOMES[self.result]} when {defect}"

    @property
    def advice(self) -> str:
        return control_labelled(self.control).advice if self.is_finding else ""


@dataclass(frozen=True, slots=True)
class ScenarioControls:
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
    source: str = ""
    unavailable: bool = False
    """True if the backend could not run it."""

    @property
    def place(self) -> str:
        return f"{self.line}  `{self.title}`"

    @property
    def skipped(self) -> bool:
        return self.healthy == "skipped" or self.unavailable

    @property
    def finding(self) -> str:
        if self.healthy == "passed" or self.skipped:
            return ""
        return f"{self.place} does not pass on the healthy system: {self.healthy}: {self.because}"

    @property
    def note(self) -> str:
        """The reason why the controls prove nothing about a scenario that has no finding."""
        if self.skipped:
            return f"{self.place} did not run: {self.because}"
        results = {pair.result for pair in self.pairs}
        if self.finding or not results <= {Result.NO_CONTROL, Result.NOT_APPLIED}:
            return ""
        if Result.NOT_APPLIED in results:
            return f"no control could be applied to {self.place}"
        return f"no control is relevant for {self.place}"


@dataclass(frozen=True, slots=True)
class Results:
    scenarios: tuple[ScenarioControls, ...]
    missed_gate: str = ""
    """The finding if too many scenarios did not run, for a missing program or capability."""

    @property
    def nothing_applied(self) -> bool:
        results = {pair.result for each in self.scenarios for pair in each.pairs}
        return results <= {Result.NO_CONTROL, Result.NOT_APPLIED}

    @property
    def counts(self) -> dict[Result, int]:
        found = Counter(pair.result for each in self.scenarios for pair in each.pairs)
        return {result: found[result] for result in Result}

    @property
    def findings(self) -> list[str]:
        found = [
            finding
            for scenario in self.scenarios
            for finding in (scenario.finding, *(pair.finding for pair in scenario.pairs))
            if finding
        ]
        return [*found, self.missed_gate] if self.missed_gate else found

    @property
    def notes(self) -> list[str]:
        notes = [scenario.note for scenario in self.scenarios if scenario.note]
        return [*notes, _NOTHING_APPLIED] if self.nothing_applied else notes

    @property
    def totals(self) -> str:
        count = len(self.scenarios)
        counts = [
            f"{number} {'without a control' if result is Result.NO_CONTROL else result}"
            for result, number in self.counts.items()
            if number or result in (Result.DETECTED, Result.SURVIVED)
        ]
        return f"{plural(count, 'scenario')}: {', '.join(counts)}"
