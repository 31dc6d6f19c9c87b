"""Collection of the code coverage of a run's scenarios, for its reports and its gates."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.report.model import PlanReport, RunReport, ScenarioReport
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.scenario_coverage import FOLDER, FileCoverage, ScenarioCoverage
lazy from planc_runtime.code_coverage.conversion import complete, convert
lazy from planc_runtime.code_coverage.denominator import find_denominator
lazy from planc_runtime.code_coverage.run_coverage import MeasuredScenario, merge
lazy from planc_runtime.code_coverage.source_tree import SourceTree


@dataclass(frozen=True)
class RunCoverage:
    total: Coverage
    plans: Mapping[str, Coverage]
    """The coverage of each measured plan, by its key."""
    scenarios: Mapping[str, Mapping[str, Mapping[str, FileCoverage]]]
    """The files that each scenario ran, by plan key and scenario name."""

    @property
    def notes(self) -> list[str]:
        """The notes of the run, followed by those that only the reports of plans have."""
        parts = (self.total, *self.plans.values())
        return Coverage(omissions=[*part.omissions for part in parts]).notes


def collect_coverage(run: RunReport) -> RunCoverage | None:
    """Merge the coverage of the last run. Return None if it measured none."""
    found = [
        (plan, each, ScenarioCoverage.find(each.folder))
        for plan in run.current
        for each in plan.scenarios
        if (each.folder / FOLDER).is_dir()
    ]
    if not found:
        return None
    tree = SourceTree(_project_root(found[0][0], found[0][2], run.folder))
    # A scenario that was cut off has only the languages' own data.
    scenarios = [
        MeasuredScenario(
            plan.key,
            plan.source,
            each.name,
            _has_faults(each),
            complete(record, each.folder, tree) if record else convert(each.folder, tree, ()),
            frozenset(node.service for node in each.summary.nodes),
        )
        for plan, each, record in found
    ]
    total, plans = merge(tree, scenarios)
    ran: dict[str, dict[str, Mapping[str, FileCoverage]]] = {}
    for scenario in scenarios:
        ran.setdefault(scenario.plan, {})[scenario.name] = scenario.record.files
    return RunCoverage(total, plans, ran)


def find_uninstrumented(plans: Iterable[Path], root: Path) -> set[str]:
    """Return the files that the programs of some plans contain without counters."""
    records = (ScenarioCoverage.find(each) for plan in plans for each in plan.glob("scenarios/*"))
    return set(find_denominator(SourceTree(root), list(filter(None, records)), ()).uninstrumented)


def _project_root(plan: PlanReport, record: ScenarioCoverage | None, reports: Path) -> Path:
    """Find the project on this host. The scenario may have run on another one."""
    reports = reports.resolve()
    recorded = [Path(record.root)] if record else []
    around = [each for each in recorded if reports.is_relative_to(each)]
    places = (*around, *reports.parents, Path.cwd(), *recorded)
    fallback = next(filter(Path.is_dir, recorded), reports.parent)
    return next((each for each in places if (each / plan.source).is_file()), fallback)


def _has_faults(scenario: ScenarioReport) -> bool:
    return any(each.hold is InjectionStatus.INSTALLED for each in scenario.summary.faults)
