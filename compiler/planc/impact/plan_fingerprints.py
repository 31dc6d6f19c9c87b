"""What an edit touches: the scenarios that are not what they were when they last ran."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from planc.cache import Inputs
from planc.config import CONFIG
from planc.diff.code_references import files_of, possible_references

if TYPE_CHECKING:
    from planc.pipeline import PlanResult, Result

_SCENARIO = re.compile(r"^(?=@planc\.scenario\()", re.MULTILINE)
_FUNCTION = re.compile(r"^async def (\w+)\(", re.MULTILINE)
_LINE = re.compile(r"  # :\d+$", re.MULTILINE)
"""Where a statement stands in the plan, which changes nothing."""


@dataclass(frozen=True)
class PlanFingerprint:
    """What a plan's tests were made of."""

    common: tuple[str, ...]
    """What all of them share: declarations, libraries, the project's Python."""
    tests: Mapping[str, str]
    """Test -> its function."""

    def changed(self, before: PlanFingerprint | None) -> list[str]:
        """Return the tests that are not the same as before."""
        if before is None or before.common != self.common:
            return list(self.tests)
        return [name for name, text in self.tests.items() if before.tests.get(name) != text]


def fingerprint_plans(result: Result) -> dict[str, PlanFingerprint]:
    """Return what the tests of each plan are made of, by the plan's path."""
    files = Inputs(result.root)
    libraries = {each.path: _without_lines(each) for each in result.modules if each.is_library}
    found = {}
    for plan in result.plans:
        if plan.index is not None:
            head, *scenarios = _SCENARIO.split(_without_lines(plan))
            used = [libraries.get(path, "") for path in plan.uses]
            code = [f"{path} {files.hash(path)}" for path in _python_of(plan, files)]
            tests = {match[1]: text for text in scenarios if (match := _FUNCTION.search(text))}
            found[plan.path] = PlanFingerprint((head, *used, *code), tests)
    return found


def input_files(result: Result) -> set[str]:
    """Return every file of the project that these plans are made of."""
    files = Inputs(result.root)
    found = {CONFIG}
    for plan in result.plans:
        found |= {plan.path, *plan.uses, *_python_of(plan, files)}
    return found


def _without_lines(plan: PlanResult) -> str:
    return _LINE.sub("", plan.text or "")


def _python_of(plan: PlanResult, files: Inputs) -> list[str]:
    """Return the Python that a plan and its libraries name, and what of the project it imports."""
    found: set[str] = set()
    for path in (plan.path, *plan.uses):
        for place in possible_references(files.data(path) or b"", posixpath.dirname(path)):
            found.update(files_of(place, files))
    return sorted(found)


Stamps = Mapping[str, tuple[int, int, int] | None]


def read_stamps(root: Path, files: Iterable[str]) -> Stamps:
    """Return what tells whether files were written since; of one that is not there None."""
    return {path: _stamp(root / path) for path in files}


def _stamp(path: Path) -> tuple[int, int, int] | None:
    try:
        found = os.stat(path)
    except OSError:
        return None
    return found.st_mtime_ns, found.st_size, found.st_ino


def modified_files(before: Stamps, now: Stamps) -> Sequence[str]:
    """Return the files that were written, removed or added."""
    paths: Collection[str] = {*before, *now}
    return sorted(path for path in paths if before.get(path) != now.get(path))
