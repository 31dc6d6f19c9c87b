"""Selection of the scenarios that a change can affect (`planc run --changed-since REF`).

Plans and libraries are compared semantically, as in `planc diff`. Every other changed file is
checked against the dependencies of each scenario. Coverage excludes a scenario only if it was
measured for that scenario, is complete, and is still current. In case of doubt, a scenario counts
as affected.
"""

import posixpath
import tempfile
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc.config import ConfigError
from planc.errors import UsageError
from planc.execution.impact.changed_file_impact_rules import ChangedFiles
from planc.execution.impact.file_kinds import is_in_folder
from planc.execution.impact.line_coverage_store import RunConditions, load_measurements
from planc.execution.impact.scenario_dependencies import find_dependencies
from planc.execution.impact.work_tree import WorkTree
from planc.pipeline.compiler import Compilation
from planc.pipeline.diff_snapshots import snapshots
from planc.project.project import CompiledPlan, Project
from planc.tools.diff import Change, Verdict, compare
from planc.tools.diff.revisions.git_repository import BaseCommit, GitError, NoRepository, Repository
from planc_runtime.results.line_coverage import read_line_coverage
from planc_runtime.results.scenario_coverage import read_executed_lines

_NO_CHANGED_DEPENDENCY = "none of its dependencies has changed"
_NO_CHANGED_LINE_RAN = "its nodes ran none of the changed lines"


@dataclass(frozen=True)
class PlannedRun:
    """The run for which scenarios are selected."""

    reports: Path
    conditions: RunConditions | None = None
    profile: str | None = None


@dataclass
class Impact:
    """The affected scenarios, each with the first reason that was found."""

    scenarios: dict[tuple[str, str], str] = field(default_factory=dict)
    """Reasons by plan and scenario title."""
    plans: dict[str, str] = field(default_factory=dict)
    """Reasons for the plans in which all scenarios are affected."""
    all: str = ""
    excluded_by_coverage: set[tuple[str, str]] = field(default_factory=set)
    """Scenarios that depend on a changed file but execute none of its changed lines."""
    unmeasured: set[tuple[str, str]] = field(default_factory=set)
    """Scenarios that coverage data might have excluded."""
    unused_files: list[str] = field(default_factory=list)
    """Changed files on which no scenario depends."""
    note: str = ""
    """A note for the user about the choice of the base commit."""

    def reason(self, plan: str, title: str) -> str:
        """Return why a scenario is affected, or "" if it is not."""
        return self.all or self.plans.get(plan) or self.scenarios.get((plan, title), "")

    def exclusion_reason(self, plan: str, title: str) -> str:
        return (
            _NO_CHANGED_LINE_RAN
            if (plan, title) in self.excluded_by_coverage
            else _NO_CHANGED_DEPENDENCY
        )


def analyze_impact(
    project: Project, ref: str, plans: Sequence[CompiledPlan], run: PlannedRun | None = None
) -> Impact:
    """Compare the work tree with its merge base with `ref`. Raise UsageError if git cannot read
    it.
    """
    run = run or PlannedRun(project.reports(None))
    tree = WorkTree(project)
    try:
        repository = Repository(tree.root)
        version = repository.version(ref)
        before = tree.at(version.commit)
        changes = ChangedFiles(tree, before, tree.now(), [project.config.catalogue or ""])
        impact = Impact(note=version.note)
        edited = _add_file_changes(impact, tree, changes, {*before, *tree.paths}, plans, run)
        _add_plan_changes(impact, repository, version, edited, run.profile)
    except GitError as error:
        help = "omit `--changed-since`" if isinstance(error, NoRepository) else error.help
        raise UsageError(error.message, help) from error
    for plan in edited:
        if not is_in_folder(plan, posixpath.normpath(project.config.plans)):
            impact.plans.setdefault(
                plan, f"{plan} or one of its libraries, outside the plans folder"
            )
    return impact


