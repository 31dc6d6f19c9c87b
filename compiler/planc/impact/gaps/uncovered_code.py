"""Functions and files that no scenario ran, the ones worth a test first."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from planc.diff.code_references import parse_python
from planc.impact.gaps.coverage_reader import FileCoverage
from planc.impact.gaps.function_ranges import Function, find_functions, is_docstring
from planc.impact.work_tree import WorkTree


@dataclass(frozen=True)
class Gap:
    """A function that no scenario ran; a file that nobody imported is one with all it has."""

    path: str
    """Relative to the project's root."""
    line: int
    name: str
    """Empty for a whole file."""
    lines: int
    changes: int
    """Commits that changed the file."""
    edited: bool = False
    """Whether it is new or was edited since it was measured: nobody has run it as it is."""

    @property
    def weight(self) -> int:
        """Return how much is missed: large ones, and those that change often, go first."""
        return self.lines * (1 + self.changes)


def find_gaps(
    tree: WorkTree,
    sources: Iterable[str],
    coverages: Mapping[str, Sequence[FileCoverage]],
    changes: Mapping[str, int],
) -> list[Gap]:
    """Return what was not run of some files, the heaviest first."""
    found: list[Gap] = []
    for path in sources:
        data, commits = tree.data(path) or b"", changes.get(path, 0)
        # A file of Go is part of its program, whether or not anything of it ran.
        loaded = [each for each in coverages.get(path, ())
                  if path.endswith(".go") or any(each.lines.values())]  # fmt: skip
        if not loaded:
            size = _size(path, data, coverages.get(path, ()))
            found += [Gap(path, 1, "", size, commits)] if size else []
        elif all(each.source is None for each in loaded):
            found.append(Gap(path, 1, "", _size(path, data, ()), commits, edited=True))
        else:
            found += _functions(path, data, loaded, commits)
    return sorted(found, key=lambda gap: (-gap.weight, gap.path, gap.line))


def _functions(
    path: str, data: bytes, coverages: Sequence[FileCoverage], commits: int
) -> Iterator[Gap]:
    """Yield the functions that never ran as they are now, without those inside of them."""
    now = find_functions(path, data)
    versions = {data: now}
    ran: set[tuple[str, str, int]] = set()
    sizes: dict[tuple[str, str, int], int] = {}
    for coverage in coverages:
        if coverage.source is None:
            continue
        if coverage.source not in versions:
            versions[coverage.source] = find_functions(path, coverage.source)
        for key, each in _keyed(versions[coverage.source]):
            inside = [line for line in range(each.first, each.last + 1) if line in coverage.lines]
            sizes[key] = len(inside)
            if any(coverage.lines[line] for line in inside) and (
                not each.begins or coverage.was_called(each.begins)
            ):
                ran.add(key)
    listed = 0
    for key, each in _keyed(now):
        size = sizes.get(key, each.last - each.first + 1)
        if key not in ran and size and each.last > listed:
            listed = each.last
            yield Gap(path, each.first, each.name, size, commits, edited=key not in sizes)


def _keyed(found: Iterable[Function]) -> Iterator[tuple[tuple[str, str, int], Function]]:
    """Yield functions with what they are known by, wherever they stand; twins are counted."""
    twins: dict[tuple[str, str], int] = {}
    for each in found:
        count = twins[each.name, each.text] = twins.get((each.name, each.text), 0) + 1
        yield (each.name, each.text, count), each


def _size(path: str, data: bytes, coverages: Sequence[FileCoverage]) -> int:
    """Return how many lines of a file can be run, as they are counted of functions."""
    for each in coverages:
        if each.source == data:
            return len(each.lines)
    if path.endswith(".go"):
        return sum(each.last - each.first + 1 for each in find_functions(path, data))
    if (tree := parse_python(data)) is None:
        return sum(bool(line.strip()) for line in data.splitlines())
    statements = (node for node in ast.walk(tree) if isinstance(node, ast.stmt))
    return len({each.lineno for each in statements if not is_docstring(each)})
