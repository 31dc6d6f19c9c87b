"""Reader for LLVM's source-based coverage of Rust, C and C++, which uses `llvm-cov`."""

import os
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from planc_runtime.code_coverage.node_folder import LLVM, NodeFolder
from planc_runtime.code_coverage.readers.tools import (
    Unreadable,
    installed_versions,
    project_file,
    run_tool,
)
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage

_INSTALL = (
    "install llvm-cov and llvm-profdata in the compiler's version of LLVM, for Rust with "
    "`rustup component add llvm-tools`"
)


def needed_files(node: NodeFolder) -> list[str]:
    found = (name for program in node.journal.programs for name in program.profiled_objects)
    return list(dict.fromkeys(found))


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    profiles = node.data_files(f"{LLVM}/*.profraw")
    if not profiles:
        return
    objects = [file for file in map(node.on_host, needed_files(node)) if file.is_file()]
    if not objects:
        raise Unreadable(
            "the program that wrote LLVM's data had ended before planc saw it; "
            "make it the first word of the service's command"
        )
    for name, found in parse_lcov(_export(profiles, objects)).items():
        if (path := project_file(name, node, tree)) is not None:
            yield path, found


def _export(profiles: Sequence[Path], objects: Sequence[Path]) -> str:
    """Try each installation, because only the compiler's version of LLVM reads raw profiles."""
    failure = Unreadable(f"`llvm-cov` is not on the PATH; {_INSTALL}")
    for cov in _installations():
        profdata = cov.with_name(cov.name.replace("llvm-cov", "llvm-profdata"))
        merge = [profdata, "merge", "-sparse", "-failure-mode=all", *profiles, "-o", "merged"]
        export = [cov, "export", "-format=lcov", "-instr-profile=merged", objects[0]]
        export += [f"-object={each}" for each in objects[1:]]
        with tempfile.TemporaryDirectory(prefix="planc-") as scratch:
            try:
                run_tool(merge, Path(scratch), _INSTALL)
                return run_tool(export, Path(scratch), _INSTALL)
            except Unreadable as error:
                failure = error
    raise failure


def _installations() -> list[Path]:
    rustup = Path(os.environ.get("RUSTUP_HOME") or Path.home() / ".rustup")
    of_rust = sorted(rustup.glob("toolchains/*/lib/rustlib/*/bin/llvm-cov"), reverse=True)
    return [*installed_versions("llvm-cov"), *of_rust]


def parse_lcov(text: str) -> dict[str, FileCoverage]:
    files: dict[str, FileCoverage] = {}
    found = FileCoverage()
    for record in text.splitlines():
        kind, _, rest = record.partition(":")
        if kind == "SF":
            found = files.setdefault(rest, FileCoverage())
        elif kind == "DA":
            line, count, *_ = rest.split(",")
            found.lines.add(int(line))
            if count != "0":
                found.hit.add(int(line))
        elif kind == "BRDA":
            line, block, branch, count = rest.split(",")
            found.branches.setdefault(int(line), {})[f"{block}.{branch}"] = count not in ("-", "0")
    return files
