"""The part of the snapshots of `planc diff` that is about the code and the data of checks."""

import posixpath
import re
from collections.abc import Collection, Iterable
from dataclasses import replace

from planc.config.loader import load_config
from planc.pipeline.missing_planc_guard import guard_text, is_guard
from planc.tools.diff import Snapshot
from planc.tools.diff.check_code.pytest_settings import settings_for
from planc.tools.diff.check_code.python_modules import Modules
from planc.tools.diff.check_code.reader import PytestSetup, read_plugins, read_reference
from planc.tools.diff.check_code.references import check_references
from planc.tools.diff.files.file_trees import Tree, ancestors, joined

MAY_HAVE_CHECK_CODE = re.compile(
    rb"""
      [\w)"][ \t]+python[ \t]*" | \bpython[ \t]*"[^"]*"[ \t]*\(  # Python, but not that of a service
    | \bexec\b | \bworkload\b(?s:.*)\bcommand\b
    | \.(?!plan")[A-Za-z]\w*"                                # the name of a file, as an argument
    """,
    re.VERBOSE,
)
"""Matches every plan whose checks may run or read a file. Only its model tells which."""


class CheckFiles:
    """The files of the previous and the current revision."""

    def __init__(self, old: Tree, new: Tree) -> None:
        self._sides = Modules(old), Modules(new)

    def with_checks(self, old: Snapshot, new: Snapshot) -> tuple[Snapshot, Snapshot]:
        # A build context such as `.` also holds the code of the checks.
        programs = (*old.code.items(), *new.code.items())
        tested = {*files for each, files in programs if not each.copied}
        return _with_checks(old, self._sides[0], tested), _with_checks(new, self._sides[1], tested)

    def pytest_setups(self, old_root: str, new_root: str) -> list[PytestSetup | None]:
        """Return the setup of each revision, or None for one whose runs ignore it."""
        setups: list[PytestSetup | None] = []
        for side, root in zip(self._sides, (old_root, new_root), strict=True):
            config = load_config(root)
            if config.pytest == "isolated":
                setups.append(None)
                continue
            folders = [joined("", each) for each in (config.generated, config.plans)]
            paths = [e for e in _conftests(side.tree, folders) if not self._is_ours(side.tree, e)]
            settings = settings_for(side.tree, folders[0])
            setups.append(PytestSetup(settings, read_plugins(side, paths, settings)))
        return setups

    def _is_ours(self, tree: Tree, path: str) -> bool:
        """Return whether a conftest.py is the one that planc generates, without a new edit."""
        old = self._sides[0].tree
        text, previous = (
            each.read(path).decode("utf-8", "replace").replace("\r\n", "\n")
            if path in each.paths
            else ""
            for each in (tree, old)
        )
        return is_guard(text) and text in (previous, guard_text())


def _with_checks(snapshot: Snapshot, modules: Modules, tested: Collection[str]) -> Snapshot:
    references = dict.fromkeys(
        reference
        for plan in snapshot.plans.values()
        for owner in (*plan.declarations, *plan.scenarios)
        for reference, _ in check_references(owner, plan.find)
    )
    return replace(snapshot, checks={e: read_reference(modules, e, tested) for e in references})


def _conftests(tree: Tree, folders: Iterable[str]) -> list[str]:
    """Return the conftest.py files above, in and below some folders."""
    found = set()
    for folder in folders:
        for path in tree.ending_with("conftest.py"):
            if folder in ancestors(path) or posixpath.dirname(path) in ancestors(folder):
                found.add(path)
    return sorted(found)
