"""The source files of a project, and the mapping from the paths that nodes report to those files.

A node often runs a copy of a file: in its data directory, in site-packages or in an image. A copy
belongs to the file of the project that has the same content and the longest common end of the path.
"""

import os
import posixpath
import subprocess
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property
from importlib.util import find_spec
from itertools import takewhile
from pathlib import Path

from planc_host import OWN_PACKAGES
from planc_host.system_calls.paths import bytes_or_empty
from planc_vocabulary.source_languages import Language, language_of

_THIRD_PARTY = frozenset(
    {"node_modules", "site-packages", "dist-packages", "vendor", "third_party", "_deps"}
)
_BUILD_OUTPUTS = frozenset({"build", "dist", "target", "out", "htmlcov"})
BUILD_FILES = frozenset(
    {"package.json", "pyproject.toml", "setup.py", "Cargo.toml", "pom.xml", "build.gradle"}
    | {"build.gradle.kts", "CMakeLists.txt", "Makefile", "tsconfig.json"}
)
_ENVIRONMENT_MARKERS = ("pyvenv.cfg", "conda-meta")


def own_folders() -> list[Path]:
    """Return the folders of planc's own packages, which are never measured."""
    specs = filter(None, map(find_spec, (*OWN_PACKAGES, "planc_libraries")))
    return [Path(spec.origin).resolve().parent for spec in specs if spec.origin]


def is_third_party(path: str) -> bool:
    return not _THIRD_PARTY.isdisjoint(path.split("/")[:-1])


class SourceTree:
    """The files of a project, named by POSIX paths that are relative to its root.

    The project may be one folder of a repository, so a name can begin with `../`.
    """

    def __init__(self, root: Path) -> None:
        self.root = root.resolve()
        self._own = tuple(f"{each}/" for each in own_folders())
        self._output_folders: dict[Path, bool] = {}

    @cached_property
    def paths(self) -> list[str]:
        """The files that git does not ignore, without third-party code and planc's outputs."""
        listed = set(self._listed_by_git() or self._walk())
        folders = set(map(posixpath.dirname, listed))
        folders = {each for each in folders if self._is_project_path(posixpath.join(each, "_"))}
        found = sorted(
            path
            for path in listed
            if posixpath.dirname(path) in folders and os.path.isfile(f"{self.root}/{path}")
        )
        # The folder of a plan that has not run yet will hold results later.
        self._output_folders.clear()
        return found

    @cached_property
    def languages(self) -> set[Language]:
        return set(filter(None, map(language_of, self.paths)))

    def files_in(self, language: Language) -> list[str]:
        return [path for path in self.paths if language_of(path) is language]

    def named(self, name: str) -> list[str]:
        return self._by_name.get(name, [])

    def data(self, path: str) -> bytes:
        """Return the content of a file, which is empty if it cannot be read."""
        return bytes_or_empty(self.root / path)

    def name_of(self, file: Path) -> str | None:
        """Return the name of a file of this host if it belongs to the project, even if ignored."""
        file = file.resolve()
        if not file.is_relative_to(self._outermost) or not file.is_file():
            return None
        path = Path(os.path.relpath(file, self.root)).as_posix()
        return path if self._is_project_path(path) else None

    def may_contain_source(self, folder: Path) -> bool:
        return self._is_project_path(f"{os.path.relpath(folder, self.root)}/_")

    def original_of(self, name: str, content: bytes | None, hints: Sequence[str]) -> str | None:
        """Return the file of which a node has a copy, or from which its program was built.

        Without the content, the name of a file alone is not enough unless it is in a hinted folder.
        """
        candidates = self.named(posixpath.basename(name))
        if content is not None:
            candidates = [each for each in candidates if self.data(each) == content]
        else:
            candidates = [each for each in candidates if self._ends_like(name, each, hints)]
        if not candidates:
            return None
        best = max(_common_end(name, each) for each in candidates)
        return self.nearest([each for each in candidates if _common_end(name, each) == best], hints)

    def nearest(self, paths: Sequence[str], hints: Iterable[str]) -> str:
        """Choose among files of the same name the one that is closest to the hinted folders."""
        folders = list(hints)

        def closeness(path: str) -> list[int]:
            file = os.path.normpath(self.root / path)
            return [len(Path(os.path.commonpath([file, each])).parts) for each in folders]

        return max(paths, key=closeness)

    def _ends_like(self, name: str, path: str, hints: Iterable[str]) -> bool:
        file = Path(os.path.normpath(self.root / path))
        bases = (each for each in (self.root, *map(Path, hints)) if file.is_relative_to(each))
        return _common_end(name, path) > 1 or any(
            f"/{name}".endswith(f"/{file.relative_to(base).as_posix()}") for base in bases
        )

    @cached_property
    def _by_name(self) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for path in self.paths:
            found.setdefault(posixpath.basename(path), []).append(path)
        return found

    @cached_property
    def _repository(self) -> Path | None:
        return next((e for e in (self.root, *self.root.parents) if (e / ".git").exists()), None)

    @cached_property
    def _outermost(self) -> Path:
        """The folder that contains every file that can belong to the project."""
        parent = self.root if self.root.parent == Path(self.root.anchor) else self.root.parent
        return min(self._repository or parent, parent, key=lambda each: len(each.parts))

    def _is_project_path(self, path: str) -> bool:
        folders = [part for part in path.split("/")[:-1] if part != ".."]
        if is_third_party(path) or any(part.startswith(".") for part in folders):
            return False
        file = os.path.normpath(self.root / path)
        return not file.startswith(self._own) and not self._is_output(Path(file).parent)

    def _is_output(self, folder: Path) -> bool:
        """Return whether a folder is in the results of a plan or in a Python environment."""
        if self.root.is_relative_to(folder):
            return False
        if folder not in self._output_folders:
            self._output_folders[folder] = self._is_output(folder.parent) or _has_marker(folder)
        return self._output_folders[folder]

    def _listed_by_git(self) -> list[str]:
        """List the repository's files, or nothing if it does not include the project."""
        if self._repository is None:
            return []
        command = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", ":/"]
        with suppress(OSError):
            output = subprocess.run(command, cwd=self.root, capture_output=True).stdout
            found = os.fsdecode(output).split("\0")[:-1]
            if not all(path.startswith("../") for path in found):
                return found
        return []

    def _walk(self) -> Iterator[str]:
        for parent, folders, files in os.walk(self.root):
            here = Path(parent).relative_to(self.root)
            outputs = _BUILD_OUTPUTS if BUILD_FILES.intersection(files) else ()
            folders[:] = [
                each
                for each in folders
                if each not in outputs and self.may_contain_source(Path(parent, each))
            ]
            yield from ((here / each).as_posix() for each in files)


def _has_marker(folder: Path) -> bool:
    """Return whether a folder is a Python environment, or has the results of a plan."""
    if any(os.path.exists(f"{folder}/{each}") for each in _ENVIRONMENT_MARKERS):
        return True
    return os.path.isdir(f"{folder}/scenarios") and any(folder.glob("scenarios/*/summary.json"))


def _common_end(a: str, b: str) -> int:
    """Count the last components that two paths have in common."""
    pairs = zip(reversed(a.split("/")), reversed(b.split("/")), strict=False)
    return sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], pairs))
