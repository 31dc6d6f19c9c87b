"""The list with which every report begins: the findings of some plans, the most harmful first.

The seeds of a scenario and the rows of its table share the ids of their findings, and so an entry.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from planc_runtime.report.model import PlanReport, ScenarioReport

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.results.findings import Finding


@dataclass(frozen=True, slots=True)
class ListedFinding:
    finding: Finding
    """As the first of `scenarios` has it."""
    plan: PlanReport
    scenarios: list[ScenarioReport]

    @property
    def link(self) -> str:
        return self.finding.link(self.plan.key)

    @property
    def place(self) -> str:
        """The title of its scenario, with the number of the other runs that have it."""
        first, *others = self.scenarios
        return f'"{first.summary.title}"' + (f", and {len(others):,} more" if others else "")


def list_findings(plans: Iterable[PlanReport]) -> list[ListedFinding]:
    listed: dict[str, ListedFinding] = {}
    for plan in plans:
        for scenario in plan.scenarios:
            for finding in scenario.findings:
                entry = listed.setdefault(finding.id, ListedFinding(finding, plan, []))
                entry.scenarios.append(scenario)
    return sorted(listed.values(), key=lambda each: each.finding.damage.rank)
