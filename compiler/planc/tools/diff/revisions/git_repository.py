"""Read-only access to the plans of an earlier commit in a git repository.

Only objects are read, with `ls-tree` and `cat-file`. The work tree, the index and HEAD stay
unchanged. No hook, filter, pager or text conversion runs, and nothing is fetched. Code that the
plan of a fork refers to is extracted as text and is never run or imported.
"""

import os
import posixpath
import subprocess
from collections.abc import Container, Iterable, Iterator, Mapping
from dataclasses import dataclass
from hashlib import sha1, sha256
from pathlib import Path, PurePosixPath

from planc.config import CONFIGS, ConfigError
from planc.config.loader import load_config
from planc.tools.diff.files.file_trees import FolderTree, Tree, link_target
from planc.tools.diff.files.referenced_code_discovery import SUFFIX as PYTHON
from planc.tools.diff.files.referenced_code_discovery import (
    imports,
    included_files,
    parts_of,
    possible_references,
    with_schema_refs,
)
from planc.tools.diff.files.stack_files import COPIES_FILES, NAMES_CONTAINER_INPUT
from planc_host.git_process import run_git
lazy from planc.tools.diff.revisions.stack_extraction import stack_inputs

SUFFIX = ".plan"
_LINK, _EXECUTABLE = "120000", "100755"
_FILES = ("100644", _EXECUTABLE)


class GitError(Exception):
    """A revision cannot be read. The message and the fix are shown to the user."""

    def __init__(self, message: str, help: str = "") -> None:
        super().__init__(message)
        self.message = message
        self.help = help


class NoRepository(GitError):
    """There is no repository or no git, so the only fix is to do without revisions."""

    def __init__(self, message: str) -> None:
        super().__init__(message, "compare two folders instead: planc diff OLD NEW")


@dataclass(frozen=True)
class BaseCommit:
    """A commit to compare with."""

    name: str
    """The ref that the user gave."""
    commit: str
    note: str = ""
    """A note for the user about the choice of the commit."""
    present: bool = False
    """Whether the commit is HEAD."""


