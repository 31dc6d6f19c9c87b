"""Fingerprints of compiled plans, with which `--watch` finds the scenarios that an edit changed."""

import os
import posixpath
import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from planc.cache import Inputs
from planc.config import CONFIG
from planc.tools.diff.files.referenced_code_discovery import (
    CodeReference,
    files_of,
    possible_references,
)
lazy from planc.pipeline import PlanResult, Result

_SCENARIO = re.compile(r"^(?=@planc\.scenario\()", re.MULTILINE)
_FUNCTION = re.compile(r"^async def (\w+)\(", re.MULTILINE)
_LINE = re.compile(r"^ *# .*\n", re.MULTILINE)
"""The comment with a statement's line in the plan, which does not affect behaviour."""


@dataclass(frozen=True)
class PlanFingerprint:
    """The inputs of a plan's tests."""

    common: tuple[str, ...]
    """The inputs that all tests share: declarations, libraries and the project's Python."""
    tests: Mapping[str, str]
    """The source of each test function, by name."""

    def changed(self, before: PlanFingerprint | None) -> list[str]:
        """Return the tests that differ from an earlier fingerprint."""
        if before is None or before.common != self.common:
            return list(self.tests)
        return [name for name, text in self.tests.items() if before.tests.get(name) != text]


def fingerprint_plans(result: Result, sources: int = 0) -> dict[str, PlanFingerprint]:
    """Return the fingerprint of each plan, by path. `sources` is a `SourceTracker.version`."""
    files = Inputs(result.root)
    libraries = {each.path: _without_lines(each) for each in result.modules if each.is_library}
    found = {}
    for plan in result.plans:
        if plan.index is not None:
            head, *scenarios = _SCENARIO.split(_without_lines(plan))
            used = [libraries.get(path, "") for path in plan.uses]
            code = [f"{path} {files.hash(path)}" for path in _code_of(plan, files)]
            code += [str(sources)] if "project_programs" in plan.index else []
            tests = {match[1]: text for text in scenarios if (match := _FUNCTION.search(text))}
            found[plan.path] = PlanFingerprint((head, *used, *code), tests)
    return found


def input_files(result: Result) -> set[str]:
    """Return every project file that these plans depend on."""
    files = Inputs(result.root)
    found = {CONFIG}
    for plan in result.plans:
        found |= {plan.path, *plan.uses, *_code_of(plan, files)}
    return found


def _without_lines(plan: PlanResult) -> str:
    return _LINE.sub("", plan.text or "")


def _code_of(plan: PlanResult, files: Inputs) -> list[str]:
    """Return the files of a plan's stacks, the Python files that the plan and its libraries name,
    and the project files that those import.
    """
    index = plan.index or {}
    found: set[str] = set(index.get("compose_files", ()))
    for name, role, dockerfile in index.get("container_inputs", ()):
        found.update(files_of(CodeReference("", name, True, role, dockerfile), files))
    for path in (plan.path, *plan.uses):
        for reference in possible_references(files.data(path) or b"", posixpath.dirname(path)):
            found.update(files_of(reference, files))
    return sorted(path for path in found if not os.path.isdir(os.path.join(files.root, path)))


Stamps = Mapping[str, tuple[int, int, int] | None]


def read_stamps(root: Path, files: Iterable[str]) -> Stamps:
    """Return the mtime, size and inode of each file, or None for a missing file."""
    return {path: _stamp(root / path) for path in files}


def _stamp(path: Path) -> tuple[int, int, int] | None:
    try:
        found = os.stat(path)
    except OSError:
        return None
    return found.st_mtime_ns, found.st_size, found.st_ino


def modified_files(before: Stamps, now: Stamps) -> Sequence[str]:
    """Return the files that were modified, removed or added."""
    paths: Collection[str] = {*before, *now}
    return sorted(path for path in paths if before.get(path) != now.get(path))
