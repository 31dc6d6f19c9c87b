"""Reader for the counters of `go build -cover`, which uses `go tool covdata`."""

import os
import posixpath
import re
import tempfile
from collections.abc import Collection, Iterator, Mapping
from functools import lru_cache
from pathlib import Path

from planc_host.path_containment import is_below
from planc_runtime.code_coverage.node_folder import GO, NodeFolder
from planc_runtime.code_coverage.readers.tools import project_file, require_tool, run_tool
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage

_MODULE = re.compile(rb"^module\s+\"?([^\s\"]+)", re.MULTILINE)
_BLOCK = re.compile(r"^(.+):(\d+)\.\d+,(\d+)\.(\d+) \d+ (\d+)$", re.MULTILINE)
_POSITION = re.compile(r"^\t\t(\d+), (\d+), (0x[0-9a-f]+), // \[\d+\]$", re.MULTILINE)
"""A block in the table that `go tool cover` appends to a file.

It has the first line, the last line, and a number whose upper 16 bits are the end column.
"""
_OFFLINE = {"GOTOOLCHAIN": "local", "GOPROXY": "off", "GOFLAGS": "", "GOWORK": "off"}
_WITHOUT_MODULES = {**_OFFLINE, "GO111MODULE": "off"}
"""Go refuses a go.mod that asks for a later version, and a list of files does not need it."""
_INSTALL = "install Go, whose tools read the data"
_SAME_MODE = "build the programs of a node with one -covermode"
_FILES_OF_PACKAGES = (
    "{{range .GoFiles}}{{$.Dir}}/{{.}}\n{{end}}{{range .CgoFiles}}{{$.Dir}}/{{.}}\n{{end}}"
)


def needed_files(node: NodeFolder) -> list[str]:
    return []


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    if not node.data_files(f"{GO}/covcounters.*"):
        return
    go = require_tool("go", _INSTALL)
    with tempfile.TemporaryDirectory(prefix="planc-") as scratch:
        # Go splits the name of the input at commas.
        inputs = [f"data{number}" for number in range(len(node.folders))]
        for name, folder in zip(inputs, node.folders, strict=True):
            Path(scratch, name).symlink_to(folder / GO)
        command = [go, "tool", "covdata", "textfmt", f"-i={','.join(inputs)}", "-o=profile"]
        run_tool(command, Path(scratch), _SAME_MODE, _OFFLINE)
        profile = Path(scratch, "profile").read_text(encoding="utf-8")
    for name, found in parse_profile(profile).items():
        if (path := _project_file(name, node, tree)) is not None:
            yield path, found


def parse_profile(profile: str) -> dict[str, FileCoverage]:
    """Return the lines of each file of a profile. A line ran if any block on it ran."""
    files: dict[str, FileCoverage] = {}
    for name, first, last, end_column, count in _BLOCK.findall(profile):
        found = files.get(name) or files.setdefault(name, FileCoverage())
        lines = _lines_of(int(first), int(last), int(end_column))
        found.lines.update(lines)
        if count != "0":
            found.hit.update(lines)
    return files


def _lines_of(first: int, last: int, end_column: int) -> range:
    """Return the lines of a block. Its end is exclusive, so `4.2,5.1` has only line 4."""
    return range(first, last + 1 if end_column > 1 else max(last, first + 1))


@lru_cache(maxsize=1)
def modules_of(tree: SourceTree) -> Mapping[str, list[str]]:
    """Return the folders of the project's Go modules, by module name."""
    found: dict[str, list[str]] = {}
    for path in tree.named("go.mod"):
        if name := _MODULE.search(tree.data(path).removeprefix(b"\xef\xbb\xbf")):
            found.setdefault(os.fsdecode(name[1]), []).append(posixpath.dirname(path))
    return found


def _project_file(name: str, node: NodeFolder, tree: SourceTree) -> str | None:
    # After `go build main.go`, the profile contains absolute paths.
    if name.startswith("/"):
        return project_file(name, node, tree)
    files = (
        tree.name_of(tree.root / folder / name.removeprefix(f"{module}/"))
        for module, folders in modules_of(tree).items()
        for folder in folders
        if is_below(name, module)
    )
    if existing := list(filter(None, files)):
        return tree.nearest(existing, node.journal.source_hints)
    return _beside_the_project(name, node, tree)


def _beside_the_project(name: str, node: NodeFolder, tree: SourceTree) -> str | None:
    """Look for the module above the node's program, because the tree may not list it."""
    for folder in (
        each for program in node.journal.programs for each in Path(program.path).parents
    ):
        path = tree.name_of(folder / "go.mod")
        if path and (module := _MODULE.search(tree.data(path))):
            return tree.name_of(folder / name.removeprefix(f"{os.fsdecode(module[1])}/"))
    return None


def unlinked_files(tree: SourceTree, paths: Collection[str]) -> dict[str, FileCoverage]:
    """Count the lines of files that are in no program, as Go would. Raises Unreadable.

    Files for other platforms and build tags are omitted.
    """
    go = require_tool("go", _INSTALL)
    modules = [*folders for folders in modules_of(tree).values()]
    built: set[str | None] = set()
    for module in modules:
        if any(path.startswith(f"{module}/".lstrip("/")) for path in paths):
            command = [go, "list", "-e", "-find", "-f", _FILES_OF_PACKAGES, "./..."]
            names = run_tool(command, tree.root / module, _INSTALL, _WITHOUT_MODULES).splitlines()
            built.update(tree.name_of(Path(name)) for name in names if name)
    inside = tuple(f"{module}/".lstrip("/") for module in modules)
    wanted = [path for path in paths if path in built or not path.startswith(inside)]
    if not wanted:
        return {}
    cover = run_tool([go, "tool", "-n", "cover"], Path("/"), _INSTALL, _OFFLINE).strip()
    return {path: _blocks_of(cover, tree, path) for path in wanted}


def _blocks_of(cover: str, tree: SourceTree, path: str) -> FileCoverage:
    remedy = "correct the file, or put the version of Go that builds it on the PATH"
    text = run_tool([cover, "-mode=set", tree.root / path], tree.root, remedy)
    blocks = (
        _lines_of(int(first), int(last), int(columns, 16) >> 16)
        for first, last, columns in _POSITION.findall(text)
    )
    return FileCoverage(lines={line for block in blocks for line in block})
