"""Conversion of the data that a scenario's nodes have left into one record for all languages.

It runs at the end of the scenario and on its host, where the programs and their tools are.
"""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from types import ModuleType

from planc_runtime.code_coverage import omissions
from planc_runtime.code_coverage.node_folder import IMAGE_FILES, Journal, NodeFolder, node_folders
from planc_runtime.code_coverage.readers import gcov, go, jacoco, llvm, python, v8
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import FOLDER, FileCoverage, ScenarioCoverage
from planc_vocabulary.git_blob_hashes import blob_hash
from planc_vocabulary.source_languages import Language, language_of

_READERS = (python, go, v8, jacoco, llvm, gcov)
_SCRIPTS = {python: Language.PYTHON, v8: Language.JAVASCRIPT}
"""The language of a file without a suffix, by the reader that reports it."""


def needed_files(node: NodeFolder) -> list[str]:
    """List the files and folders of a container without which its data cannot be read."""
    return list(dict.fromkeys(name for each in _READERS for name in each.needed_files(node)))


def convert(scenario: Path, tree: SourceTree, service_folders: Sequence[str]) -> ScenarioCoverage:
    """Read the data of every node. Data that cannot be read becomes an omission."""
    record = ScenarioCoverage(root=str(tree.root), service_folders=list(service_folders))
    folder = scenario.absolute() / FOLDER
    nodes = node_folders(folder)
    for node in nodes:
        _add(record, node, tree, {each: each.read(node, tree) for each in _READERS})
        shutil.rmtree(node.path / IMAGE_FILES, ignore_errors=True)
    if not nodes:
        _add_unattributed(record, folder, tree)
    return record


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
    record.omissions += omissions.of_node(node, tree, paths, errors)
