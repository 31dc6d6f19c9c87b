"""Rules that decide whether a changed file, other than a plan, affects a scenario.

In case of doubt, the file affects the scenario.
"""

import posixpath
from collections.abc import Collection
from functools import cache
from pathlib import Path

from planc.execution.impact.file_kinds import FileKind, is_in_folder, kind_of, top_folder
from planc.execution.impact.line_coverage_store import Measurement, RunConditions
from planc.execution.impact.python_diff import first_executed_difference
from planc.execution.impact.scenario_dependencies import Dependencies
from planc.execution.impact.work_tree import Blobs, WorkTree
from planc.tools.diff.files.referenced_code_discovery import SUFFIX, semantic_hash

_SAVES_COVERAGE_ON_KILL = ("sim", "local")
"""Backends on which a killed node has already saved its coverage."""


class ChangedFiles:
    """The files that differ between a commit and the work tree."""

    def __init__(self, tree: WorkTree, before: Blobs, now: Blobs, ignored: Collection[str]) -> None:
        """`ignored` are files that are compared elsewhere."""
        self._tree = tree
        self._sides = (before, now)
        self._ignored = ignored
        self._content = cache(tree.version)
        self._kind = cache(kind_of)
        self._touched = cache(first_executed_difference)
        self._since: dict[str, list[list[str]]] = {}
        self._named: frozenset[str] = frozenset()
        self.all = tree.differing(before, now)
        self.files = [path for path in self.all if self._is_relevant(path, before, now)]
        """The changed files that are not plans and differ in more than comments and formatting."""

    def index_names(self, dependencies: Collection[Dependencies]) -> None:
        """Record the file names that scenarios mention. Such a file affects only those
        scenarios.
        """
        self._named = frozenset().union(*(each.words for each in dependencies))
        self._named |= {posixpath.basename(path) for each in dependencies for path in each.copies}

    def _is_relevant(self, path: str, one: Blobs, other: Blobs) -> bool:
        if self._kind(path) is FileKind.PLAN or path in self._ignored:
            return False
        if not path.endswith(SUFFIX) or (self._tree.root / path).is_symlink():
            return True
        old, new = (self._content(path, side.get(path)) for side in (one, other))
        return old is None or new is None or semantic_hash(old) != semantic_hash(new)

    # --- static dependencies ---

    def reason(self, path: str, scenario: Dependencies, ran: Collection[str] = ()) -> str:
        """Return why a file may affect a scenario, or "". `ran` are the files that it was measured
        to execute.
        """
        kind = self._kind(path)
        if path in scenario.compose_files:
            return f"{path}, which defines its stack"
        for role, files in scenario.container_inputs:
            if files.includes(path):
                return (
                    f"the {role} {path}"
                    if path == files.path
                    else f"{path}, in a {role} of its containers"
                )
        for role, outside in scenario.outside_inputs:
            if Path(posixpath.normpath(self._tree.root / path)).is_relative_to(outside):
                return f"{path}, in a {role} of its containers"
        if any(path == each or is_in_folder(path, each) for each in scenario.copies):
            return f"the file {path}, which is copied to its nodes"
        if path in scenario.helpers.files:
            return f"{path}, which its clients, steps or checks use"
        if path in scenario.nodes.files:
            return f"{path}, which its services use"
        if path in ran:
            return f"{path}, which its nodes ran"
        if kind is FileKind.SETUP and self._configures(path, scenario):
            return f"{path}, which configures the installation or the test run"
        if kind is FileKind.GO and any(self._builds(path, module) for module in scenario.go):
            return f"{path}, in the Go module that its nodes are built from"
        if posixpath.basename(path) in scenario.words and not path.endswith(SUFFIX):
            return f"{path}, whose name appears in its plan or its code"
        if kind is FileKind.AUXILIARY:
            return f"{path}, which its code may read" if self._is_template(path, scenario) else ""
        if scenario.program:
            return f"{path}, because the dependencies of {scenario.program} are unknown"
        if kind is FileKind.PYTHON and (loader := scenario.helpers.loads or scenario.nodes.loads):
            return f"{path}, because {loader} loads modules dynamically"
        if kind is FileKind.DATA and self._may_read(path, scenario):
            return f"{path}, which its code may read"
        return ""

    def _configures(self, path: str, scenario: Dependencies) -> bool:
        folder, name = posixpath.split(path)
        if name != "conftest.py" and not path.startswith("../"):
            return True
        return is_in_folder("planc.yaml", folder) or any(
            is_in_folder(each, folder) for each in (*scenario.files, *scenario.plans)
        )

    def _builds(self, path: str, module: str) -> bool:
        """Return whether a Go file is in a module, or the module may use other local modules."""
        go_mod = self._tree.data(f"{module}/go.mod") or b""
        shared = b"=>" in go_mod or any(each.endswith("go.work") for each in self._sides[1])
        return shared or is_in_folder(path, module)

    def _is_template(self, path: str, scenario: Dependencies) -> bool:
        """Return whether a file that looks like documentation may be a template that the code
        reads.
        """
        if path.endswith((SUFFIX, ".go")):
            return False
        embedded = any(is_in_folder(posixpath.dirname(path), module) for module in scenario.go)
        return embedded or not scenario.words.isdisjoint(_path_fragments(path))

    def _may_read(self, path: str, scenario: Dependencies) -> bool:
        if any(is_in_folder(path, module) for module in scenario.go):
            return True
        if (self._tree.root / path).is_dir():  # A submodule or link may contain any code.
            return True
        if not scenario.words.isdisjoint(_path_fragments(path)):
            return True
        lists = scenario.nodes.lists or scenario.helpers.lists
        if posixpath.basename(path) in self._named and not lists:
            return False
        if path.startswith("../"):
            return any(is_in_folder(each, top_folder(path)) for each in scenario.files
                       if each.startswith("../"))  # fmt: skip
        return bool(scenario.files or scenario.go)

    # --- measured coverage ---

    def is_current(
        self, measured: Measurement, scenario: Dependencies, conditions: RunConditions | None
    ) -> bool:
        """Return whether a scenario still executes the same lines as when it was measured.

        This is true if the base commit or the work tree differs from the measured state only in
        code that the scenario does not execute.
        """
        if measured.conditions != conditions or conditions.backend not in _SAVES_COVERAGE_ON_KILL:
            return False
        if scenario.nodes.starts or scenario.helpers.starts:
            return False
        if scenario.mortal and conditions.backend != "sim":
            return False
        if measured.state not in self._since:
            self._since[measured.state] = [
                self._tree.differing(measured.files, side) for side in self._sides
            ]
        for side, paths in zip(self._sides, self._since[measured.state], strict=True):
            if scenario.plans.isdisjoint(paths) and not any(
                self._reason_at(path, scenario, measured, side)
                for path in paths
                if self._is_relevant(path, measured.files, side)
            ):
                return True
        return False

    def reason_by_lines(self, path: str, scenario: Dependencies, measured: Measurement) -> str:
        """Return why a file affects a scenario whose measurement is current, or ""."""
        for side in self._sides:
            if found := self._reason_at(path, scenario, measured, side):
                return found
        return ""

    def _reason_at(
        self, path: str, scenario: Dependencies, measured: Measurement, side: Blobs
    ) -> str:
        reason = self.reason(path, scenario, measured.lines)
        unmeasured = path in scenario.helpers.files or scenario.helpers.loads
        if not reason or unmeasured or path not in measured.lines:
            return reason
        old, new = (self._content(path, each.get(path)) for each in (measured.files, side))
        if old is None or new is None:
            return reason
        line = self._touched(old, new, frozenset(measured.lines[path]))
        return "" if line is None else f"{path}:{line}, which its nodes ran"


def _path_fragments(path: str) -> set[str]:
    """Return the words from which code could build a file's path without containing its name."""
    *folders, name = path.split("/")
    stem, suffix = posixpath.splitext(name)
    return {*folders, stem, suffix, f"*{suffix}"} - {"", ".."}
