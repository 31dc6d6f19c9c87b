"""Conversion of the data that a scenario's nodes have left into one record for all languages.

It runs at the end of the scenario and on its host, where the programs and their tools are. A runner
container has no such tools, so it leaves the data that needs one to the command.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from types import ModuleType

from planc_formats.git_blob_hashes import blob_hash
from planc_runtime.code_coverage import node_folder, omissions
from planc_runtime.code_coverage.node_folder import IMAGE_FILES, Journal, NodeFolder, node_folders
from planc_runtime.code_coverage.readers import gcov, go, jacoco, llvm, python, v8
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FOLDER, FileCoverage, ScenarioCoverage
from planc_vocabulary.source_languages import Language, language_of

_READERS = (python, go, v8, jacoco, llvm, gcov)
_READ_BY_TOOLS = (
    node_folder.GO,
    node_folder.V8,
    node_folder.JACOCO,
    node_folder.LLVM,
    node_folder.GCOV,
)
_SCRIPTS = {python: Language.PYTHON, v8: Language.JAVASCRIPT}
"""The language of a file without a suffix, by the reader that reports it."""


def needed_files(node: NodeFolder) -> list[str]:
    """List the files and folders of a container without which its data cannot be read."""
    return list(dict.fromkeys(name for each in _READERS for name in each.needed_files(node)))


def convert(
    scenario: Path, tree: SourceTree, service_folders: Sequence[str], *, may_defer: bool = False
) -> ScenarioCoverage:
    """Read the data of every node. Data that cannot be read becomes an omission, or is deferred."""
    record = ScenarioCoverage(root=str(tree.root), service_folders=list(service_folders))
    folder = scenario.absolute() / FOLDER
    nodes = node_folders(folder)
    for node in nodes:
        needs_tool = any(node.data_files(f"{each}/*") for each in _READ_BY_TOOLS)
        if may_defer and needs_tool and node.journal.has_image:
            record.awaited_nodes.append(node.path.name)
        else:
            _add_node(record, node, tree)
    if not nodes:
        _add_unattributed(record, folder, tree)
    return record


def complete(record: ScenarioCoverage, scenario: Path, tree: SourceTree) -> ScenarioCoverage:
    """Add the data that was deferred, and store the record."""
    if record.awaited_nodes:
        for node in node_folders(scenario.absolute() / FOLDER):
            if node.path.name in record.awaited_nodes:
                _add_node(record, node, tree)
        record.awaited_nodes = []
        with suppress(OSError):  # The next reader of these results converts the data again.
            record.write(scenario)
    return record


def _add_node(record: ScenarioCoverage, node: NodeFolder, tree: SourceTree) -> None:
    _add(record, node, tree, {each: each.read(node, tree) for each in _READERS})
    packages = (each.go_package for each in node.journal.programs if each.go_package)
    record.go_packages = sorted({*record.go_packages, *packages})
    shutil.rmtree(node.path / IMAGE_FILES, ignore_errors=True)


def _add_unattributed(record: ScenarioCoverage, folder: Path, tree: SourceTree) -> None:
    """Read data that belongs to no single node: that of a simulation, or of an earlier release."""
    everything = NodeFolder(folder, Journal(""))
    files = everything.data_files(".coverage.*")
    _add(record, everything, tree, {python: python.read_files(files, everything, tree)})
    _add(record, everything, tree, {go: go.read(everything, tree)})


def _add(
    record: ScenarioCoverage,
    node: NodeFolder,
    tree: SourceTree,
    readings: Mapping[ModuleType, Iterator[tuple[str, FileCoverage]]],
) -> None:
    paths, errors = {}, []
    for reader, reading in readings.items():
        try:
            for path, found in reading:
                language = language_of(path) if Path(path).suffix else _SCRIPTS.get(reader)
                if language is not None:
                    paths[path] = found.language = language
                    if path not in record.files:
                        record.files[path] = FileCoverage(blob=blob_hash(tree.data(path)))
                    record.files[path].add(found)
        except Unreadable as error:
            errors.append(str(error))
        except (OSError, ValueError, KeyError, SyntaxError) as error:
            # A node can write anything into its folder, and that must not change the verdict.
            errors.append(f"its data is damaged ({type(error).__name__}: {error})")
    if node.journal.service:
        record.by_service.setdefault(node.journal.service, set()).update(paths)
    record.omissions += omissions.of_node(node, tree, paths, errors)
