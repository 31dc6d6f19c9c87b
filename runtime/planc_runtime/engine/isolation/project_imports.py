"""The redirection of a process's imports from the project to its copy.

A module finds its data through `__file__`, so it must be loaded from the copy, even if the project
is installed as editable.
"""

import os
import sys
from collections.abc import Sequence
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec
from importlib.util import spec_from_file_location
from types import ModuleType

from planc_host import OWN_PACKAGES
from planc_host.project_copy import ProjectCopy


def import_from(copy: ProjectCopy) -> None:
    finder = _CopyFinder(copy)
    sys.path[:] = map(finder.in_copy, sys.path)
    sys.meta_path.insert(0, finder)


class _CopyFinder(MetaPathFinder):
    def __init__(self, copy: ProjectCopy) -> None:
        self._copy = copy
        self._others = [each for each in sys.meta_path if hasattr(each, "find_spec")]

    def in_copy(self, path: str) -> str:
        """Return the copy of a path, unless the copy has only a link to the original."""
        moved = self._copy.relocated(path)
        return path if os.path.realpath(moved) == os.path.realpath(path) else moved

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if name.partition(".")[0] in OWN_PACKAGES:
            return None
        specs = (each.find_spec(name, path, target) for each in self._others)
        spec = next(filter(None, specs), None)
        if spec is None or spec.origin is None or not spec.has_location:
            return spec
        origin = self.in_copy(spec.origin)
        return spec if origin == spec.origin else spec_from_file_location(name, origin)
