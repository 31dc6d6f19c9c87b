"""Search for the project's Go packages that a program contains without coverage counters.

`go build -cover` instruments only the main module, or the packages of `-coverpkg`. Its data does
not tell the other packages from those that are in no program, but the imports do.
"""

import os
import posixpath
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator

from planc_host.path_containment import is_below
from planc_runtime.code_coverage.readers.go import modules_of
from planc_runtime.code_coverage.source_tree import SourceTree

_TOKEN = re.compile(
    rb"//[^\n]*|/\*.*?\*/|[\"`](?P<path>[^\"`]*)[\"`]|\b(?P<end>func|type|var|const)\b", re.DOTALL
)
"""Before the first declaration, every string outside a comment is the path of an import."""


def uninstrumented_files(
    tree: SourceTree, measured: Collection[str], others: Collection[str], programs: Iterable[str]
) -> set[str]:
    """Return those of the other files that the measured ones or the main packages need."""
    files = defaultdict(list)
    for path in (*measured, *others):
        files[posixpath.dirname(path)].append(path)
    instrumented = set(map(posixpath.dirname, measured))
    linked, pending = set[str](), [*instrumented, *_folders(tree, programs)]
    while pending:
        if (folder := pending.pop()) not in linked:
            linked.add(folder)
            for path in files[folder]:
                pending += _folders(tree, _imports(tree.data(path)))
    return {path for folder in linked - instrumented for path in files[folder]}


def _imports(source: bytes) -> Iterator[str]:
    for token in _TOKEN.finditer(source):
        if token["end"]:
            return
        if token["path"]:
            yield os.fsdecode(token["path"])


def _folders(tree: SourceTree, packages: Iterable[str]) -> Iterator[str]:
    for package in packages:
        for module, folders in modules_of(tree).items():
            if is_below(package, module, or_same=True):
                yield from (f"{each}{package.removeprefix(module)}".lstrip("/") for each in folders)
