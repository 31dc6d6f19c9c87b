"""Reader that lists a scenario's failed expectations and classifies them as safety, liveness,
service-level or step failures.

A bug that loses acknowledged writes should violate the expectation that no acknowledged write is
lost. If it only lowers availability or fails a step, it was caught incidentally and the safety
property remains untested. That is not an error of the plan, and it is correct for an availability
bug, so the reports point it out and leave the decision to the reviewer.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.results.summary import ScenarioSummary

SAFETY = "safety"
_CONCERN_NAMES = {
    SAFETY: "a safety property",
    "liveness": "a liveness property",
    "service": "a service level",
    "step": "a failed step",
}


@dataclass(frozen=True, slots=True)
class Violation:
    """An expectation that failed."""

    line: str
    """Its location: "first.plan:34"."""
    text: str
    """Its source text, on one line."""
    measured: str
    concern: str = SAFETY
    test: str = ""
    """The case of the scenario in which it failed."""

    @property
    def is_safety(self) -> bool:
        return self.concern == SAFETY

    @property
    def kind(self) -> str:
        return _CONCERN_NAMES.get(self.concern, self.concern)


def read_violations(folder: Path) -> tuple[Violation, ...]:
    """Return the violations in a scenario's folder, or none if it has no readable summary."""
    summary = ScenarioSummary.find(folder)
    return () if summary is None else violations_of(summary)


def violations_of(summary: ScenarioSummary) -> tuple[Violation, ...]:
    return tuple(
        Violation(
            line=each.line,
            text=" ".join(each.text.split()),
            measured=each.measured.partition("\n")[0],
            concern=each.concern.value,
            test=summary.test,
        )
        for each in summary.expectations
        if each.result == "failed"
    )


def safety_first(violations: Sequence[Violation]) -> list[Violation]:
    """Return each expectation once: safety properties first, and otherwise in the given order."""
    unique: dict[tuple[str, str], Violation] = {}
    for each in violations:
        unique.setdefault((each.line, each.text), each)
    return sorted(unique.values(), key=lambda each: not each.is_safety)
