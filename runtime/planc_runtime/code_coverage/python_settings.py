"""The project's own settings of coverage.py, from the configuration file nearest to each file."""

import os
import posixpath
import warnings
from contextlib import chdir
from functools import cached_property
from pathlib import Path

from coverage import Coverage
from coverage.exceptions import ConfigError, CoverageException
from coverage.files import GlobMatcher, prep_patterns, set_relative_directory
from coverage.python import PythonFileReporter

from planc_runtime.code_coverage.readers.tools import Unreadable
from planc_runtime.code_coverage.source_tree import SourceTree
from planc_vocabulary.coverage_settings import CONFIG_FILES
from planc_vocabulary.source_languages import Language

_COROUTINE_LIBRARIES = frozenset({"greenlet", "gevent", "eventlet"})


class FolderSettings:
    """The settings that coverage.py would use if it ran in one folder. Raises Unreadable."""

    def __init__(self, tree: SourceTree, folder: Path) -> None:
        self._tree, self._folder = tree, folder
        self._reporters: dict[Path, PythonFileReporter] = {}
        try:
            with chdir(folder), warnings.catch_warnings():
                warnings.simplefilter("ignore")
                self._coverage = Coverage(data_file=None)
                set_relative_directory()
                self._omit = self._matcher("omit")
                self._includes = [self._matcher("include", each) for each in ("run", "report")]
        # In the lowest supported versions, the first is no subclass of the second.
        except (ConfigError, CoverageException) as error:
            raise Unreadable(f"coverage.py rejects the project's settings: {error}") from None
        finally:
            set_relative_directory()

    @property
    def is_configured(self) -> bool:
        return self._coverage.config.config_file is not None

    @property
    def concurrency(self) -> list[str]:
        """The libraries whose coroutines the tracer must follow."""
        found = _COROUTINE_LIBRARIES.intersection(self._values("run:concurrency"))
        return [*found, "thread"] if found else []

    def reporter(self, file: Path) -> PythonFileReporter:
        """Return the analysis of a file, which applies the project's exclusions."""
        if file not in self._reporters:
            self._reporters[file] = PythonFileReporter(str(file), self._coverage)
        return self._reporters[file]

    def selects(self, file: Path) -> bool | None:
        """Return whether a file counts, or None if the settings do not say."""
        if self._omit.match(str(file)):
            return False
        run, report = self._includes
        # As in coverage.py, `source` replaces the `include` of `[run]`.
        if self._sources:
            chosen = [any(file.is_relative_to(each) for each in self._sources)]
        else:
            chosen = [run.match(str(file))] if run.pats else []
        chosen += [report.match(str(file))] if report.pats else []
        return all(chosen) if chosen else None

    @cached_property
    def _sources(self) -> list[Path]:
        """The folders and modules that `source` names. Those outside the project are ignored."""
        names = self._values("run:source")
        folders = [self._folder / each for each in (*names, *self._values("run:source_dirs"))]
        modules = [each for each in names if not (self._folder / each).is_dir()]
        found = [each.resolve() for each in folders if each.is_dir()]
        for module in (*modules, *self._values("run:source_pkgs")):
            found += self._places_of(module)
        return found

    def _places_of(self, module: str) -> set[Path]:
        """Find a package or a module in the tree, without importing it."""
        inner = "/" + module.replace(".", "/")
        found = set()
        for path in self._tree.files_in(Language.PYTHON):
            before, matched, _ = f"/{path}".partition(f"{inner}/")
            if not matched and f"/{path}".endswith(f"{inner}.py"):
                before, matched = f"/{path}".removesuffix(f"{inner}.py"), f"{inner}.py"
            base = Path(os.path.normpath(self._tree.root / before.lstrip("/")))
            if matched and base.is_relative_to(self._folder) and not _is_package(base):
                found.add(base / matched.strip("/"))
        return found

    def _matcher(self, name: str, *sections: str) -> GlobMatcher:
        options = (f"{each}:{name}" for each in sections or ("run", "report"))
        return GlobMatcher(prep_patterns([*self._values(each) for each in options]))

    def _values(self, option: str) -> list[str]:
        value = self._coverage.get_option(option)
        return [str(each) for each in value] if isinstance(value, list) else []


def _is_package(folder: Path) -> bool:
    return (folder / "__init__.py").is_file()


class PythonSettings:
    """The settings of every folder of a project. The methods raise Unreadable."""

    def __init__(self, tree: SourceTree) -> None:
        self._tree = tree
        self._by_folder: dict[str, FolderSettings] = {}

    def of(self, path: str) -> FolderSettings:
        return self.of_folder(posixpath.dirname(path))

    def of_folder(self, name: str) -> FolderSettings:
        if name not in self._by_folder:
            self._by_folder[name] = self._load(name)
        return self._by_folder[name]

    def _load(self, name: str) -> FolderSettings:
        folder = Path(os.path.normpath(self._tree.root / name))
        if not name or any((folder / each).is_file() for each in CONFIG_FILES):
            found = FolderSettings(self._tree, folder)
            if found.is_configured or not name:
                return found
        return self.of_folder(posixpath.dirname(name))
