"""The part of the snapshots of `planc diff` that is about the code and the data of checks."""

from __future__ import annotations

import posixpath
import re
from collections.abc import Collection, Iterable
from dataclasses import replace

from planc.config import load_config
from planc.pipeline.missing_planc_guard import guard_text, is_guard
from planc.tools.diff import Snapshot
from planc.tools.diff.check_code.pytest_settings import settings_for
from planc.tools.diff.check_code.python_modules import Modules
from planc.tools.diff.check_code.reader import PytestSetup, read_plugins, read_reference
from planc.tools.diff.check_code.references import CheckReference, Kind, check_references
from planc.tools.diff.file_trees import Tree, ancestors, joined

_PYTHON = re.compile(r'"(\w[\w.]*:[\w.]+)"')
_MAY_NAME_FILES = re.compile(r'\bexec\b|\bworkload\b(?s:.*)\bcommand\b|\.(?!plan")[A-Za-z]\w*"')
"""Matches every plan with a command of a check, or with the name of a file as an argument."""


class CheckFiles:
    """The files of the previous and the current revision."""

    def __init__(self, old: Tree, new: Tree) -> None:
        self._sides = Modules(old), Modules(new)
        self._has_changed: dict[CheckReference, bool] = {}

    def may_have_changed(self, path: str, data: bytes) -> bool:
        """Return whether the checks of an unchanged plan may differ, without parsing it."""
        text, folder = data.decode("utf-8", "replace"), posixpath.dirname(path)
        references = (CheckReference(Kind.PYTHON, each, folder) for each in _PYTHON.findall(text))
        return bool(_MAY_NAME_FILES.search(text)) or any(map(self._differs, references))

    def _differs(self, reference: CheckReference) -> bool:
        if reference not in self._has_changed:
            before, after = (read_reference(side, reference).units for side in self._sides)
            self._has_changed[reference] = before != after
        return self._has_changed[reference]

    def with_checks(self, old: Snapshot, new: Snapshot) -> tuple[Snapshot, Snapshot]:
        # A build context such as `.` also holds the code of the checks.
        programs = (*old.code.items(), *new.code.items())
        tested = {path for each, files in programs if not each.copied for path in files}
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
