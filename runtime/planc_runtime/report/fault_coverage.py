"""Computation of the report's fault coverage tables, which show which faults hit which node roles.

Code coverage shows which lines ran, and fault coverage shows which situations occurred. A plan that
crashes only followers has never tested the loss of its leader, whatever its code coverage is.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.model import WORST_FIRST
from planc_runtime.report.node_role_timeline import UNKNOWN, ScenarioEvents, class_of
from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict

NO_ROLE = "no known role"
LINKS = "links"
"""The role that is shown for a fault without a target node."""
GONE = ("down", "restarting", "paused", "completed")
"""The states whose columns come last in the table."""


@dataclass(frozen=True, slots=True)
class Hit:
    kind: str
    family: str
    role: str
    loaded: bool
    """Whether a workload was running at that time."""
    scenario: str


@dataclass(slots=True)
class Cell:
    loaded: int = 0
    idle: int = 0
    scenarios: set[str] = field(default_factory=set)

    @property
    def hits(self) -> int:
        return self.loaded + self.idle


@dataclass(frozen=True, slots=True)
class Row:
    """A row of the catalogue, with the scenarios that claim to cover it."""

    id: str
    verdict: ScenarioVerdict
    scenarios: Sequence[str]


@dataclass(slots=True)
class FaultCoverage:
    roles: list[str]
    kinds: list[tuple[str, str]]
    """Pairs of a fault family and a fault kind."""
    cells: dict[tuple[str, str], Cell]
    rows: list[Row]

    @property
    def covered(self) -> int:
        return sum(row.verdict is ScenarioVerdict.PASSED for row in self.rows)


def hits(summary: ScenarioSummary, scenario_events: ScenarioEvents) -> list[Hit]:
    """Return one hit per target of each applied fault, with the target's role at that time."""
    found = []
    for fault in summary.faults:
        if fault.hold is not InjectionStatus.INSTALLED:
            continue
        loaded = _loaded(scenario_events, fault.start)
        for target in fault.targets or [LINKS]:
            role = scenario_events.role_under(fault, target) or LINKS
            role = NO_ROLE if role == UNKNOWN else role
            found.append(Hit(fault.kind, class_of(fault), role, loaded, summary.title))
    return found


def _loaded(scenario_events: ScenarioEvents, at: float) -> bool:
    """Return whether a workload was running at a time."""
    running = 0
    for moment in scenario_events.moments:
        if moment.kind == "workload" and moment.at <= at:
            running += 1 if moment.is_start else -1
    return running > 0


def fault_coverage(found: Iterable[Hit], summaries: Iterable[ScenarioSummary]) -> FaultCoverage:
    cells: dict[tuple[str, str], Cell] = {}
    families: dict[str, str] = {}
    for hit in found:
        cell = cells.setdefault((hit.kind, hit.role), Cell())
        families[hit.kind] = hit.family
        cell.scenarios.add(hit.scenario)
        if hit.loaded:
            cell.loaded += 1
        else:
            cell.idle += 1
    roles = sorted({role for _, role in cells}, key=lambda r: (r in GONE, r != "leader", r))
    kinds = sorted((family, kind) for kind, family in families.items())
    return FaultCoverage(roles, kinds, cells, _rows(summaries))


def _rows(summaries: Iterable[ScenarioSummary]) -> list[Row]:
    by_row: dict[str, list[ScenarioSummary]] = {}
    for summary in summaries:
        for row in summary.covers:
            by_row.setdefault(row, []).append(summary)
    rows = []
    for row, covering in sorted(by_row.items()):
        seen = {summary.verdict for summary in covering}
        verdict = next(verdict for verdict in WORST_FIRST if verdict in seen)
        rows.append(Row(row, verdict, list(dict.fromkeys(each.title for each in covering))))
    return rows
