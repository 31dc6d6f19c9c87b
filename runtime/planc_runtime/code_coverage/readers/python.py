"""Reader for the data files of coverage.py, which also analyzes the source."""

import glob
import os
import warnings
from collections.abc import Collection, Iterable, Iterator
from contextlib import closing, suppress
from functools import lru_cache
from pathlib import Path

from coverage import CoverageData
from coverage.exceptions import CoverageException

from planc_runtime.code_coverage.node_folder import NodeFolder
from planc_runtime.code_coverage.python_settings import PythonSettings
from planc_runtime.code_coverage.readers.tools import Unreadable, project_file
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage

Arc = tuple[int, int]


@lru_cache(maxsize=1)
def settings_of(tree: SourceTree) -> PythonSettings:
    return PythonSettings(tree)


def needed_files(node: NodeFolder) -> Iterator[str]:
    for file in _data_files(node):
        with suppress(Unreadable):
            yield from (name for name, _, _ in _measured(file))


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    return read_files(_data_files(node), node, tree)


def read_files(
    files: Iterable[Path], node: NodeFolder, tree: SourceTree
) -> Iterator[tuple[str, FileCoverage]]:
    """Yield the coverage in some data files. A damaged one raises Unreadable after the others."""
    executed: dict[str, tuple[set[int], set[Arc]]] = {}
    damaged = None
    for file in files:
        try:
            for name, lines, arcs in _measured(file):
                all_lines, all_arcs = executed.setdefault(name, (set(), set()))
                all_lines.update(lines)
                all_arcs.update(arcs)
        except Unreadable as error:
            damaged = error
    for name, (all_lines, all_arcs) in executed.items():
        path = project_file(name, node, tree) if all_lines else None
        if path is not None and (found := analyze(tree, path, all_lines, all_arcs)) is not None:
            yield path, found
    if damaged is not None:
        raise damaged


def analyze(
    tree: SourceTree, path: str, lines: Collection[int] = (), arcs: Collection[Arc] = ()
) -> FileCoverage | None:
    """Return the coverage of a file, given the traced lines. It is None for invalid Python."""
    reporter = settings_of(tree).of(path).reporter(Path(os.path.normpath(tree.root / path)))
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            statements, possible = reporter.lines(), reporter.arcs()
    except CoverageException, OSError, ValueError, RecursionError:
        return None
    exits, excluded = reporter.exit_counts(), reporter.excluded_lines()
    taken, exempt = reporter.translate_arcs(arcs), reporter.no_branch_lines()
    branches: dict[int, dict[str, bool]] = {}
    for start, end in possible:
        if exits.get(start, 0) > 1 and start in statements and end not in excluded:
            was_taken = (start, end) in taken or start in exempt
            branches.setdefault(start, {})[str(end)] = was_taken
    hit = reporter.translate_lines(lines) & statements
    return FileCoverage(lines=set(statements), hit=hit, branches=branches)


def _data_files(node: NodeFolder) -> list[Path]:
    if node.journal.has_image:
        return node.data_files(".coverage.*")
    # Files with the paths of this host are together in the scenario's folder, for `coverage`.
    return sorted(node.path.parents[1].glob(f".coverage.{glob.escape(node.path.name)}.*"))


def _measured(file: Path) -> list[tuple[str, list[int], list[Arc]]]:
    try:
        with closing(CoverageData(str(file))) as data:
            data.read()
            return [(e, data.lines(e) or [], data.arcs(e) or []) for e in data.measured_files()]
    except CoverageException:
        raise Unreadable(f"the data file {file.name} is damaged") from None
