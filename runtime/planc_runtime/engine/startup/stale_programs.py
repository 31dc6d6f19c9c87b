"""Detection of a built program that is older than one of its source files.

Compilers do not record the version of the source, so only the times can be compared. A file counts
only with some evidence that the program was built from it, because projects also hold programs of
others, and several of their own. All paths are names in a `SourceTree`.
"""

from __future__ import annotations

import mmap
import re
import zipfile
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import PurePosixPath as Name

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.source_languages import Language

Mentions = Callable[[str], bool]
"""Returns whether an executable contains a text."""

_CHECKOUT_SECONDS = 0.1
"""A checkout or a copy writes a program and its source in any order."""
_GO_MODULE = re.compile(rb'^module\s+"?([^\s"]+)', re.MULTILINE)
_GO_MAIN = re.compile(rb"^package main\b", re.MULTILINE)
_TYPESCRIPT = {".ts": ".js", ".tsx": ".js", ".mts": ".mjs", ".cts": ".cjs"}
_SCRIPT_OUTPUTS = ("dist", "build", "out", "lib")
_TEST_FILE = re.compile(r"(^|/)(tests?|__tests__|testdata|benches)/|[._](test|spec|d)\.\w+$")


def newer_source(program: str, tree: SourceTree) -> str | None:
    """Return a source file that was changed after a program had been built from it."""
    with suppress(OSError, ValueError, zipfile.BadZipFile):
        for source, output in _sources(Name(program), tree):
            age = (tree.root / source).stat().st_mtime - (tree.root / output).stat().st_mtime
            if age > _CHECKOUT_SECONDS:
                return str(source)
    return None


def _sources(program: Name, tree: SourceTree) -> list[tuple[Name, Name]]:
    """Return each source with the file that it is compiled into."""
    if program.suffix in _TYPESCRIPT.values():
        return list(_typescript(program, tree))
    if program.suffix in (".jar", ".war"):
        return [(each, program) for each in _java(program, tree)]
    with (tree.root / program).open("rb") as file:
        if file.read(4) != b"\x7fELF":
            return []
        with mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:

            def mentions(text: str) -> bool:
                return data.find(text.encode()) >= 0

            find = _go if mentions(" Go buildinf:") else _rust if mentions("/rustc") else _c
            return [(each, program) for each in find(program, tree, mentions)]


def _files(tree: SourceTree, language: Language, folder: Name | None = None) -> list[Name]:
    names = map(Name, tree.files_in(language))
    inner = {e: e.relative_to(folder or "") for e in names if e.is_relative_to(folder or "")}
    return [
        name
        for name, path in inner.items()
        if not _TEST_FILE.search(str(path)) and (folder is None or ".." not in path.parts)
    ]


def _go(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    """Yield the files of the main package, and of the project's packages that it imports."""
    packages: dict[Name, list[Name]] = {}
    for file in _files(tree, Language.GO):
        packages.setdefault(file.parent, []).append(file)
    by_import: dict[str, Name] = {}
    for manifest in tree.named("go.mod"):
        if module := _GO_MODULE.search(tree.data(manifest)):
            top = Name(manifest).parent
            inside = (each for each in packages if each.is_relative_to(top))
            by_import |= {str(module[1].decode() / e.relative_to(top)): e for e in inside}
    mains = {e for e, files in packages.items() if _GO_MAIN.search(tree.data(str(files[0])))}
    found = [e for path, e in by_import.items() if e in mains and mentions(f"path\t{path}\n")]
    # After `go build main.go`, the program knows its files but not its package.
    found = found or [
        each
        for each in mains
        if any(mentions(str((tree.root / file).resolve())) for file in packages[each])
    ]
    for package in found:
        for file in packages[package]:
            yield file
            strings = re.findall(rb'"([\w./~-]+)"', tree.data(str(file)).partition(b"\nfunc ")[0])
            imported = {by_import[e] for e in map(bytes.decode, strings) if e in by_import}
            found.extend(sorted(imported - {*found}))


def _rust(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    files = _files(tree, Language.RUST)
    # Cargo lists the sources beside the program.
    if listed := tree.data(f"{program}.d").replace(b"\\ ", b" "):
        yield from (e for e in files if bytes((tree.root / e).resolve()) in listed)
        return
    name = re.compile(rb'^name\s*=\s*"%s"' % re.escape(program.name.encode()), re.MULTILINE)
    crates = [Name(e).parent for e in tree.named("Cargo.toml") if name.search(tree.data(e))]
    # rustc names a crate after its file, and its symbols begin with that name.
    crates = crates or [e.parent for e in files if mentions(f"{len(e.stem)}{e.stem}4main")]
    for crate in crates:
        yield from _files(tree, Language.RUST, crate)


def _c(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    """Yield the files that the symbol table or the Makefile names, and their headers."""
    files = _files(tree, Language.C)
    units = [each for each in files if not each.suffix.startswith(".h")]
    found = [e for e in units if e.stem == program.name or mentions(f"\0{e.name}\0")]
    is_stripped = not mentions("\0.symtab\0")
    for recipe in (*tree.named("Makefile"), *tree.named("CMakeLists.txt")) if is_stripped else ():
        if program.name.encode() in re.findall(rb"[\w.-]+", tree.data(recipe)):
            found += [each for each in units if each.is_relative_to(Name(recipe).parent)]
    for file in found:
        yield file
        included = re.findall(rb'#\s*include\s*["<](?:.*/)?([^">]+)', tree.data(str(file)))
        found.extend([e for e in files if e.name.encode() in included and e not in found])


def _java(program: Name, tree: SourceTree) -> Iterator[Name]:
    with zipfile.ZipFile(tree.root / program) as jar:
        entries = (e.rpartition("-INF/classes/")[2] for e in jar.namelist() if e.endswith(".class"))
        classes = {each.removesuffix(".class").removesuffix("Kt") for each in entries}
    for file in _files(tree, Language.JAVA):
        package = re.search(rb"^package\s+([\w.]+)", tree.data(str(file)), re.MULTILINE)
        if "/".join([*(package[1].decode().split(".") if package else ()), file.stem]) in classes:
            yield file


def _typescript(program: Name, tree: SourceTree) -> Iterator[tuple[Name, Name]]:
    """Compare each file with its own output, because an incremental build leaves the others."""
    files = [each for each in _files(tree, Language.JAVASCRIPT) if each.suffix in _TYPESCRIPT]
    for out in program.parents:
        is_output = out.name in _SCRIPT_OUTPUTS or re.search(
            rb'"outDir"\s*:\s*"(\./)?%s/?"' % re.escape(out.name.encode()),
            tree.data(str(out.parent / "tsconfig.json")),
        )
        for top in (out.parent / "src", out.parent, out) if is_output else (out,):
            outputs = {
                each: out / each.relative_to(top).with_suffix(_TYPESCRIPT[each.suffix])
                for each in files
                if each.is_relative_to(top)
            }
            if program in outputs.values():
                pairs = [each for each in outputs.items() if (tree.root / each[1]).exists()]
                is_bundle = len(pairs) == 1 and top.name == "src"
                yield from [(each, program) for each in outputs] if is_bundle else pairs
                return
