"""The passes that a test command has got in a scenario, until they are verified."""

from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.judge.findings import Finding
from planc_runtime.engine.judge.run_results import RunResults
from planc_runtime.engine.record.entries import Withdrawn
from planc_runtime.history.verdict import Concern
from planc_runtime.mutate.controls_for_commands import CommandCheck
from planc_runtime.plan.location import SourceLocation


class Site(NamedTuple):
    """The `run` to which a verdict belongs."""

    location: SourceLocation | None
    concern: Concern
    check: CommandCheck


@dataclass(slots=True)
class Passes:
    entries: list[tuple[Site, Finding]] = field(default_factory=list)
    tests: set[str] | None = None
    """The tests that have passed in each execution on which a pass rests."""
    first_claim: int = 0
    """The number of claims that the scenario had before the command first ran."""

    def rest_on(self, tests: set[str]) -> None:
        self.tests = tests if self.tests is None else self.tests & tests

    def withdraw(self, run_results: RunResults) -> list[Site]:
        """Withdraw the passes from a scenario's results, and return one site for each line."""
        entries, self.entries = self.entries, []
        run_results.append(Withdrawn(tuple(each.number for _, each in entries)))
        return list({each.heading.line: site for site, each in entries}.values())
