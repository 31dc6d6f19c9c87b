"""Reader for the files of `NODE_V8_COVERAGE`, which uses c8 to apply the source maps."""

import json
import os
import posixpath
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

from planc_host.program_lookup import on_path
from planc_runtime.code_coverage.node_folder import V8, NodeFolder
from planc_runtime.code_coverage.readers.tools import Unreadable, project_file, run_tool
from planc_runtime.code_coverage.source_tree import SourceTree, is_third_party
from planc_runtime.results.scenario_coverage import FileCoverage

_INSTALL = "install it with `npm install --save-dev c8`"
_MAPS = "source-map-cache"
_C8_SETTINGS = {"exclude": ["-"], "extension": False, "allowExternal": True}
"""Settings that filter nothing, because c8 is given only the project's scripts."""


def needed_files(node: NodeFolder) -> Iterator[str]:
    for process in _processes(node):
        for script in _scripts(process):
            yield _path(script["url"])
            sources = (_source_map(process, script) or {}).get("sources", ())
            yield from (_path(each) for each in sources if not is_third_party(each))


def read(node: NodeFolder, tree: SourceTree) -> Iterator[tuple[str, FileCoverage]]:
    processes = [_with_project_paths(each, node, tree) for each in _processes(node)]
    if not any(each["result"] for each in processes):
        return
    c8 = _find_c8(node, tree)
    with tempfile.TemporaryDirectory(prefix="planc-") as scratch:
        folder = Path(scratch)
        (folder / "data").mkdir()
        for number, process in enumerate(processes):
            (folder / "data" / f"{number}.json").write_text(json.dumps(process), encoding="utf-8")
        (folder / ".c8rc.json").write_text(json.dumps(_C8_SETTINGS), encoding="utf-8")
        options = ["--temp-directory=data", "--reporter=json", "--reports-dir=."]
        run_tool([c8, "report", *options], folder, _INSTALL)
        report = json.loads((folder / "coverage-final.json").read_text(encoding="utf-8"))
    for name, file in report.items():
        if (path := tree.name_of(Path(name))) is not None:
            yield path, _converted(file)


def _processes(node: NodeFolder) -> Iterator[dict[str, Any]]:
    for file in node.data_files(f"{V8}/*.json"):
        # A process that was killed while it wrote is reported as a loss by its node's journal.
        with suppress(ValueError):
            yield json.loads(file.read_bytes())


def _scripts(process: dict[str, Any]) -> list[dict[str, Any]]:
    return [
        each
        for each in process["result"]
        if each["url"].startswith(("file://", "/")) and not is_third_party(each["url"])
    ]


def _source_map(process: dict[str, Any], script: dict[str, Any]) -> dict[str, Any] | None:
    found: dict[str, Any] | None = (process.get(_MAPS) or {}).get(script["url"], {}).get("data")
    return found


def _path(url: str) -> str:
    return unquote(urlsplit(url).path) if url.startswith("file://") else url


def _with_project_paths(
    process: dict[str, Any], node: NodeFolder, tree: SourceTree
) -> dict[str, Any]:
    """Keep the scripts that come from the project, and name them by their files on this host."""

    def original(url: str) -> str | None:
        path = project_file(_path(url), node, tree)
        return path and Path(os.path.normpath(tree.root / path)).as_uri()

    scripts, maps = [], {}
    for script in _scripts(process):
        source_map = _source_map(process, script)
        if source_map is None:
            url = original(script["url"])
        else:
            sources = [original(_without_bundler(each)) for each in source_map["sources"]]
            url = node.on_host(_path(script["url"])).as_uri() if any(sources) else None
            names = [new or old for new, old in zip(sources, source_map["sources"], strict=True)]
            maps[url] = {**process[_MAPS][script["url"]], "data": {**source_map, "sources": names}}
        if url is not None:
            scripts.append({**script, "url": url})
    maps.pop(None, None)
    return {"result": scripts, _MAPS: maps}


def _without_bundler(source: str) -> str:
    """Turn `webpack://app/./src/a.ts` into `/src/a.ts`."""
    return posixpath.normpath(urlsplit(source).path) if source.startswith("webpack:") else source


def _find_c8(node: NodeFolder, tree: SourceTree) -> Path:
    packages = ((tree.root / path).parent for path in tree.named("package.json"))
    folders = (*map(Path, node.journal.source_hints), tree.root, *packages)
    # On Windows, the file without a suffix is a script for another shell.
    installed = (shutil.which("c8", path=folder / "node_modules/.bin") for folder in folders)
    found = next(filter(None, installed), None) or on_path("c8")
    if found is None:
        raise Unreadable(f"c8, which reads the data of Node.js, is missing; {_INSTALL}")
    return Path(found)


def _converted(file: dict[str, Any]) -> FileCoverage:
    """Convert a file of Istanbul's format, in which c8 has one statement for each line."""
    counts = {place["start"]["line"]: file["s"][key] for key, place in file["statementMap"].items()}
    found = FileCoverage(lines=set(counts), hit={line for line, count in counts.items() if count})
    for key, branch in file["branchMap"].items():
        start = branch["loc"]["start"]
        of_line = found.branches.setdefault(start["line"], {})
        name = str(start["column"])
        of_line[name] = of_line.get(name, False) or any(file["b"][key])
    return found