class Repository:
    """The repository that contains a project. Paths are relative to the project root."""

    def __init__(self, root: Path) -> None:
        self.root = root
        if self._query("rev-parse", "--is-inside-work-tree") is None:
            message, fix = f"`{root}` is not in a readable git repository", self._ownership_fix()
            raise GitError(message, fix) if fix else NoRepository(message)

    # --- commits ---

    def version(self, name: str) -> BaseCommit:
        """Return the merge base of HEAD and `name`. Raise GitError if `name` is not a commit.

        Later commits on `name` are not part of the work under review.
        """
        commit = self._commit(name)
        head = self._query("rev-parse", "--verify", "--quiet", "HEAD^{commit}")
        base = self._query("merge-base", commit, head) if head else None
        if base is not None:
            return BaseCommit(name, base, present=base == head)
        note = f"`{name}` and HEAD have no common ancestor, so the comparison uses `{name}` itself"
        if self.shallow:
            note += "; the clone is shallow: fetch more of it (git fetch --unshallow)"
        return BaseCommit(name, commit, note)

    def trunk(self, requested: str | None = None) -> str:
        """Return the default branch. Raise GitError if none is found."""
        names = [f"origin/{requested}"] if requested else []
        for name in (*names, "origin/HEAD", "origin/main", "main", "origin/master", "master"):
            if self._query("rev-parse", "--verify", "--quiet", f"{name}^{{commit}}"):
                return name
        raise GitError("cannot find the default branch")

    @property
    def shallow(self) -> bool:
        return self._query("rev-parse", "--is-shallow-repository") == "true"

    def _commit(self, name: str) -> str:
        if not name or name.startswith("-") or any(c in name for c in "\0\n\r"):
            raise GitError(f"`{name}` is not a valid commit name", "name a branch, tag or commit")
        requested = ("--verify", "--quiet", "--end-of-options", f"{name}^{{commit}}")
        found = self._query("rev-parse", *requested)
        if found is not None:
            return found
        help = "see `git branch -a` and `git tag`"
        if self.shallow:
            help = "the clone is shallow: fetch it first (in CI: fetch-depth: 0, GIT_DEPTH: 0)"
        elif self._query("rev-parse", "--verify", "--quiet", f"refs/remotes/origin/{name}"):
            help = f"did you mean `origin/{name}`?"
        raise GitError(f"there is no commit `{name}`", help)

    # --- files ---

    def extract(self, version: BaseCommit, folder: Path) -> None:
        """Write a commit's plans, its planc.yaml and the files that they name into an empty
        folder.
        """
        blobs: dict[str, str] = {}
        links: dict[str, str] = {}
        other_links: dict[str, str] = {}
        others: dict[str, str] = {}
        for mode, kind, name, path in self._tree(version.commit):
            if kind == "blob" and (path.endswith(SUFFIX) or path in CONFIGS):
                (links if mode == _LINK else blobs)[path] = name
            elif kind == "blob" and mode in _FILES:
                others[path] = name
            elif kind == "blob":
                other_links[path] = name
        wanted = sorted({*blobs.values(), *links.values()})
        data = dict(zip(wanted, self._contents(wanted), strict=True))
        for path, name in blobs.items():
            _write(folder, path, data[name])
        for path, name in links.items():
            target = link_target(path, data[name])
            if target in blobs:
                _write(folder, path, data[blobs[target]])
        code = {path: name for path, name in others.items() if path.endswith(PYTHON)}
        for path, source in self._code(code, {path: data[name] for path, name in blobs.items()}):
            _write(folder, path, source)
        included = {each for path, name in blobs.items()
                 for each in included_files(data[name], posixpath.dirname(path))}  # fmt: skip
        included = with_schema_refs(
            included, lambda it: self.content(others[it]) if it in others else None
        )
        for path in included & {*others}:
            _write(folder, path, self.content(others[path]))
        for path in included & {*other_links}:
            if (target := link_target(path, self.content(other_links[path]))) in others:
                _write(folder, path, self.content(others[target]))
        if (rows := _catalogue(folder)) in others:
            _write(folder, rows, next(self._contents([others[rows]])))
        plans = {
            path: data[name]
            for path, name in blobs.items()
            if NAMES_CONTAINER_INPUT.search(data[name]) or COPIES_FILES.search(data[name])
        }
        if plans:
            self._extract_stacks(plans, others, other_links, folder)

    def _extract_stacks(
        self,
        plans: Mapping[str, bytes],
        files: Mapping[str, str],
        links: Mapping[str, str],
        folder: Path,
    ) -> None:
        """Write the Compose files that plans use, and the files that containers read."""

        def fetch(path: str) -> bytes | None:
            source = link_target(path, self.content(links[path])) if path in links else path
            if source in files:
                data = self.content(files[source])
            elif (ignored := self._ignored_file(source)) is not None:
                # git has no history of a file such as `.env`, so it counts as unchanged.
                data = ignored
            else:
                return None
            _write(folder, path, data)
            return data

        below: set[str] = set()
        for source in stack_inputs(folder, plans, fetch):
            if fetch(source) is None:
                prefix = "" if source == "." else f"{source}/"
                below.update(path for path in files if path.startswith(prefix))
        wanted = sorted(below)
        for path, data in zip(wanted, self._contents([files[e] for e in wanted]), strict=True):
            _write(folder, path, data)

    def _ignored_file(self, path: str) -> bytes | None:
        file = (self.root / path).resolve()
        if not file.is_file() or not file.is_relative_to(self.root.resolve()):
            return None
        is_ignored = self._query("check-ignore", "--quiet", "--", path) is not None
        return file.read_bytes() if is_ignored and os.access(file, os.R_OK) else None

    def files(self, version: BaseCommit) -> Tree:
        """Return all files of a commit, which are read on demand."""
        rows = [row for row in self._tree(version.commit) if row[1] == "blob"]
        blobs = {path: name for mode, _, name, path in rows if mode in _FILES}
        links = {path: name for mode, _, name, path in rows if mode == _LINK}
        texts = zip(links, self._contents(list(links.values())), strict=True)
        targets = {path: link_target(path, text) for path, text in texts}
        executables = {path for mode, _, _, path in rows if mode == _EXECUTABLE}
        for path, target in targets.items():
            if target in blobs:
                blobs[path] = blobs[target]
                executables.update([path] if target in executables else [])
        has_modes = self._query("config", "--bool", "core.fileMode") != "false"
        return _CommitTree(self, blobs, targets, executables if has_modes else None)

    def content(self, blob: str) -> bytes:
        return next(self._contents([blob]))

    def _code(
        self, existing: Mapping[str, str], plans: Mapping[str, bytes]
    ) -> Iterator[tuple[str, bytes]]:
        """Yield the Python files that plans may refer to, and the files that those may import.

        To skip most files of a large project, candidates are selected by the last part of their
        names.
        """
        by_name: dict[str, list[str]] = {}
        for path in existing:
            inner = path.removesuffix("/__init__.py").removesuffix(PYTHON)
            by_name.setdefault(inner.rpartition("/")[2], []).append(path)
        module_names = {part for path, data in plans.items()
                        for location in possible_references(data, "")
                        for part in parts_of(location.name)}  # fmt: skip
        done: set[str] = set()
        while unvisited := module_names - done:
            done |= unvisited
            chosen = [
                path for module_name in sorted(unvisited) for path in by_name.get(module_name, ())
            ]
            module_names = set()
            for path, data in zip(
                chosen, self._contents([existing[e] for e in chosen]), strict=True
            ):
                yield path, data
                module_names |= {part for name, _ in imports(data, path) for part in parts_of(name)}

    def _tree(self, commit: str) -> Iterator[tuple[str, str, str, str]]:
        for row in self._read("ls-tree", "-r", "-z", commit).split(b"\0"):
            head, tab, path = row.partition(b"\t")
            if tab:
                mode, kind, name = head.decode("ascii").split()
                yield mode, kind, name, os.fsdecode(path)

    def _contents(self, names: list[str]) -> Iterator[bytes]:
        """Yield the contents of blobs."""
        request = "".join(f"{name}\n" for name in names).encode("ascii")
        rest = memoryview(self._read("cat-file", "--batch", input=request))
        for name in names:
            end = bytes(rest[:200]).index(b"\n")
            head = bytes(rest[:end]).decode("ascii").split()
            if len(head) != 3:
                raise GitError(
                    f"the object {name} is missing from the repository",
                    "the clone is partial: fetch the missing objects (git fetch --refetch)",
                )
            size = int(head[2])
            yield bytes(rest[end + 1 : end + 1 + size])
            rest = rest[end + 1 + size + 1 :]

    # --- git ------------------------------------------------------------------------------------

    def _read(self, *arguments: str, input: bytes = b"") -> bytes:
        done = self._run(arguments, input)
        if done.returncode:
            reason = done.stderr.decode("utf-8", "replace").strip().splitlines()
            raise GitError(f"git cannot read the plans: {(reason or ['no reason given'])[-1]}")
        return done.stdout

    def _query(self, *arguments: str) -> str | None:
        """Return the stripped output of a git command, or None if it fails."""
        done = self._run(arguments)
        return done.stdout.decode("utf-8", "replace").strip() if done.returncode == 0 else None

    def _run(
        self, arguments: tuple[str, ...], input: bytes = b""
    ) -> subprocess.CompletedProcess[bytes]:
        try:
            return run_git(self.root, arguments, input)
        except FileNotFoundError:
            raise NoRepository("git is not installed") from None

    def _ownership_fix(self) -> str:
        done = self._run(("rev-parse", "--is-inside-work-tree"))
        text = done.stderr.decode("utf-8", "replace")
        if "dubious ownership" in text:
            trust = f"git config --global --add safe.directory {self.root}"
            return f"it belongs to another user: {trust}"
        return ""


