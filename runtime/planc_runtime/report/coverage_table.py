"""The table of code coverage by component and plan, for the HTML index and for summary.md."""

from collections.abc import Sequence
from dataclasses import dataclass

from planc_runtime.report.code_coverage import RunCoverage
from planc_runtime.results.coverage_totals import REST, Coverage, Share
from planc_runtime.results.quality_gate_results import GateResults


@dataclass(frozen=True)
class ComponentRow:
    name: str
    total: Coverage
    plans: Sequence[Share]
    """The lines that each plan of the table covers."""


@dataclass(frozen=True)
class CoverageTable:
    total: Coverage
    plans: Sequence[str]
    """The keys of the plans. It is empty if the run has only one."""
    rows: Sequence[ComponentRow]


def coverage_table(coverage: RunCoverage, gates: GateResults | None) -> CoverageTable:
    """Divide the coverage among the components of the gates, or else among folders."""
    total = coverage.total
    gated = [each.component for each in gates.gates if each.component] if gates else []
    names = gated or total.default_components()
    plans = coverage.plans if len(coverage.plans) > 1 else {}
    by_plan = [each.by_component(names) for each in plans.values()]
    rows = [
        ComponentRow(
            "other files" if name == REST else name, part, [e[name].lines for e in by_plan]
        )
        for name, part in total.by_component(names).items()
        if part.files
    ]
    whole = ComponentRow("all", total, [each.lines for each in plans.values()])
    is_redundant = len(rows) == 1 and names == [REST]
    return CoverageTable(total, list(plans), [whole] if is_redundant else [*rows, whole])
