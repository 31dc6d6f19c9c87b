"""The sources of a Rust program: its modules, and those of the crates that it uses by path."""

import re
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import PurePosixPath as Name
from typing import Any

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import (
    Mentions,
    closure,
    code_of,
    joined,
    name_in,
    source_files,
    text_of,
)
from planc_vocabulary.source_languages import Language

_MODULE = re.compile(r"((?:#\[[^\]]*\]\s*)*)(?:pub(?:\([^)]*\))?\s+)?\bmod\s+(?:r#)?(\w+)\s*;")
_INCLUDE = re.compile(r'\binclude(?:_str|_bytes)?!\s*\(\s*"([^"]+)"')
_NOT_BUILT = re.compile(r'cfg\((test|windows|target_os\s*=\s*"(?!linux))')
_MANIFEST = "Cargo.toml"


def sources(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    # Cargo lists the sources beside the program, but a copy of the program loses that list.
    listed = text_of(program.with_suffix(".d"), tree).partition(": ")[2]
    paths = (tree.root / each.replace("\\ ", " ") for each in re.findall(r"(?:\\ |\S)+", listed))
    if files := [name for each in paths if each.is_file() and (name := name_in(each, tree))]:
        yield from files
        return
    roots = list(_roots(program, tree, mentions))
    # rustc names a crate after its file, and its symbols begin with that name.
    roots = roots or [e for e in source_files(tree, Language.RUST) if _has_main(e.stem, mentions)]
    yield from closure(roots, partial(_modules, roots=roots, tree=tree))


def _has_main(crate: str, mentions: Mentions) -> bool:
    return mentions(f"{len(crate)}{crate.replace('-', '_')}4main")


def _roots(program: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    """Yield the first files of the program's crate, and of the libraries that it is linked with."""
    packages = [Name(each).parent for each in tree.named(_MANIFEST)]
    known = [(e, name, file) for e in packages for name, file in _binaries(e, tree).items()]
    own = [each for each in known if each[1] == program.name]
    for package, _, file in own or [each for each in known if _has_main(each[1], mentions)]:
        yield file
        for used in closure([package], partial(_dependencies, tree=tree, mentions=mentions)):
            yield joined(used, _manifest(used, tree).get("lib", {}).get("path", "src/lib.rs"))
            yield used / "build.rs"


def _manifest(package: Name, tree: SourceTree) -> dict[str, Any]:
    with suppress(tomllib.TOMLDecodeError):
        return tomllib.loads(text_of(package / _MANIFEST, tree))
    return {}


def _binaries(package: Name, tree: SourceTree) -> dict[str, Name]:
    manifest, others = _manifest(package, tree), package / "src/bin"
    found = {
        each.stem: others / each.name / ("main.rs" if each.is_dir() else "")
        for each in (tree.root / others).glob("*")
    }
    if name := manifest.get("package", {}).get("name"):
        found.setdefault(name, package / "src/main.rs")
    declared = (each for each in manifest.get("bin", ()) if {"name", "path"} <= {*each})
    return found | {each["name"]: joined(package, each["path"]) for each in declared}


def _dependencies(package: Name, tree: SourceTree, mentions: Mentions) -> Iterator[Name]:
    manifest = _manifest(package, tree)
    above = [joined(package, "/".join([".."] * n)) for n in range(len(package.parts) + 3)]
    top = next((each for each in above if "workspace" in _manifest(each, tree)), package)
    workspace = _manifest(top, tree)
    shared = workspace.get("workspace", {}).get("dependencies", {})
    patches = workspace.get("patch", {}).get("crates-io", {})
    for table in (manifest, *manifest.get("target", {}).values()):
        for name, own in (
            table.get("dependencies", {}) | table.get("build-dependencies", {})
        ).items():
            is_optional = isinstance(own, dict) and own.get("optional")
            if is_optional and not mentions(name.replace("-", "_")):
                continue
            for folder, entry in (
                (package, own),
                (top, shared.get(name)),
                (top, patches.get(name)),
            ):
                if isinstance(entry, dict) and "path" in entry:
                    yield joined(folder, entry["path"])
                    break


def _modules(file: Name, roots: list[Name], tree: SourceTree) -> Iterator[Name]:
    code = code_of(file, tree) if file.suffix == ".rs" else ""
    folder = file.parent if file in roots or file.name == "mod.rs" else file.with_suffix("")
    for attributes, name in _MODULE.findall(code):
        if path := re.search(r'\bpath\s*=\s*"([^"]+)"', attributes):
            yield joined(file.parent, path[1])
        elif not _NOT_BUILT.search(attributes):
            yield from (folder / f"{name}.rs", folder / name / "mod.rs")
    yield from (joined(file.parent, each) for each in _INCLUDE.findall(code))
