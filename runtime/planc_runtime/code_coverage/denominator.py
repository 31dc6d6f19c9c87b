"""Selection of the source files that coverage is a share of, including those that no node loaded.

For each language that a node ran, that is the source tree without tests, build scripts, examples,
and the plans' own clients and checks. For Python, the project's settings of coverage.py apply.
In another language, it is the source files that commands loaded, because one script must not bring
in all files of its language. If no node ran the project's code, the commands take their place.
Likewise, a test double among the plans does not bring in its language if the system has another.
"""

import os
import posixpath
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from planc_formats.git_blob_hashes import blob_hash
from planc_host.path_containment import is_below
from planc_runtime.code_coverage.go_imports import uninstrumented_files
from planc_runtime.code_coverage.line_estimate import estimate_lines
from planc_runtime.code_coverage.own_tests import find_tests
from planc_runtime.code_coverage.plan_helpers import find_helpers
from planc_runtime.code_coverage.readers import go, python
from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_runtime.results.scenario_coverage import (
    FileCoverage,
    Omission,
    OmissionKind,
    ScenarioCoverage,
)
from planc_vocabulary.module_header import generated_from
from planc_vocabulary.source_languages import Language

_TEST_FOLDERS = frozenset({"test", "tests", "testdata", "__tests__", "__mocks__", "testFixtures"})
_AUXILIARY_FOLDERS = frozenset({"docs", "doc", "examples", "benches", "benchmarks"})
"""These are left out only at the top, because deeper down they can be the name of a feature."""
_AUXILIARY_FILES = re.compile(
    r"(test_.*|.*_test)\.(py|go|c|cc|cpp)|.*\.(test|spec|config|min|d)\.[cm]?[jt]sx?"
    r"|(conftest|setup|noxfile)\.py|build\.rs|CMakeC(XX)?CompilerId\..*|\..*"
)
_PLANS = "plans"


@dataclass
class Denominator:
    files: dict[str, FileCoverage] = field(default_factory=dict)
    """The lines and branches of each file, of which none is covered."""
    unloaded: set[str] = field(default_factory=set)
    """The files that no node loaded and no program contains."""
    unmeasured: set[str] = field(default_factory=set)
    """The source files in the languages of nodes that could not be measured. They do not count."""
    uninstrumented: dict[str, int] = field(default_factory=dict)
    """The number of lines of each unmeasured file that a program contains without counters."""
    omissions: list[Omission] = field(default_factory=list)


def find_denominator(
    tree: SourceTree, records: Sequence[ScenarioCoverage], plans: Collection[str]
) -> Denominator:
    """Return the files that count for a run. `plans` are the paths of its plans."""
    selection, found = _Selection(tree, records, plans), Denominator()
    by_nodes = {
        path: file.language
        for record in records
        for path, file in record.files.items()
        if path not in record.by_commands
    }
    measured = set(by_nodes.values())
    run = {file.language for record in records for file in record.files.values()}
    own = {each.own_language for record in records for each in record.omissions}
    for language in (each for each in Language if each in run | own):
        loaded = [
            (path, file)
            for record in records
            for path, file in record.files.items()
            if file.language is language
        ]
        try:
            names = {path for path, _ in loaded}
            paths = selection.of(language, names & by_nodes.keys(), names - by_nodes.keys())
            _add_loaded(found, ((path, file) for path, file in loaded if path in paths))
            has_data = not paths.isdisjoint(found.files)
            if language not in measured and language in own:
                found.unmeasured |= paths - found.files.keys()
                continue
            if language not in measured and (measured or not has_data):
                continue
            if not has_data:
                text = "no node ran a Python file that counts; check coverage.py's `source`"
                found.omissions.append(Omission(kind=OmissionKind.NOT_MEASURED, text=text))
            unloaded = dict(_unloaded(tree, language, sorted(paths - found.files.keys())))
        except Unreadable as error:
            text = f"the {language} files that no node loaded could not be counted: {error}"
            kind = OmissionKind.NOT_MEASURED
            found.omissions.append(Omission(kind=kind, text=text, own_language=language))
            found.unmeasured.update(set(tree.files_in(language)) - found.files.keys())
        else:
            for path, file in unloaded.items():
                file.blob, file.language = blob_hash(tree.data(path)), language
            found.files |= unloaded
            found.unloaded.update(unloaded)
    _omit_uninstrumented(found, tree, records)
    found.files = {path: file for path, file in sorted(found.files.items()) if file.lines}
    found.unloaded &= found.files.keys()
    return found


def _omit_uninstrumented(
    found: Denominator, tree: SourceTree, records: Sequence[ScenarioCoverage]
) -> None:
    """Take out the Go files that may have run without counters."""
    paths = {path for path, file in found.files.items() if file.language is Language.GO}
    programs = {each for record in records for each in record.go_packages}
    for path in uninstrumented_files(
        tree, paths - found.unloaded, paths & found.unloaded, programs
    ):
        if lines := found.files.pop(path).lines:
            found.uninstrumented[path] = len(lines)
    if found.uninstrumented:
        found.unmeasured.update(found.uninstrumented)
        text = (
            f"Go code such as {min(found.uninstrumented)} was built without counters; "
            "name its packages and the main one in `go build -cover -coverpkg=A/...,B/...`"
        )
        found.omissions.append(Omission(kind=OmissionKind.NOT_MEASURED, text=text))


