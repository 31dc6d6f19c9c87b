"""Builder of the compiled snapshots of two project versions that `planc diff` compares.

A plan whose file and possible dependencies are identical in both versions cannot have changed its
meaning, so it is not parsed.
"""

import os
import posixpath
import re
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import PurePosixPath

from planc import model as m
from planc.analysis.scenarios.scenario_resolver import resolve_suppressions
from planc.cache import Inputs
from planc.config import CONFIG, FOLDERS
from planc.config.coverage_catalogue_reader import read_catalogue
from planc.config.loader import load_config
from planc.diagnostics import Severity
from planc.pipeline.build import Build
from planc.pipeline.diff_check_code import MAY_HAVE_CHECK_CODE, CheckFiles
from planc.pipeline.plan_discovery import SUFFIX, find_plans, plans_below
from planc.pipeline.project_diagnostics import code_of
from planc.pipeline.untouched_scenarios import untouched_scenarios
from planc.source import SourceFile, Span
from planc.syntax import nodes as n
from planc.tools.diff import Snapshot
from planc.tools.diff.files.command_file_comparison import has_changed_files
from planc.tools.diff.files.command_files import CommandFiles
from planc.tools.diff.files.config_comparison import Settings
from planc.tools.diff.files.coverage_comparison import read_coverage_configs
from planc.tools.diff.files.file_trees import FolderTree, Tree, joined
from planc.tools.diff.files.referenced_code_discovery import (
    CodeReference,
    files_of,
    hash_references,
    possible_references,
    program_references,
)
from planc.tools.diff.files.stack_files import COPIES_FILES, NAMES_CONTAINER_INPUT
lazy from planc.config.flatten import flatten_config

Progress = Callable[[int, int], None]
"""A callback that receives the number of plans read and the total."""

_READABLE_DESPITE = (
    "allow-weaker", "hidden-field", "hidden-measure", "read-at-each-use", "unknown-role",
    "worker-not-started",
    "line-starts-first", "idle-statement", "down-node-left-out", "impossible-value",
    "untyped-condition", "has-without-response", "unreachable-route",
)  # fmt: skip
"""The errors that leave a whole model. The previous version of a plan may have them, so that the
change that removes them is compared like any other.
"""
_USE = re.compile(rb"""\buse\b[^"\n]*"([^"\n]*)\"""")


def snapshots(
    old_root: str,
    new_root: str,
    progress: Progress = lambda done, all: None,
    *,
    files: tuple[Sequence[str], Sequence[str]] | None = None,
    old_tree: Tree | None = None,
    paths: Sequence[str] = (),
) -> tuple[Snapshot, Snapshot]:
    """Resolve the plans that differ between two projects.

    `files` lists the plans of each project relative to its root, and defaults to those that
    planc.yaml selects and those at `paths`. `old_tree` has all previous files, if `old_root` holds
    only some. Raise ConfigError if planc.yaml is invalid.
    """
    sides = [Inputs(old_root), Inputs(new_root)]
    plans = list(files) if files else [_plans(each.root, old_root, paths) for each in sides]
    trees = old_tree or FolderTree(old_root), FolderTree(new_root)
    checks = CheckFiles(*trees)
    named = _command_files(trees[0], old_root), _command_files(trees[1], new_root)
    *changed_paths, only_edited = _changed_plans(sides[0], sides[1], plans[0], plans[1], named)
    builds = Build(sides[0], None), Build(sides[1], None)
    for path in only_edited:
        untouched = untouched_scenarios(*(each.project.load(path).tree for each in builds))
        for build, offsets in zip(builds, untouched, strict=True):
            build.analyzer.analysed_once[path] = offsets
    total = len(changed_paths[0]) + len(changed_paths[1])
    tolerated = set(map(code_of, _READABLE_DESPITE))
    first = _snapshot(builds[0], changed_paths[0], lambda done: progress(done, total), tolerated)
    second = _snapshot(
        builds[1], changed_paths[1], lambda done: progress(len(changed_paths[0]) + done, total)
    )
    first, second = checks.with_checks(*_with_code(first, second, sides))
    first, second = replace(first, files=named[0]), replace(second, files=named[1])
    if files:
        return first, second
    first, second = _with_settings(first, old_root), _with_settings(second, new_root)
    if not (first.settings.values or first.plans or plans[0]):
        # The settings with which a project adopts planc replace none.
        return replace(first, settings=second.settings), second
    if first.settings.has_coverage_gate and second.settings.has_coverage_gate:
        first = replace(first, coverage=read_coverage_configs(trees[0]))
        second = replace(second, coverage=read_coverage_configs(trees[1]))
    before, after = checks.pytest_setups(old_root, new_root)
    return replace(first, pytest=before), replace(second, pytest=after)


