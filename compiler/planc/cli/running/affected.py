"""Which scenarios a change can affect: `planc run --changed-since REF`.

Plans, libraries and the Python that they name are compared by what they mean, as `planc diff` does.
What else a system runs is known by the coverage that the last run measured: a plan is affected by a
file of which it ran a changed line. Where in doubt a scenario is affected.
"""

from __future__ import annotations

import difflib
import json
import os
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cli.errors import UsageError
from planc.cli.gaps import go
from planc.cli.project import CompiledPlan, Project
from planc.cli.running.coverage import lines_covered
from planc_vocabulary.blobs import blob_of

if TYPE_CHECKING:
    from planc.diff import Comparison
    from planc.diff.versions import Repository, Version

_SETTINGS_OF_RUNS = ("`backend",)
"""Settings of planc.yaml that change what every scenario runs on."""


@dataclass(frozen=True)
class Affected:
    """Why each scenario has to run again: the first reason that was found."""

    scenarios: Mapping[tuple[str, str], str] = field(default_factory=dict)
    """By plan and title."""
    plans: Mapping[str, str] = field(default_factory=dict)
    """Of those whose scenarios have to run all."""
    all: str = ""

    def why(self, plan: str, title: str) -> str:
        """Return the reason; empty where nothing can have changed."""
        return self.all or self.plans.get(plan) or self.scenarios.get((plan, title), "")


def affected(project: Project, ref: str, plans: Iterable[CompiledPlan]) -> Affected:
    """Compare the work tree with where it left a commit; raises UsageError."""
    from planc.diff import compare
    from planc.diff.versions import Repository, VersionError
    from planc.pipeline.snapshots import snapshots

    root = project.root.absolute()
    try:
        repository = Repository(root)
        version = repository.version(ref)
        with tempfile.TemporaryDirectory(prefix="planc-since-") as folder:
            repository.extract(version, Path(folder))
            compared = compare(*snapshots(folder, str(root)))
        found = _by_plans(compared)
        ran = _by_coverage(repository, version, root, project.reports(None), plans)
    except VersionError as error:
        raise UsageError(error.message, error.help) from error
    return Affected(found.scenarios, {**ran, **found.plans}, found.all)


def _by_plans(compared: Comparison) -> Affected:
    from planc.diff import Verdict

    scenarios: dict[tuple[str, str], str] = {}
    whole = {each.path: f"{each.path} had mistakes" for each in compared.broken}
    for change in compared.changes:
        if change.verdict is Verdict.NEUTRAL:
            continue
        why = f"{change.span.path}:{change.span.line}  {change.text}"
        if change.kind == "settings":
            if change.subject.startswith(_SETTINGS_OF_RUNS):
                return Affected(all=why)
        elif change.scenario is not None:
            scenarios.setdefault((change.plan, change.scenario), why)
        elif change.reaches:
            for each in change.reaches:
                scenarios.setdefault((each.plan, each.scenario), why)
        else:
            whole.setdefault(change.plan, why)
    return Affected(scenarios, whole)


def _by_coverage(
    repository: Repository,
    version: Version,
    root: Path,
    reports: Path,
    plans: Iterable[CompiledPlan],
) -> dict[str, str]:
    """Return the plans that ran lines which have changed, each with one of their files."""
    before = repository.blobs(version)
    changed: dict[str, str | None] = {}
    found: dict[str, str] = {}
    for plan in plans:
        folder = reports / plan.key / "coverage"
        measured = _versions(folder / "sources.json")
        for name, lines in lines_covered([folder.with_suffix(".xml")]).files.items():
            path = os.path.relpath(name, root).replace(os.sep, "/")
            if path.startswith("../") or path not in before:
                continue
            if path not in changed:
                now = blob_of(name)
                changed[path] = None if now == before[path] else now
            if changed[path] is None:
                continue
            if measured.get(name) == before[path]:
                old = repository.content(before[path]).decode("utf-8", "replace").splitlines()
                new = Path(name).read_text("utf-8", "replace").splitlines()
                if not any(lines.get(line) for line in _touched(old, new)):
                    continue
            found.setdefault(plan.source, f"{path}, which its nodes ran")
        try:
            if other := _changed_go(root, reports / plan.key, before):
                found.setdefault(plan.source, f"{other}, of a module that its nodes ran")
        except UsageError as unread:
            found.setdefault(plan.source, unread.message)
    return found


def _changed_go(root: Path, reports: Path, before: Mapping[str, str]) -> str | None:
    """Return a file that has changed in a module of Go that was measured.

    Lines do not help: nobody knows of which version of them the program was built.
    """
    packages = {Path(name).parent for name in go.lines_of_go(root, reports)}
    if not packages:
        return None
    modules = {
        next((each for each in (package, *package.parents) if (each / "go.mod").is_file()), package)
        for package in packages
    }
    present = {file.relative_to(root).as_posix() for each in packages for file in each.glob("*.go")}
    for path in sorted({*before, *present}):
        built = path.endswith((".go", "go.mod", "go.sum")) and not path.endswith("_test.go")
        file = root / path
        if built and modules & {*file.parents} and blob_of(file) != before.get(path):
            return path
    return None


def _versions(path: Path) -> dict[str, str]:
    try:
        found: dict[str, str] = json.loads(path.read_text(encoding="utf-8"))
        return found
    except (OSError, ValueError):
        return {}


def _touched(old: list[str], new: list[str]) -> Iterator[int]:
    """Yield the old lines that are changed or gone; of what is new, those around it."""
    for kind, first, last, _, _ in difflib.SequenceMatcher(None, old, new, False).get_opcodes():
        if kind == "insert":
            yield from (first, first + 1)
        elif kind != "equal":
            yield from range(first + 1, last + 1)
