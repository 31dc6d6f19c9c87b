"""The passes that a test command has got in a scenario, until they are verified."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.history.verdict import Concern
from planc_runtime.optional.controls.controls_for_commands import CommandCheck
from planc_runtime.plan.location import SourceLocation
from planc_runtime.results.summary import ExpectationSummary


class Site(NamedTuple):
    """The `run` to which a verdict belongs."""

    location: SourceLocation | None
    concern: Concern
    check: CommandCheck


@dataclass(slots=True)
class Passes:
    entries: list[tuple[Site, ExpectationSummary]] = field(default_factory=list)
    tests: set[str] | None = None
    """The tests that have passed in each execution on which a pass rests."""
    earlier_results: Sequence[ExpectationSummary] = ()
    """The results that the scenario had before the command first ran."""

    def rest_on(self, tests: set[str]) -> None:
        self.tests = tests if self.tests is None else self.tests & tests

    def withdraw(self, results: list[ExpectationSummary]) -> list[Site]:
        """Remove the passes from a scenario's results, and return one site for each line."""
        entries, self.entries = self.entries, []
        withdrawn = {id(each) for _, each in entries}
        results[:] = [each for each in results if id(each) not in withdrawn]
        return list({each.line: site for site, each in entries}.values())

    def later_results(self, results: Sequence[ExpectationSummary]) -> list[ExpectationSummary]:
        earlier = {id(each) for each in self.earlier_results}
        return [each for each in results if id(each) not in earlier]
