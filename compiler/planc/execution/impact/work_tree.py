"""Reader for a project's files in the git work tree and in earlier commits, for change impact
analysis.

A system's source may be next to the project in the same repository. Such paths start with `../`.
"""

import os
import posixpath
import stat
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path

from planc.project.project import Project
from planc.tools.diff.revisions.git_repository import GitError, Repository
from planc_formats.git_blob_hashes import blob_hash

Blobs = Mapping[str, str]
"""Git object IDs by path, relative to the project root."""

_GENERATED = frozenset({".git", ".planc", "__pycache__", "node_modules"})
"""Folders that tools generate. They are excluded even if git does not ignore them."""
_GENERATED_MARKERS = (
    ("pyvenv.cfg",),
    ("conda-meta",),
    ("CACHEDIR.TAG",),
    ("run.json", "pytest.log"),
)
"""Files that identify a virtual environment, a cache or a report folder, whatever its name."""


class Git(Repository):
    """A whole git repository. Paths are relative to its top folder."""

    def __init__(self, inside: Path) -> None:
        super().__init__(inside)
        self.root = (
            inside.resolve().joinpath(self._query("rev-parse", "--show-cdup") or "").resolve()
        )

    def listed(self) -> set[str]:
        """Return the tracked files and the untracked files that are not ignored."""
        output = self._read("ls-files", "-z", "--cached", "--others", "--exclude-standard")
        return {path.rstrip("/") for path in os.fsdecode(output).split("\0") if path}

    def entries(self, commit: str) -> dict[str, str]:
        """Return the files, links and submodules of a commit."""
        return {path: name for _, _, name, path in self._tree(commit)}

    def converts(self, file: Path) -> bool:
        """Return whether git converts a file's line endings on checkout."""
        if self._converts_all:
            return True
        output = self._query("check-attr", "text", "eol", "--", str(file)) or ""
        return any(row.endswith((": set", ": auto", "lf")) for row in output.splitlines())

    @cached_property
    def _converts_all(self) -> bool:
        return self._query("config", "core.autocrlf") in ("true", "input")

    def head(self) -> str:
        return self._query("rev-parse", "--verify", "--quiet", "HEAD") or ""

    def commits(self) -> Counter[str]:
        """Return the number of commits that changed each file, following renames."""
        output = self._read("log", "--format=", "--name-status", "--find-renames", "-z")
        fields = iter(os.fsdecode(output).split("\0"))
        current_names: dict[str, str] = {}
        found: Counter[str] = Counter()
        for status in filter(None, map(str.strip, fields)):
            paths = [next(fields) for _ in range(2 if status[0] in "RC" else 1)]
            name = current_names.get(paths[-1], paths[-1])
            found[name] += 1
            if status[0] == "R":
                current_names[paths[0]] = name
        return found


class WorkTree:
    """The work tree, without ignored files and the output of planc and other tools."""

    def __init__(self, project: Project) -> None:
        self.root = project.root.resolve()
        self.git: Git | None = None
        with suppress(GitError):
            self.git = Git(self.root)
        own = (project.config.generated, project.config.reports)
        self._generated = dict.fromkeys(map(posixpath.normpath, own), True) | {"": False}

    @cached_property
    def paths(self) -> list[str]:
        listed = {self._from_top(path) for path in self.git.listed()} if self.git else set()
        if all(path.startswith("../") for path in listed):  # No git, or the project is ignored.
            listed |= set(self._walk())
        existing = (path for path in listed if os.path.lexists(f"{self.root}/{path}"))
        return sorted(path for path in existing if not self._is_generated(posixpath.dirname(path)))

    def now(self) -> dict[str, str]:
        return {path: _object_id(f"{self.root}/{path}") for path in self.paths}

    def at(self, commit: str) -> dict[str, str]:
        """Return the files of a commit. Raise GitError if it cannot be read."""
        entries = self.git.entries(commit) if self.git else {}
        found = {self._from_top(path): name for path, name in entries.items()}
        return {path: name for path, name in found.items()
                if not self._is_generated(posixpath.dirname(path))}  # fmt: skip

    def data(self, path: str) -> bytes | None:
        try:
            return (self.root / path).read_bytes()
        except OSError:
            return None

    def version(self, path: str, name: str | None) -> bytes | None:
        """Return one version of a file from the work tree or from git, or None if neither has
        it.
        """
        if name is None:
            return None
        data = self.data(path)
        if data is not None and name in (blob_hash(data), blob_hash(data.replace(b"\r\n", b"\n"))):
            return data
        try:
            return self.git.content(name) if self.git else None
        except GitError:
            return None

    def differing(self, one: Blobs, other: Blobs) -> list[str]:
        """Return the files that differ, ignoring line endings that git converts."""

        def is_converted(path: str) -> bool:
            data = self.data(path) or b""
            names = {blob_hash(data), blob_hash(data.replace(b"\r\n", b"\n"))}
            if names == {one.get(path), other.get(path)}:
                return self.git is not None and self.git.converts(self.root / path)
            return False

        paths = (path for path in sorted({*one, *other}) if one.get(path) != other.get(path))
        return [path for path in paths if not (self._is_unfetched(path) or is_converted(path))]

    def _is_unfetched(self, path: str) -> bool:
        """Return whether a path is a submodule that has not been fetched."""
        return (self.root / path).is_dir() and not os.listdir(self.root / path)

    def commits(self) -> dict[str, int]:
        """Return the number of commits that changed each file, or nothing outside a git
        repository.
        """
        try:
            counted = self.git.commits() if self.git else Counter()
        except GitError:
            return {}
        return {self._from_top(path): count for path, count in counted.items()}

    def name(self, path: str | Path) -> str:
        """Return a path relative to the project root."""
        return os.path.relpath(os.path.realpath(path), self.root).replace(os.sep, "/")

    def _from_top(self, path: str) -> str:
        assert self.git is not None
        if self.git.root == self.root:
            return path
        return os.path.relpath(self.git.root / path, self.root).replace(os.sep, "/")

    def _is_generated(self, folder: str) -> bool:
        if folder not in self._generated:
            parent, name = posixpath.split(folder)
            self._generated[folder] = name != ".." and (
                name in _GENERATED
                or name.endswith(".egg-info")
                or self._is_generated(parent)
                or any(all(os.path.exists(f"{self.root}/{folder}/{each}") for each in markers)
                       for markers in _GENERATED_MARKERS)
            )  # fmt: skip
        return self._generated[folder]

    def _walk(self) -> Iterator[str]:
        for here, folders, files in os.walk(self.root):
            inside = "" if Path(here) == self.root else f"{self.name(here)}/"
            folders[:] = [each for each in folders if not self._is_generated(inside + each)]
            yield from (inside + file for file in files)


def _object_id(path: str) -> str:
    """Return the git object ID of a file, link or submodule, or "" if it has none."""
    try:
        # For a small file, a `Path` would cost more than the hash.
        mode = os.lstat(path).st_mode
        if stat.S_ISLNK(mode):
            return blob_hash(os.fsencode(os.readlink(path)))
        if stat.S_ISREG(mode):
            with open(path, "rb", buffering=0) as file:
                return blob_hash(file.readall())
        if not Path(path, ".git").exists():
            return ""
        inner = Git(Path(path))
        object_ids = {each: _object_id(f"{path}/{each}") for each in inner.listed()}
        if object_ids == inner.entries("HEAD"):
            return inner.head()
        return blob_hash(ascii(sorted(object_ids.items())).encode())
    except OSError, GitError:
        return ""
