"""The sources of a C or C++ program, and the shared libraries of any native program."""

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from pathlib import PurePosixPath as Name

from planc_host.program_lookup import is_elf
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import (
    Mentions,
    closure,
    code_of,
    joined,
    source_files,
)
from planc_vocabulary.source_languages import Language

_INCLUDE = re.compile(r'^\s*#\s*include\s*["<]([^">\n]+)', re.MULTILINE)
_TRACES = re.compile(
    r'^\w[^\n(;=]*?\b(\w+)\s*\([^;{]*\{|(?<!include )"([\w ,.:/-]{4,})"', re.MULTILINE
)
"""The names of functions, and strings."""
_LDD_SECONDS = 10


def shared_libraries(program: Path, folder: Path, env: Mapping[str, str]) -> list[Path]:
    """Ask the dynamic linker, because a project may hold several builds of a library."""
    if is_elf(program):
        with suppress(OSError, subprocess.TimeoutExpired):
            listed = subprocess.run(
                ["ldd", program],
                cwd=folder,
                env={**os.environ, **{k: v for k, v in env.items() if k == "LD_LIBRARY_PATH"}},
                capture_output=True,
                timeout=_LDD_SECONDS,
            )
            found = re.findall(
                r"^\t(?:\S+ => )?(.+) \(0x", os.fsdecode(listed.stdout), re.MULTILINE
            )
            return [folder / each for each in found]
    return []


def sources(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    """Yield the files that the symbol table or the Makefile names, and their headers."""
    units = [each for each in source_files(tree, Language.C) if not each.suffix.startswith(".h")]
    named: dict[str, list[Name]] = {}
    for each in units:
        if each.stem == program.name or mentions(f"\0{each.name}\0"):
            named.setdefault(each.name, []).append(each)
    found = [*_likeliest(namesakes, tree, mentions) for namesakes in named.values()]
    is_stripped = not mentions("\0.symtab\0")
    if is_stripped:
        for recipe in (*tree.named("Makefile"), *tree.named("CMakeLists.txt")):
            if program.name.encode() in re.findall(rb"[\w.-]+", tree.data(recipe)):
                found += [each for each in units if each.is_relative_to(Name(recipe).parent)]
    return closure(found, partial(_included, tree=tree))


def _likeliest(namesakes: list[Name], tree: SourceTree, mentions: Mentions) -> list[Name]:
    """The symbol table has no folders, and each program of a project may have a `main.c`."""
    if len(namesakes) == 1:
        return namesakes
    shares = {}
    for file in namesakes:
        traces = {"".join(each) for each in _TRACES.findall(code_of(file, tree))}
        shares[file] = sum(map(mentions, traces)) / len(traces) if traces else 1
    # The edit that makes a program old also removes some traces of its file.
    best = max(shares.values())
    return [each for each in namesakes if shares[each] == best or shares[each] > 0.5]


def _included(file: Name, tree: SourceTree) -> Iterator[Name]:
    for path in _INCLUDE.findall(code_of(file, tree)):
        if os.path.isfile(tree.root / (beside := joined(file.parent, path))):
            yield beside
            continue
        ending = "/".join(part for part in Name(path).parts if part not in ("..", "."))
        found = [e for e in tree.named(Name(path).name) if f"/{e}".endswith(f"/{ending}")]
        if found:
            yield Name(tree.nearest(found, [os.path.normpath(tree.root / file)]))
