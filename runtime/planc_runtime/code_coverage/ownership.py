"""Division of a run's source files among its plans, by the programs that each plan ran.

A file belongs to a service that loaded it, or to which planc.yaml assigns it. A compiled program
lists all its files. In other languages, any other file goes with the nearest folder around it in
which a service has code. A command adds only the files that it loaded.
"""

import posixpath
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from planc_runtime.code_coverage.declared_services import count_services, read_sources
from planc_runtime.code_coverage.source_tree import BUILD_FILES, SourceTree
from planc_runtime.results.scenario_coverage import FileCoverage, Omission, OmissionKind
from planc_vocabulary.phrases import first_few
from planc_vocabulary.source_languages import COMPILED, Language

_PROGRAM_MARKERS = (BUILD_FILES | {"go.mod", "Dockerfile"}) - {"CMakeLists.txt", "Makefile"}
"""The files that mark the folder of one program. Those of make can be in any of its subfolders."""


@dataclass(frozen=True)
class Loaded:
    """The files that a service of a plan loaded. The simulator measures its services together."""

    plan: str
    services: frozenset[str]
    paths: frozenset[str]


@dataclass
class PlanFiles:
    paths: set[str]
    doubtful: set[str] = field(default_factory=set)
    """The files whose service is unknown. They are in `paths` if they lie among the plan's code."""


class Ownership:
    def __init__(
        self,
        tree: SourceTree,
        files: Mapping[str, FileCoverage],
        loaded: Iterable[Loaded],
        by_commands: Mapping[str, set[str]],
    ) -> None:
        """`by_commands` has the files that the commands of each plan loaded."""
        self._tree = tree
        self._files = files
        self._loaded = set(loaded)
        self._by_commands = by_commands
        self._sources = read_sources(tree)
        self._declarations = count_services(tree)
        self._services = {*self._declarations, *_services(self._loaded)}
        markers = (path for name in _PROGRAM_MARKERS for path in tree.named(name))
        self._programs = {e for e in map(posixpath.dirname, markers) if not _is_top(e)}

    def files_of(self, plan: str) -> PlanFiles:
        own = [each for each in self._loaded if each.plan == plan]
        started = _services(own)
        same = [each for each in self._loaded if self._is_same_service(each, own)]
        # A simulation of one of these services with another one shows nothing about either.
        others = [
            each
            for each in self._loaded
            if each not in same and (each.services <= started or not each.services & started)
        ]
        found = PlanFiles(set())
        for language in {self._files[path].language for path in self._paths(own)}:
            # Another plan may have started another program of the service, as in an upgrade.
            self._divide(found, language, started, own if language in COMPILED else same, others)
        found.paths |= self._by_commands[plan] & self._files.keys()
        found.doubtful.difference_update(*self._by_commands.values())
        return found

    def notes(self, plan: str, found: PlanFiles) -> Iterator[Omission]:
        """Yield what a user must declare or correct."""
        measured = _services(e for e in self._loaded if e.plan == plan and e.paths)
        service = min(measured - self._sources.keys(), default="SERVICE")
        texts = list(self._mistakes())
        for verb, paths in (
            ("counts", found.doubtful & found.paths),
            ("leaves out", found.doubtful - found.paths),
        ):
            if paths:
                texts.append(
                    f"the plan's report {verb} {first_few(sorted(paths), 1)}, "
                    "whose service is unknown; name "
                    f"its folders in planc.yaml, as in `sources: {{{service}: [FOLDER]}}`"
                )
        return (Omission(kind=OmissionKind.UNASSIGNED, node=plan, text=each) for each in texts)

    def _divide(
        self,
        found: PlanFiles,
        language: Language | None,
        started: set[str],
        same: Sequence[Loaded],
        others: Sequence[Loaded],
    ) -> None:
        """Add the plan's files in one language."""
        paths = {path for path, file in self._files.items() if file.language is language}
        undeclared = [e for e in same if not e.services or e.services - self._sources.keys()]
        loaded, foreign = self._paths(same) & paths, self._paths(others) & paths
        ours, theirs = self._folders(self._paths(undeclared) & paths), self._folders(foreign)
        landmarks = ours | theirs | self._programs
        found.paths |= loaded
        for path in paths - loaded:
            if owners := self._declared_owners(path):
                found.paths.update([path] if owners & started else ())
            elif ours and path not in foreign and language not in COMPILED:
                folder = next((each for each in _parents(path) if each in landmarks), None)
                if folder in ours:
                    found.paths.add(path)
                if folder is None or (folder in ours and (folder in theirs or _is_top(folder))):
                    found.doubtful.add(path)

    def _is_same_service(self, other: Loaded, own: Sequence[Loaded]) -> bool:
        """Plans may give one name to different programs, which then load different files."""
        if not other.services <= _services(own):
            return False
        if other in own or all(map(self._is_unique, other.services)):
            return True
        namesakes = (each.paths for each in own if each.paths and each.services & other.services)
        return any(each <= other.paths or other.paths <= each for each in namesakes)

    def _is_unique(self, service: str) -> bool:
        return self._declarations[service] <= 1

    def _paths(self, loaded: Iterable[Loaded]) -> set[str]:
        return {path for each in loaded for path in each.paths if path in self._files}

    def _folders(self, paths: Collection[str]) -> set[str]:
        """Return the folders of some files, and those of the programs around them."""
        around = {folder for path in paths for folder in _parents(path)}
        return set(map(posixpath.dirname, paths)) | (around & self._programs)

    def _declared_owners(self, path: str) -> set[str]:
        """The innermost entry decides, and several services may have it."""
        for place in (path, *_parents(path)):
            if owners := {name for name, own in self._sources.items() if (place or ".") in own}:
                return owners
        return set()

    def _mistakes(self) -> Iterator[str]:
        for name, places in self._sources.items():
            if name not in self._services:
                yield f"`sources.{name}` of planc.yaml names no service of this run"
            for place in places:
                if not (self._tree.root / place).exists():
                    yield f"`{place}` of `sources.{name}` does not exist next to planc.yaml"


def _services(loaded: Iterable[Loaded]) -> set[str]:
    return {name for each in loaded for name in each.services}


def _parents(path: str) -> Iterator[str]:
    """Yield the folders around a file, from the innermost to the first that holds the project."""
    while not _is_top(path):
        path = posixpath.dirname(path)
        yield path


def _is_top(folder: str) -> bool:
    return posixpath.basename(folder) in ("", "..")