def _command_files(tree: Tree, root: str) -> CommandFiles:
    return CommandFiles(tree, joined("", load_config(root).plans))


def _with_code(old: Snapshot, new: Snapshot, sides: Sequence[Inputs]) -> tuple[Snapshot, Snapshot]:
    """Add the files that the services name, and the project modules that they import."""
    named = [
        {reference for plan in side.plans.values() for reference, _ in program_references(plan)}
        for side in (old, new)
    ]
    before, after = hash_references((sides[0], sides[1]), named[0] | named[1])
    return (
        replace(old, code={each: before[each] for each in named[0]}),
        replace(new, code={each: after[each] for each in named[1]}),
    )


def snapshot(root: str, paths: Iterable[str]) -> Snapshot:
    """Resolve the plans at `paths`, relative to the root, with the sources of their libraries."""
    return _snapshot(Build(Inputs(root), None), paths, lambda done: None)


def _plans(root: str, old_root: str, paths: Sequence[str]) -> list[str]:
    """Return the plans in the plans' folder, or else in the project, and those at some paths.

    A folder counts only if either version has plans in it. Of a commit, only the files that plans
    name are extracted, so any other folder may exist on just one side.
    """
    folder, former = (os.path.join(each, load_config(each).plans) for each in (root, old_root))
    is_used = os.path.isdir(folder) and (any(plans_below(folder)) or any(plans_below(former)))
    # The root is left out, or a plan that moves out of the folder would still count as a test.
    named = (os.path.join(root, each) for each in paths if each)
    places = [e for e in named if os.path.isdir(e) or (e.endswith(SUFFIX) and os.path.exists(e))]
    found, _ = find_plans(root, load_config(root), [folder if is_used else root, *places])
    return found


def _with_settings(found: Snapshot, root: str) -> Snapshot:
    """Add the settings of planc.yaml that a reviewer should see."""
    return replace(found, removed=_removed(root), settings=settings_of(root))


def settings_of(root: str) -> Settings:
    """Return planc.yaml and its catalogue in comparable form."""
    flat = flatten_config(root)
    weaker = {name.removeprefix("weaker."): str(reason) for name, reason in flat.values.items()
              if name.startswith("weaker.")}  # fmt: skip
    values = {name: value for name, value in flat.values.items()
              if name.partition(".")[0] not in (*FOLDERS, "removed", "weaker")}  # fmt: skip
    catalogue = read_catalogue(root, load_config(root).catalogue)
    return Settings(values, flat.lines, weaker, catalogue)


def _removed(root: str) -> dict[str, m.Suppression]:
    return {
        path: m.Suppression(span=Span(CONFIG, 0, 0, line, 1, line, 1), rule="weaker", reason=reason)
        for path, (line, reason) in load_config(root).removed.items()
    }


def _snapshot(
    build: Build,
    paths: Iterable[str],
    progress: Callable[[int], None],
    tolerated: Container[str] = (),
) -> Snapshot:
    plans, libraries, broken = {}, {}, {}
    for done, path in enumerate(paths, 1):
        model = build.analyzer.plan(path)
        file = build.project.load(path)
        errors = (each for each in build.diagnostics(path) if each.severity is Severity.ERROR)
        if invalid := tuple(each for each in errors if each.code not in tolerated):
            broken[path] = invalid
        elif model is not None:
            plans[path] = model
        for each in file.reach():
            allows = [node for node in each.tree.declarations if isinstance(node, n.Allow)]
            if each.path != path or path not in plans:
                libraries[each.path] = resolve_suppressions(build.analyzer.resolver, allows)
        progress(done)
    return Snapshot(plans, _Sources(build), libraries, broken)


