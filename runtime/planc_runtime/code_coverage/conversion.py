"""Conversion of the data that a scenario's nodes have left into one record for all languages.

It runs at the end of the scenario and on its host, where the programs and their tools are. A runner
container has no such tools, so it leaves the data that needs one to the command.
"""

import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from types import ModuleType

from planc_formats.git_blob_hashes import blob_hash
from planc_runtime.code_coverage import command_omissions, node_folder, omissions
from planc_runtime.code_coverage.command_journal import CommandEntry, read_commands
from planc_runtime.code_coverage.node_folder import IMAGE_FILES, Journal, NodeFolder, node_folders
from planc_runtime.code_coverage.readers import gcov, go, jacoco, llvm, python, v8
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import (
    FOLDER,
    FileCoverage,
    Omission,
    OmissionKind,
    ScenarioCoverage,
)
from planc_vocabulary.source_languages import Language, language_of

_TOOLS = (go, v8, jacoco, llvm, gcov)
"""The readers that start a program."""
_READERS = (python, *_TOOLS)
_READ_BY_TOOLS = (
    f"{node_folder.GO}/covcounters.*",
    f"{node_folder.V8}/*",
    f"{node_folder.JACOCO}/*",
    f"{node_folder.LLVM}/*",
    f"{node_folder.GCOV}/*",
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
    if may_defer:
        awaited = (each for each in nodes if each.journal.has_image and _kinds_for_tools(each))
        record.awaited_nodes = [each.path.name for each in awaited]
    _add_nodes(record, [e for e in nodes if e.path.name not in record.awaited_nodes], tree)
    commands = read_commands(folder)
    if not nodes and not commands:
        _add_unattributed(record, folder, tree)
    for path in dict.fromkeys(each.data_folder(folder) for each in commands):
        _add_commands(record, path, [e for e in commands if e.data_folder(folder) == path], tree)
    return record


def complete(record: ScenarioCoverage, scenario: Path, tree: SourceTree) -> ScenarioCoverage:
    """Add the data that was deferred, and store the record."""
    if record.awaited_nodes:
        nodes = node_folders(scenario.absolute() / FOLDER)
        _add_nodes(record, [each for each in nodes if each.path.name in record.awaited_nodes], tree)
        record.awaited_nodes = []
        with suppress(OSError):  # The next reader of these results converts the data again.
            record.write(scenario)
    return record


def _add_nodes(record: ScenarioCoverage, nodes: Sequence[NodeFolder], tree: SourceTree) -> None:
    """A tool takes about as long for all replicas as for one, so it reads their data at once."""
    for first, *others in _replicas(nodes):
        together = replace(first, replicas=tuple(each.path for each in others))
        shared, errors = _read(record, tree, {each: each.read(together, tree) for each in _TOOLS})
        for node in (first, *others):
            # Damaged data of one node must not cost that of the others.
            readers = _READERS if errors and others else (python,)
            paths, own = _read(record, tree, {each: each.read(node, tree) for each in readers})
            _attribute(record, node, tree, shared | paths, own if others else [*own, *errors])
            packages = (each.go_package for each in node.journal.programs if each.go_package)
            record.go_packages = sorted({*record.go_packages, *packages})
            shutil.rmtree(node.path / IMAGE_FILES, ignore_errors=True)


def _replicas(nodes: Iterable[NodeFolder]) -> Iterable[list[NodeFolder]]:
    """Group the nodes of one service that have the same programs and kinds of data."""
    groups: dict[object, list[NodeFolder]] = {}
    for node in nodes:
        journal = node.journal
        # The copies of a container's files are valid only for its own data.
        copies = node.path if (node.path / IMAGE_FILES).exists() else None
        programs, hints = frozenset(journal.programs), tuple(journal.source_hints)
        key = (journal.service, programs, hints, _kinds_for_tools(node), copies)
        groups.setdefault(key, []).append(node)
    return groups.values()


def _kinds_for_tools(node: NodeFolder) -> tuple[str, ...]:
    return tuple(each for each in _READ_BY_TOOLS if node.data_files(each))


def _add_commands(
    record: ScenarioCoverage, folder: Path, commands: Sequence[CommandEntry], tree: SourceTree
) -> None:
    """Add the data of the commands of one program."""
    measured = [each for each in commands if each.unmeasured is None]
    journal = Journal("exec", list(dict.fromkeys(each.folder for each in measured)))
    programs = (program for each in measured for program in command_omissions.programs_of(each))
    journal.programs = list(dict.fromkeys(programs))
    data, of_nodes = NodeFolder(folder, journal), record.files.keys() - record.by_commands
    languages = {record.files[path].language for path in of_nodes}
    paths, errors = _read(record, tree, {each: each.read(data, tree) for each in _READERS})
    record.by_commands.update(paths.keys() - of_nodes)
    record.omissions += (
        Omission(kind=OmissionKind.NOT_MEASURED, node=journal.node, text=text) for text in errors
    )
    for command in commands:
        if not errors or command.unmeasured is not None:
            record.omissions += command_omissions.of_command(command, data, tree, paths, languages)
    record.omissions += command_omissions.losses(commands[0], data, tree)
    # With several programs, it is unknown which of them contains a file.
    if len(journal.programs) == 1:
        record.omissions += omissions.outdated(data, tree, paths)


def _add_unattributed(record: ScenarioCoverage, folder: Path, tree: SourceTree) -> None:
    """Read data that belongs to no single node, such as that of a simulation."""
    everything = NodeFolder(folder, Journal(""))
    files = everything.data_files(".coverage.*")
    readings = {python: python.read_files(files, everything, tree), go: go.read(everything, tree)}
    _attribute(record, everything, tree, *_read(record, tree, readings))


def _attribute(
    record: ScenarioCoverage,
    node: NodeFolder,
    tree: SourceTree,
    paths: Mapping[str, Language],
    errors: Sequence[str],
) -> None:
    """Record which files a node has data of, and what is missing."""
    record.by_commands.difference_update(paths)
    if node.journal.service:
        record.by_service.setdefault(node.journal.service, set()).update(paths)
    record.omissions += omissions.of_node(node, tree, paths, errors)


def _read(
    record: ScenarioCoverage,
    tree: SourceTree,
    readings: Mapping[ModuleType, Iterator[tuple[str, FileCoverage]]],
) -> tuple[dict[str, Language], list[str]]:
    """Add files to the record. Return their languages, and the errors of the readers."""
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
    return paths, errors
