"""The sources of a Go program: its main package, and the project's packages that it imports."""

import re
import shlex
from collections.abc import Iterator
from contextlib import suppress
from functools import cache
from pathlib import PurePosixPath as Name

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import (
    Mentions,
    closure,
    code_of,
    joined,
    name_in,
    text_of,
)
from planc_vocabulary.source_languages import Language

_MODULE = re.compile(r'^module\s+"?([^\s"]+)', re.MULTILINE)
_LOCAL_MODULE = re.compile(
    r'(?:=>|^\s*use|^)\s*"?(\.\.?(?:/[^\s"]*)?)"?\s*(?://.*)?$', re.MULTILINE
)
_REQUIREMENT = re.compile(r"^(?:require)?\s+(\S+) (v\S+)\s*(?://.*)?$", re.MULTILINE)
_MAIN = re.compile(r"^package main\b", re.MULTILINE)
_IMPORTS = re.compile(r"^import\s*(\([^)]*\)|.*)", re.MULTILINE)
_EMBED = re.compile(r"^\s*//go:embed (.*)", re.MULTILINE)
_CONSTRAINT = re.compile(r"^//go:build (?!(linux|unix|!windows)\s*$)", re.MULTILINE)
_PLATFORM = re.compile(
    r"_(aix|android|darwin|dragonfly|\w+bsd|illumos|ios|js|plan9|solaris|wasip1|windows"
    r"|386|amd64|arm|arm64|loong64|mips\w*|ppc64\w*|riscv64|s390x|wasm)$"
)
_SUFFIXES = (".go", ".s", ".c", ".cc", ".cpp", ".h")


def sources(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    modules = _modules(tree)
    published = _published(modules, tree, mentions)

    @cache
    def files_of(package: Name) -> list[Name]:
        inside = (package / each.name for each in sorted((tree.root / package).glob("[!._]*")))
        return [each for each in inside if _is_compiled(each, tree, mentions)]

    def imported(package: Name) -> Iterator[Name]:
        for file in (each for each in files_of(package) if each.suffix == ".go"):
            declarations = re.sub("//.*", "", code_of(file, tree).partition("\nfunc ")[0])
            for path in re.findall(r'["`]([^"`]+)["`]', " ".join(_IMPORTS.findall(declarations))):
                # One module can lie inside another.
                if owners := [each for each in modules if Name(path).is_relative_to(each)]:
                    owner = max(owners, key=len)
                    if owner not in published:
                        yield modules[owner] / Name(path).relative_to(owner)

    mains = list(_main_packages(tree, modules, mentions))
    for package in closure(mains, imported):
        for file in files_of(package):
            yield file
            yield from _embedded(file, tree)
    for folder in modules.values():
        is_main = any(each.is_relative_to(folder) for each in mains)
        if is_main and _requires_other_versions(folder / "go.mod", tree, mentions):
            yield folder / "go.mod"


def _modules(tree: SourceTree) -> dict[str, Name]:
    """Return the folder of each module, including those beside the project that it refers to."""

    def referred(file: Name) -> Iterator[Name]:
        paths = _LOCAL_MODULE.findall(text_of(file, tree))
        return (joined(file.parent, each) / "go.mod" for each in paths)

    first = map(Name, (*tree.named("go.mod"), *tree.named("go.work"), "go.work", "../go.work"))
    found = ((_MODULE.search(text_of(each, tree)), each) for each in closure(first, referred))
    return {module[1]: file.parent for module, file in found if module}


def _published(modules: dict[str, Name], tree: SourceTree, mentions: Mentions) -> set[str]:
    """Return the modules that the program took from a registry, and not from the project."""
    manifests = (text_of(folder / "go.mod", tree) for folder in modules.values())
    required = (each for text in manifests for each in _REQUIREMENT.findall(text))
    return {name for name, version in required if mentions(f"\ndep\t{name}\t{version}\th1:")}


def _main_packages(
    tree: SourceTree, modules: dict[str, Name], mentions: Mentions
) -> Iterator[Name]:
    files = [Name(each) for each in tree.files_in(Language.GO)]
    mains = [each for each in files if _MAIN.search(text_of(each, tree))]
    for file in mains:
        inside = ((e, top) for e, top in modules.items() if file.is_relative_to(top))
        paths = (Name(module, file.parent.relative_to(top)) for module, top in inside)
        # After `go build main.go`, the program knows its files but not its package.
        known = [f"path\t{each}\n" for each in paths]
        if any(map(mentions, [*known, f"{(tree.root / file).resolve()}\0"])):
            yield file.parent


def _is_compiled(file: Name, tree: SourceTree, mentions: Mentions) -> bool:
    if file.suffix not in _SUFFIXES or file.stem.endswith("_test"):
        return False
    is_conditional = _PLATFORM.search(file.stem) or _CONSTRAINT.search(text_of(file, tree))
    # Stack traces need the name of each file that has code.
    return not is_conditional or mentions(f"/{file.name}\0")


def _embedded(file: Name, tree: SourceTree) -> Iterator[Name]:
    for line in _EMBED.findall(text_of(file, tree)):
        with suppress(ValueError, NotImplementedError):  # The program no longer compiles.
            for pattern in shlex.split(line.replace("`", '"')):
                for path in (tree.root / file.parent).glob(pattern.removeprefix("all:")):
                    files = path.rglob("[!._]*") if path.is_dir() else [path]
                    yield from filter(None, (name_in(e, tree) for e in files if e.is_file()))


def _requires_other_versions(manifest: Name, tree: SourceTree, mentions: Mentions) -> bool:
    """Other edits of go.mod, such as a dependency of another program, leave this one as it is."""
    return any(
        mentions(f"\ndep\t{module}\tv") and not mentions(f"\ndep\t{module}\t{version}")
        for module, version in _REQUIREMENT.findall(text_of(manifest, tree))
    )