class _Sources(Mapping[str, SourceFile]):
    """The files that were read, decoded again on demand."""

    def __init__(self, build: Build) -> None:
        self.build = build
        self._found: dict[str, SourceFile] = {}

    def __getitem__(self, path: str) -> SourceFile:
        if path not in self._found:
            if path not in self.build.project.files and path not in iter(self):
                raise KeyError(path)
            self._found[path] = self.build.source(path)
        return self._found[path]

    def __iter__(self) -> Iterator[str]:
        files = self.build.project.files
        stacks = (path for file in files.values() for used in file.stacks for path in used.sources)
        return iter(dict.fromkeys((*files, *stacks)))

    def __len__(self) -> int:
        return sum(1 for _ in self)


# --- change detection ---


def _changed_plans(
    old: Inputs,
    new: Inputs,
    old_plans: Sequence[str],
    new_plans: Sequence[str],
    named: tuple[CommandFiles, CommandFiles],
) -> tuple[list[str], list[str], list[str]]:
    """Return, for each version, the plans whose bytes or dependencies differ.

    Last come those of both versions in which only the bytes differ.
    """
    both = {*old_plans} & {*new_plans}  # A file can still exist although it is no longer a plan.
    shared = {path for path in both if old.hash(path) == new.hash(path) != "-"}
    names = {PurePosixPath(path).name for path in {*old_plans, *new_plans} - shared}
    edited = {path for path in both - shared if "-" not in (old.hash(path), new.hash(path))}
    kept = _with_libraries(new, shared | edited)
    changed_code = _files_with_changed_code(old, new, kept)
    for path in kept - changed_code:
        text = (new.data(path) or b"").decode("utf-8", "replace")
        if has_changed_files(named, text, posixpath.dirname(path)):
            changed_code.add(path)
    names |= {PurePosixPath(path).name for path in changed_code}
    possibly_changed = _dependent_files(new, shared | edited, names) | changed_code
    return (
        [path for path in old_plans if path not in shared or path in possibly_changed],
        [path for path in new_plans if path not in shared or path in possibly_changed],
        sorted(edited - possibly_changed),
    )


def _with_libraries(inputs: Inputs, paths: Iterable[str]) -> set[str]:
    """Return the paths of the plans and of the libraries that they may use."""
    found = set(paths)
    pending = list(found)
    while pending:
        path = pending.pop()
        for each in _USE.findall(inputs.data(path) or b""):
            used = each.decode("utf-8", "replace")
            for folder in (posixpath.dirname(path), ""):
                place = posixpath.normpath(posixpath.join(folder, used))
                if place not in found and inputs.data(place) is not None:
                    found.add(place)
                    pending.append(place)
    return found


def _files_with_changed_code(old: Inputs, new: Inputs, paths: Iterable[str]) -> set[str]:
    """Return the plans and libraries that name changed code, a container input or check code."""
    same: dict[CodeReference, bool] = {}
    found = set()
    for path in paths:
        # Only its model tells which files a container reads.
        data = new.data(path) or b""
        if any(e.search(data) for e in (NAMES_CONTAINER_INPUT, COPIES_FILES, MAY_HAVE_CHECK_CODE)):
            found.add(path)
            continue
        for place in possible_references(data, posixpath.dirname(path)):
            if place not in same:
                same[place] = files_of(place, old) == files_of(place, new)
            if not same[place]:
                found.add(path)
    return found


def _dependent_files(inputs: Inputs, paths: Iterable[str], changed: set[str]) -> set[str]:
    """Return a superset of the files that use a changed file, directly or indirectly.

    Libraries are matched by file name only. A library outside the plan list is assumed to have
    changed.
    """
    uses = {path: _library_names(inputs.data(path) or b"") for path in paths}
    known = {PurePosixPath(path).name for path in uses} | changed
    found: set[str] = set()
    names = set(changed)
    while True:
        more = {
            path
            for path, used in uses.items()
            if path not in found and (used is None or used & names or used - known)
        }
        if not more:
            return found
        found |= more
        names |= {PurePosixPath(path).name for path in more}


def _library_names(data: bytes) -> set[str] | None:
    """Return the file names after `use`, or None if they contain escapes or interpolations."""
    found = _USE.findall(data)
    if any(b"\\" in each or b"{" in each for each in found):
        return None
    return {PurePosixPath(each.decode("utf-8", "replace")).name for each in found}