def _add_loaded(found: Denominator, loaded: Iterable[tuple[str, FileCoverage]]) -> None:
    for path, file in loaded:
        if path not in found.files:
            found.files[path] = FileCoverage(blob=file.blob, language=file.language)
        found.files[path].lines |= file.lines
        for line, branches in file.branches.items():
            found.files[path].branches.setdefault(line, {}).update(dict.fromkeys(branches, False))


def _unloaded(
    tree: SourceTree, language: Language, paths: Sequence[str]
) -> Iterator[tuple[str, FileCoverage]]:
    """Count the lines of files without data in the way in which their language's tool would."""
    if language is Language.GO:
        yield from go.unlinked_files(tree, paths).items() if paths else ()
        return
    for path in paths:
        if language is Language.PYTHON:
            yield path, python.analyze(tree, path) or FileCoverage()
        elif language is Language.JAVASCRIPT:
            # As in `c8 --all`, every line counts.
            yield path, FileCoverage(lines=set(range(1, len(tree.data(path).splitlines()) + 1)))
        else:
            yield path, FileCoverage(lines=estimate_lines(path, tree.data(path)))


class _Selection:
    def __init__(
        self, tree: SourceTree, records: Sequence[ScenarioCoverage], plans: Collection[str]
    ) -> None:
        self._tree = tree
        self._plan_folders = {_plan_folder(plan) for plan in plans} - {""}
        self._service_folders = {each for record in records for each in record.service_folders}
        self._service_folders -= {"."}
        self._run_by_nodes = {path for e in records for path in e.files.keys() - e.by_commands}
        self._run_by_processes = {
            path
            for record in records
            if not record.shares_process
            for path in record.files.keys() - record.by_commands
        }

    def of(self, language: Language, loaded: set[str], by_commands: set[str]) -> set[str]:
        """Return the files of a language that count. Raises Unreadable.

        What a node `loaded` is part of the system. A command may as well be a test or a check.
        """
        # A folder next to the project counts if some of its code ran.
        neighbours = {_top_folder(path) for path in loaded}
        listed = by_commands | {
            path
            for path in self._tree.files_in(language)
            if not path.startswith("../") or _top_folder(path) in neighbours
        }
        if self._are_doubles(loaded):
            listed = by_commands | set(filter(self._is_among_plans, listed))
        tests = find_tests(self._tree, language, listed, loaded)
        paths = loaded | {path for path in listed - tests if self._is_source(path)}
        if language is not Language.PYTHON:
            return paths
        settings, root = python.settings_of(self._tree), self._tree.root
        selected = set()
        for path in loaded | listed:
            chosen = settings.of(path).selects(Path(os.path.normpath(root / path)))
            # `source = ["."]` does not make the team's tests part of the system.
            is_test = path in tests or self._is_test(path)
            is_named = chosen and not is_test and not self._is_among_plans(path)
            if is_named or (chosen is not False and path in paths):
                selected.add(path)
        generated = {e for e in selected if generated_from(root / e) is not None}
        return selected - generated - (self._helpers() - self._run_by_processes)

    def _are_doubles(self, loaded: set[str]) -> bool:
        """Return whether the files that nodes loaded in a language are all test doubles."""
        has_system = not all(map(self._is_among_plans, self._run_by_nodes))
        return has_system and bool(loaded) and all(map(self._is_among_plans, loaded))

    def _is_source(self, path: str) -> bool:
        if self._is_among_plans(path):
            return _is_below_any(path, self._service_folders) and not self._is_test(path)
        is_compiled = (self._tree.root / f"{path}.map").exists()
        is_auxiliary = posixpath.basename(_top_folder(path)) in _AUXILIARY_FOLDERS
        return not (is_compiled or is_auxiliary or self._is_test(path))

    def _is_test(self, path: str) -> bool:
        # A service may well be declared in `tests/plans`.
        containing = (each for each in self._plan_folders if is_below(path, each))
        *folders, name = path.removeprefix(max(containing, key=len, default="")).split("/")
        return bool(_TEST_FOLDERS.intersection(folders) or _AUXILIARY_FILES.fullmatch(name))

    def _is_among_plans(self, path: str) -> bool:
        return _is_below_any(path, self._plan_folders)

    def _helpers(self) -> set[str]:
        plans = (e for e in self._tree.paths if e.endswith(".plan") and not self._is_test(e))
        helpers = find_helpers(self._tree, plans)
        return helpers.named | set(filter(self._is_among_plans, helpers.imported))


def _plan_folder(plan: str) -> str:
    """Return the folder of all plans, which the runtime knows only by its usual name."""
    folders = plan.split("/")[:-1]
    return "/".join(folders[: folders.index(_PLANS) + 1] if _PLANS in folders else folders)


def _top_folder(path: str) -> str:
    folders = path.split("/")[:-1]
    return "/".join(folders[: folders.count("..") + 1])


def _is_below_any(path: str, folders: Iterable[str]) -> bool:
    return any(is_below(path, each) for each in folders)
