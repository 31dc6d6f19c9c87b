"""The project's files that a JavaScript or TypeScript file imports, also from other packages."""

import json
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from pathlib import PurePosixPath as Name

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import code_of, name_in

_IMPORT = re.compile(r"""\b(?:from|import|require)\s*\(?\s*["']([^"'\s]+)["']""")
_TYPE_IMPORT = re.compile(r"""\b(?:import|export)\s+type\s[^"';]*["'][^"']*["']""")
_ENDINGS = ("", ".js", ".mjs", ".cjs", ".ts", ".tsx", "/index.js", "/index.ts")


def imported(file: Name, tree: SourceTree) -> Iterator[Name]:
    folder = Path(os.path.normpath(tree.root / file.parent))
    for specifier in dict.fromkeys(_IMPORT.findall(_TYPE_IMPORT.sub("", code_of(file, tree)))):
        is_relative = specifier.startswith(".")
        for target in [folder / specifier] if is_relative else _in_package(specifier, folder, tree):
            # TypeScript names a source by its output.
            paths = (*(f"{target}{each}" for each in _ENDINGS), re.sub("js$", "ts", str(target)))
            found = next(filter(os.path.isfile, paths), None)
            if found is not None and (name := name_in(Path(found), tree)):
                yield name


def _in_package(specifier: str, folder: Path, tree: SourceTree) -> Iterator[Path]:
    """Yield the entry points in a package of the workspace, which node_modules links to."""
    parts, length = specifier.split("/"), 1 + specifier.startswith("@")
    links = (each.joinpath("node_modules", *parts[:length]) for each in (folder, *folder.parents))
    package = next(filter(os.path.isdir, links), None)
    if package is None or (manifest := name_in(package / "package.json", tree)) is None:
        return
    inner = "/".join([".", *parts[length:]])
    with suppress(ValueError, AttributeError):
        fields = json.loads(tree.data(str(manifest)))
        targets = list(_exported(fields.get("exports"), inner))
        default = str(fields.get("main", "index")) if inner == "." else inner
        yield from (package / each for each in targets or [default])


def _exported(entry: object, inner: str, star: str = "") -> Iterator[str]:
    if isinstance(entry, str):
        yield entry.replace("*", star)
    if isinstance(entry, dict):
        for key, value in entry.items():
            if not key.startswith("."):
                yield from () if key == "types" else _exported(value, inner, star)
            elif match := re.fullmatch(re.escape(key).replace(r"\*", "(.*)"), inner):
                yield from _exported(value, inner, "".join(match.groups()))
