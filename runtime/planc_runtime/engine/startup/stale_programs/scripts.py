"""The sources of compiled TypeScript and of bundles, among all scripts that a script imports."""

import json
import os
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from pathlib import PurePosixPath as Name

from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.engine.startup.stale_programs.files import (
    closure,
    joined,
    name_in,
    source_files,
    text_of,
)
from planc_runtime.engine.startup.stale_programs.script_imports import imported
from planc_vocabulary.source_languages import Language

_TYPESCRIPT = {".ts": ".js", ".tsx": ".js", ".mts": ".mjs", ".cts": ".cjs"}
_OUTPUTS = ("dist", "build", "out", "lib")


def sources(program: Name, tree: SourceTree) -> Iterator[tuple[Name, Name]]:
    """Compare each file with its own output, because an incremental build leaves the others."""
    files = [e for e in source_files(tree, Language.JAVASCRIPT) if e.suffix in _TYPESCRIPT]
    following = partial(imported, tree=tree)
    compared: set[Name] = set()
    for script in closure([program], following):
        if script in compared:
            continue
        bundled = list(_mapped_sources(script, tree))
        if files and (layout := _layout(script, tree)):
            top, out = layout
            outputs = {
                each: out / each.relative_to(top).with_suffix(_TYPESCRIPT[each.suffix])
                for each in files
                if each.is_relative_to(top)
            }
            pairs = [each for each in outputs.items() if (tree.root / each[1]).exists()]
            compared.update(output for _, output in pairs)
            yield from pairs
            if len(pairs) == 1 and not bundled and top != out:
                # A package that the output still imports is not a part of the bundle.
                external = set(closure([script], following))
                inside = closure(outputs if top.name == "src" else [pairs[0][0]], following)
                bundled = [each for each in inside if each not in external]
        yield from ((each, script) for each in bundled)
        for each in bundled:  # A bundle may contain the output of another package.
            if each.suffix not in _TYPESCRIPT and (source := _source_of(each, tree)):
                yield source, script


def _mapped_sources(script: Name, tree: SourceTree) -> Iterator[Name]:
    with suppress(ValueError, LookupError, TypeError, AttributeError):
        source_map = json.loads(tree.data(f"{script}.map"))
        folder = tree.root / script.parent / (source_map.get("sourceRoot") or "")
        yield from filter(None, (name_in(folder / each, tree) for each in source_map["sources"]))


def _source_of(script: Name, tree: SourceTree) -> Name | None:
    layout = _layout(script, tree)
    return None if layout is None else _compiled_from(script, *layout, tree)


def _layout(script: Name, tree: SourceTree) -> tuple[Name, Name] | None:
    """Return the folder of the sources that a script was compiled with, and that of the outputs."""
    for out in script.parents:
        settings = text_of(out.parent / "tsconfig.json", tree)
        folders = dict(re.findall(r'"(outDir|rootDir)"\s*:\s*"([^"]+)"', settings))
        tops = [out]
        if out.name in _OUTPUTS or joined(out.parent, folders.get("outDir", "..")) == out:
            declared = joined(out.parent, folders.get("rootDir", "src"))
            # With sources from several packages, the output repeats the path from their top.
            above = out.parent.parents if script.parent != out else ()
            tops = [declared, out.parent, out, *above]
        for top in tops:
            if _compiled_from(script, top, out, tree):
                return top, out
    return None


def _compiled_from(script: Name, top: Name, out: Name, tree: SourceTree) -> Name | None:
    suffixes = (source for source, output in _TYPESCRIPT.items() if output == script.suffix)
    candidates = (top / script.relative_to(out).with_suffix(each) for each in suffixes)
    return next((each for each in candidates if os.path.isfile(tree.root / each)), None)
