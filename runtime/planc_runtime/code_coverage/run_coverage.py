"""Merging of the coverage of scenarios into that of their plans and of the whole run."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from planc_runtime.code_coverage.denominator import Denominator, find_denominator
from planc_runtime.code_coverage.ownership import Loaded, Ownership
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.coverage_totals import Coverage
from planc_runtime.results.scenario_coverage import FileCoverage, ScenarioCoverage


@dataclass(frozen=True)
class MeasuredScenario:
    plan: str
    """The key of its plan."""
    source: str
    """The path of its plan."""
    name: str
    has_faults: bool
    record: ScenarioCoverage
    services: frozenset[str] = frozenset()
    """The names of the services that it started."""

    def loaded(self) -> Iterator[Loaded]:
        known = self.record.by_service
        for service, paths in known.items():
            yield Loaded(self.plan, frozenset({service}), frozenset(paths))
        rest = frozenset(self.record.files).difference(self.record.by_commands, *known.values())
        yield Loaded(self.plan, self.services.difference(known), rest)


def merge(
    tree: SourceTree, scenarios: Sequence[MeasuredScenario]
) -> tuple[Coverage, dict[str, Coverage]]:
    """Return the coverage of a run, and that of each plan over the files of its programs."""
    records = [each.record for each in scenarios]
    denominator = find_denominator(tree, records, {each.source for each in scenarios})
    fault_only = _only_with_faults(scenarios)
    loaded = (e for each in scenarios for e in each.loaded())
    by_commands: dict[str, set[str]] = {}
    for scenario in scenarios:
        by_commands.setdefault(scenario.plan, set()).update(scenario.record.by_commands)
    ownership = Ownership(tree, denominator.files, loaded, by_commands)
    plans = {}
    for key in dict.fromkeys(each.plan for each in scenarios):
        own = ownership.files_of(key)
        part = replace(
            denominator,
            files={path: file for path, file in denominator.files.items() if path in own.paths},
            unloaded=denominator.unloaded & own.paths,
            omissions=[*denominator.omissions, *ownership.notes(key, own)],
        )
        plans[key] = _combine(tree, part, [e for e in scenarios if e.plan == key], fault_only)
    return _combine(tree, denominator, scenarios, fault_only), plans


def _combine(
    tree: SourceTree,
    denominator: Denominator,
    scenarios: Sequence[MeasuredScenario],
    fault_only: Mapping[str, set[int]] | None,
) -> Coverage:
    files = dict(denominator.files)
    for scenario in scenarios:
        for path, file in scenario.record.files.items():
            if file.hit and path in files:
                if files[path] is denominator.files[path]:
                    files[path] = FileCoverage()
                    files[path].add(denominator.files[path])
                files[path].add(file)
    own = None
    if fault_only is not None:
        shared = (
            (path, files[path].hit & fault_only[path]) for path in files if path in fault_only
        )
        own = {path: lines for path, lines in shared if lines}
    omissions = [*scenario.record.omissions for scenario in scenarios]
    return Coverage(
        tree.root,
        files,
        denominator.unloaded,
        denominator.unmeasured,
        own,
        [*omissions, *denominator.omissions],
        denominator.uninstrumented,
    )


def _only_with_faults(scenarios: Sequence[MeasuredScenario]) -> dict[str, set[int]] | None:
    ran: dict[bool, dict[str, set[int]]] = {True: {}, False: {}}
    for scenario in scenarios:
        for path, file in scenario.record.files.items():
            ran[scenario.has_faults].setdefault(path, set()).update(file.hit)
    if not all(ran.values()):
        return None
    return {path: lines - ran[False].get(path, set()) for path, lines in ran[True].items()}