class _CommitTree(Tree):
    def __init__(
        self,
        repository: Repository,
        blobs: Mapping[str, str],
        links: Mapping[str, str],
        executables: Container[str] | None,
    ) -> None:
        """`executables` is None if the modes of the work tree mean nothing, as on Windows."""
        self._repository = repository
        self._blobs = blobs
        self._links = links
        self._executables = executables
        self._current = FolderTree(repository.root)

    @property
    def links(self) -> Mapping[str, str]:
        return self._links

    def is_executable(self, path: str) -> bool:
        if self._executables is None:
            return self._current.is_executable(path)
        return path in self._executables

    def _listing(self) -> Iterable[str]:
        return self._blobs

    def read(self, path: str) -> bytes:
        # Most files are unchanged, and reading them from disk starts no process.
        current = self._current.read(path) if path in self._current.paths else b""
        name = sha1(b"blob %d\0%s" % (len(current), current), usedforsecurity=False).hexdigest()
        if name == self._blobs[path]:
            return current
        data = self._repository.content(self._blobs[path])
        is_pointer = data.startswith(b"version https://git-lfs")
        return current if is_pointer and sha256(current).hexdigest().encode() in data else data


def _write(folder: Path, path: str, data: bytes) -> None:
    location = folder / path
    if ".." in PurePosixPath(path).parts:
        return
    location.parent.mkdir(parents=True, exist_ok=True)
    location.write_bytes(data)


def _catalogue(folder: Path) -> str:
    """Return the path of the catalogue that planc.yaml names, or ""."""
    try:
        return load_config(folder).catalogue or ""
    except ConfigError:
        return ""