def _add_plan_changes(
    impact: Impact,
    repository: Repository,
    version: BaseCommit,
    edited: Collection[str],
    profile: str | None,
) -> None:
    """Add the scenarios whose meaning changed. `edited` are the plans whose text or libraries
    changed.
    """
    with tempfile.TemporaryDirectory(prefix="planc-since-") as folder:
        repository.extract(version, Path(folder))
        previous = repository.files(version)
        try:
            compared = compare(*snapshots(folder, str(repository.root), old_tree=previous))
        except ConfigError:
            impact.all = "planc.yaml had errors"
            return
    impact.plans |= {each.path: f"{each.path} had errors" for each in compared.broken}
    for change in compared.changes:
        # The files of pytest are checked one by one.
        if change.verdict is Verdict.NEUTRAL or change.kind == "pytest":
            continue
        reason = f"{change.span.path}:{change.span.line}  {change.text}"
        if change.kind == "settings":
            impact.all = impact.all or (reason if _affects_this_run(change, profile) else "")
        elif change.scenario is not None:
            impact.scenarios.setdefault((change.plan, change.scenario), reason)
        elif change.kind == "scenario" and change.new:
            impact.scenarios.setdefault((change.plan, change.new[1:-1]), reason)
        elif change.reaches or change.kind == "python":
            for each in change.reaches:
                # Python files are checked one by one, but an edited plan may now refer to different
                # files.
                if change.kind != "python" or each.plan in edited:
                    impact.scenarios.setdefault((each.plan, each.scenario), reason)
        else:
            impact.plans.setdefault(change.plan, reason)


def _affects_this_run(setting: Change, profile: str | None) -> bool:
    """Return whether a setting changes how scenarios run or which gates they must pass."""
    first, _, rest = setting.subject.strip("`").partition(".")
    if first == "profiles":
        return profile is not None and f"{rest}.".startswith(f"{profile}.")
    return first in ("backend", "backends", "budget", "compose", "gates")


def _add_file_changes(
    impact: Impact,
    tree: WorkTree,
    changes: ChangedFiles,
    paths: Collection[str],
    plans: Sequence[CompiledPlan],
    run: PlannedRun,
) -> set[str]:
    """Add the scenarios that depend on changed files. Return the plans whose text or libraries
    changed.
    """
    # If only plans have changed, the dependencies of the others cannot matter.
    if not changes.files:
        compiled = Compilation(str(tree.root)).results(tree.root / plan.source for plan in plans)
        inputs = {each.path: {each.path, *each.uses} for each in compiled.plans}
        return {plan for plan, files in inputs.items() if not files.isdisjoint(changes.all)}
    by_scenario = find_dependencies(tree, paths, [plan.source for plan in plans])
    changes.index_names(by_scenario.values())
    measurements = load_measurements(run.reports)
    reached: set[str] = set()
    for plan in plans:
        covered = read_line_coverage([run.reports / plan.key / "coverage.xml"])
        seen = {tree.name(name) for name, lines in covered.items() if any(lines.values())}
        seen.update(read_executed_lines(run.reports / plan.key))
        for scenario in plan.scenarios:
            key = (plan.source, scenario.title)
            if (dependencies := by_scenario.get(key)) is None:
                impact.scenarios[key] = f"{plan.source}, whose dependencies are unknown"
                continue
            measured = measurements.get(f"{plan.source}::{scenario.test}")
            ran = measured.lines if measured else seen
            reasons = {path: reason for path in changes.files
                       if (reason := changes.reason(path, dependencies, ran))}  # fmt: skip
            reached.update(reasons)
            if reasons and measured and changes.is_current(measured, dependencies, run.conditions):
                lines = (changes.reason_by_lines(path, dependencies, measured) for path in reasons)
                if reason := next(filter(None, lines), ""):
                    impact.scenarios[key] = reason
                else:
                    impact.excluded_by_coverage.add(key)
            elif reasons:
                impact.scenarios[key] = next(iter(reasons.values()))
                if dependencies.nodes.files.issuperset(reasons):
                    impact.unmeasured.add(key)
    impact.unused_files = [path for path in changes.files if path not in reached]
    return {
        plan for (plan, _), each in by_scenario.items() if not each.plans.isdisjoint(changes.all)
    }
