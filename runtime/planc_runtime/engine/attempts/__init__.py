"""The decision which runs a scenario gets, and how they combine into its verdict.

A decision is a generator without I/O. It yields the settings of the next run, receives that run as
an `Attempt`, and returns the `ScenarioOutcome`. The loop in `run.py` executes the runs and moves
the files.

A run is repeated only because of something that was observed in it, such as requests that the
service turned away, and never in the hope of a better verdict.

decision            the whole order, with the stress run and the declared run; read it first
repetitions         replaces a run whose result cannot stand
neighbouring_steps  moves a fault whose I/O step never came
further_seeds       searches for the bug of a seed from an earlier simulator
interruption        chooses the result if a stop signal has prevented or ended a run
"""

from collections.abc import Generator
from dataclasses import dataclass, replace
from typing import Any, Self

from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.summary.finished_run import FinishedRun
from planc_runtime.results.summary import ScenarioSummary


@dataclass(frozen=True, slots=True)
class Attempt(FinishedRun):
    number: int
    """Its position among the runs of the scenario, which identifies its files."""


@dataclass(frozen=True, slots=True)
class ScenarioOutcome:
    """The result of a scenario, and the runs whose files remain."""

    summary: ScenarioSummary
    deciding: Attempt
    """The run that the summary describes."""
    other: Attempt | None = None
    """The stress run or the declared run, if the summary rests on both."""
    discarded: Attempt | None = None
    """A run that does not count, and that shows why it was repeated."""

    @classmethod
    def of(cls, attempt: Attempt) -> Self:
        return cls(attempt.summary, attempt)

    @property
    def runs(self) -> tuple[Attempt, ...]:
        """The runs that count."""
        return (self.deciding,) if self.other is None else (self.deciding, self.other)

    def amended(self, **fields: Any) -> Self:
        """Return the outcome with other values in its summary."""
        return replace(self, summary=self.summary.model_copy(update=fields))


type Decision[Result] = Generator[ScenarioConfig, Attempt, Result]
