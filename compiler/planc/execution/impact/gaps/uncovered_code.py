"""Detection and ranking of the functions and files that no scenario executed."""

import ast
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from planc.execution.impact.gaps.coverage_reader import FileCoverage
from planc.execution.impact.gaps.function_ranges import Function, find_functions, is_docstring
from planc.execution.impact.work_tree import WorkTree
from planc.tools.diff.files.referenced_code_discovery import parse_python


@dataclass(frozen=True)
class Gap:
    """A function that no scenario executed, or a whole file that was never imported."""

    path: str
    """Relative to the project root."""
    line: int
    name: str
    """Empty for a whole file."""
    lines: int
    changes: int
    """The number of commits that changed the file."""
    edited: bool = False
    """Whether the code was added or edited after it was measured."""

    @property
    def weight(self) -> int:
        """The rank of the gap. Large code in files that change often comes first."""
        return self.lines * (1 + self.changes)


def find_gaps(
    tree: WorkTree,
    sources: Iterable[str],
    coverages: Mapping[str, Sequence[FileCoverage]],
    changes: Mapping[str, int],
) -> list[Gap]:
    """Return the gaps in some files, ordered by decreasing weight."""
    found: list[Gap] = []
    for path in sources:
        data, commits = tree.data(path) or b"", changes.get(path, 0)
        # A Go file is compiled into its program, even if none of its lines ran.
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
    """Yield the functions whose current version never ran, without their nested functions."""
    current = find_functions(path, data)
    versions = {data: current}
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
    reported_until = 0
    for key, each in _keyed(current):
        size = sizes.get(key, each.last - each.first + 1)
        if key not in ran and size and each.last > reported_until:
            reported_until = each.last
            yield Gap(path, each.first, each.name, size, commits, edited=key not in sizes)


def _keyed(found: Iterable[Function]) -> Iterator[tuple[tuple[str, str, int], Function]]:
    """Yield each function with a key that is independent of its position. Duplicates are
    numbered.
    """
    occurrences: dict[tuple[str, str], int] = {}
    for each in found:
        count = occurrences[each.name, each.text] = occurrences.get((each.name, each.text), 0) + 1
        yield (each.name, each.text, count), each


def _size(path: str, data: bytes, coverages: Sequence[FileCoverage]) -> int:
    """Return the number of executable lines in a file, counted in the same way as for functions."""
    for each in coverages:
        if each.source == data:
            return len(each.lines)
    if path.endswith(".go"):
        return sum(each.last - each.first + 1 for each in find_functions(path, data))
    if (tree := parse_python(data)) is None:
        return sum(bool(line.strip()) for line in data.splitlines())
    statements = (node for node in ast.walk(tree) if isinstance(node, ast.stmt))
    return len({each.lineno for each in statements if not is_docstring(each)})
