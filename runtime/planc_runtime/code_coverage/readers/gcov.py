"""Reader for the counters of `gcc --coverage`, which uses gcov's JSON output."""

import json
import os
import posixpath
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from planc_runtime.code_coverage.node_folder import GCOV, NodeFolder
from planc_runtime.code_coverage.readers.tools import (
    Unreadable,
    installed_versions,
    project_file,
    run_tool,
)
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage

_INSTALL = (
    "install the gcov of the compiler's version of GCC, or build with Clang's "
    "-fprofile-instr-generate -fcoverage-mapping"
)


def needed_files(node: NodeFolder) -> list[str]:
    return [_notes_of(counters, node) for counters in node.data_files(f"{GCOV}/**/*.gcda")]


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    counter_files = node.data_files(f"{GCOV}/**/*.gcda")
    if not counter_files:
        return
    with tempfile.TemporaryDirectory(prefix="planc-") as scratch:
        # gcov needs the compiler's notes next to the counters.
        for number, counters in enumerate(counter_files):
            notes = node.on_host(name := _notes_of(counters, node))
            if not notes.is_file():
                raise Unreadable(f"{name} is missing; keep the .gcno files of the build in place")
            Path(scratch, f"{number}.gcda").symlink_to(counters)
            Path(scratch, f"{number}.gcno").symlink_to(notes)
        output = _run_gcov([f"{n}.gcda" for n in range(len(counter_files))], Path(scratch))
    for report in map(json.loads, filter(None, output.splitlines())):
        for file in report["files"]:
            name = posixpath.join(report.get("current_working_directory", "/"), file["file"])
            if (path := project_file(os.path.normpath(name), node, tree)) is not None:
                yield path, _converted(file["lines"])


def _notes_of(counters: Path, node: NodeFolder) -> str:
    """Return the path of the notes. GCOV_PREFIX puts counters below their original paths."""
    folder = next(filter(counters.is_relative_to, node.folders))
    return f"/{counters.relative_to(folder / GCOV).with_suffix('.gcno').as_posix()}"


def _run_gcov(names: Sequence[str], folder: Path) -> str:
    failure = Unreadable(f"`gcov` is not on the PATH; {_INSTALL}")
    for gcov in installed_versions("gcov"):
        try:
            options = ["--json-format", "--stdout", "--branch-probabilities"]
            return run_tool([gcov, *options, *names], folder, _INSTALL)
        except Unreadable as error:
            failure = error
    raise failure


def _converted(lines: Sequence[dict[str, Any]]) -> FileCoverage:
    """Merge the entries of each line. A template has one for each of its instances."""
    found = FileCoverage()
    for line in lines:
        number = line["line_number"]
        found.lines.add(number)
        if line["count"]:
            found.hit.add(number)
        for index, branch in enumerate(line["branches"]):
            of_line = found.branches.setdefault(number, {})
            of_line[str(index)] = of_line.get(str(index), False) or bool(branch["count"])
    return found
