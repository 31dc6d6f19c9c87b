"""The record of the sources that a run tested, which `--merge` and `--lf` compare with theirs.

It covers the whole repository, because a service's source may be next to the project. Paths are
relative to the project, and files are identified by their content, so clones are comparable
whatever their location and depth. Where git cannot list the files, the folders are searched.
"""

import json
import os
import posixpath
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import cache
from itertools import islice
from pathlib import Path

from planc_formats.git_blob_hashes import blob_hash
from planc_host import output_folders
lazy from planc_host.git_process import run_git

ABSENT = "absent"
_ID_LENGTH = 12
_MAX_UNTRACKED = 5000
_MAX_UNTRACKED_SIZE = 1 << 20
"""Every run takes a snapshot, also in a folder with much else than source."""
_SNIFFED = 8000
"""As for git, a file is binary if it has a NUL among this many bytes."""
_BUILD_FOLDERS = ("build", "dist", "target", "out", "htmlcov")
_ENVIRONMENT_MARKERS = ("pyvenv.cfg", "conda-meta")
_SUBMODULE = "160000"


@dataclass
class SourceSnapshot:
    """Each file has the git ID of its content. A second ID is that without carriage returns."""

    commit: str = ""
    """It is also known for a repository that git refuses to read."""
    committed: dict[str, str] | None = None
    """The files and submodules of the commit, or None if git did not list them."""
    edited: dict[str, str] = field(default_factory=dict)
    """The tracked files that differ from the commit, also those in submodules."""
    untracked: dict[str, str] = field(default_factory=dict)
    """The text files that git neither tracks nor ignores. A repository's name ends with `/`."""
    is_complete: bool = True
    written: list[str] = field(default_factory=list)
    """The files that changed while the job ran."""

    @classmethod
    def take(cls, root: Path, generated: str) -> SourceSnapshot:
        """Omit the modules in `generated`, which compiling rewrites."""
        root, snapshot = root.resolve(), cls()
        top = next((e for e in (root, *root.parents) if os.path.lexists(e / ".git")), None)
        listing = _Listing.of(top, root) if top else None
        if listing is not None and not listing.omits_project:
            snapshot.commit, snapshot.committed = listing.commit, listing.committed
            snapshot.edited, names = listing.edited, iter(listing.untracked)
        elif top and listing is None and (commit := _head_of(top)):
            snapshot.commit, names = commit, _walk(top, root)
        else:
            names = _walk(root, root)
        is_output = cache(lambda folder: _is_output(root, folder))
        kept = (e for e in names if not any(map(is_output, _folders_of(e))) and not _is_hidden(e))
        for name in islice(kept, _MAX_UNTRACKED):
            if found := _repository_id(root / name) if name[-1] == "/" else _text_id(root / name):
                snapshot.untracked[name] = found
        snapshot.is_complete = next(kept, None) is None
        # Someone may have committed what planc or an interpreter rewrites in every run.
        is_scratch = cache(lambda folder: _is_scratch(root, folder))
        for name in [e for e in snapshot.edited if any(map(is_scratch, _folders_of(e)))]:
            del snapshot.edited[name]
        modules = posixpath.normpath(generated)
        for files in (snapshot.edited, snapshot.untracked):
            for name in [e for e in files if e.endswith(".py") and modules in _folders_of(e)]:
                del files[name]
        return snapshot

    @classmethod
    def decode(cls, text: str) -> SourceSnapshot:
        stored = json.loads(text)
        return cls(**{name: stored[name] for name in vars(cls())})

    def encode(self) -> str:
        return json.dumps(vars(self)) + "\n"

    def note_writes(self, later: SourceSnapshot) -> None:
        before, after = (each.edited | each.untracked for each in (self, later))
        self.written = sorted({name for name, _ in before.items() ^ after.items()})


@dataclass
class _Listing:
    """What git says about a work tree."""

    commit: str
    committed: dict[str, str] = field(default_factory=dict)
    edited: dict[str, str] = field(default_factory=dict)
    untracked: list[str] = field(default_factory=list)

    @classmethod
    def of(cls, top: Path, root: Path) -> _Listing | None:
        """Return None if git is missing, refuses the repository, or finds no commit."""
        commit = _git(top, "rev-parse", "--verify", "--quiet", "HEAD")
        options = ("-z", "--untracked-files=all", "--no-renames", "--ignore-submodules=all")
        status = _git(top, "status", "--porcelain", *options) if commit else None
        if not commit or status is None:
            return None
        listing = cls(commit[0].strip())
        for row in _git(top, "ls-tree", "-r", "-z", "HEAD") or ():
            details, _, path = row.partition("\t")
            mode, _, object_id = details.split()
            listing.committed[name := _name(top, path, root)] = object_id[:_ID_LENGTH]
            if mode == _SUBMODULE and os.path.lexists(top / path / ".git"):
                listing._add_submodule(name, cls.of(top / path, root))
        for row in status:
            name = _name(top, row[3:], root)
            if row.startswith("??"):
                listing.untracked.append(name)
            else:
                listing.edited[name] = _file_id(top / row[3:])
        return listing

    @property
    def omits_project(self) -> bool:
        """Whether the project is in a folder that git ignores."""
        names = (*self.committed, *self.edited, *self.untracked)
        return all(name.startswith("../") for name in names)

    def _add_submodule(self, name: str, inner: _Listing | None) -> None:
        """Record only its differences, because the merging job need not fetch it."""
        if inner is not None:
            self.edited |= inner.edited
            if not inner.commit.startswith(self.committed[name]):
                self.edited[name] = inner.commit[:_ID_LENGTH]


def _git(folder: Path, *arguments: str) -> list[str] | None:
    try:
        done = run_git(folder, arguments)
    except OSError:
        return None
    return None if done.returncode else [os.fsdecode(e) for e in done.stdout.split(b"\0") if e]


def _head_of(top: Path) -> str:
    """Read the commit without git, which containers may lack or which distrusts their mounts."""
    folder = top / ".git"
    with suppress(OSError, ValueError):
        head = (folder / "HEAD").read_text("utf-8").strip()
        if (ref := head.removeprefix("ref: ")) == head:
            return head
        if (folder / ref).is_file():
            return (folder / ref).read_text("utf-8").strip()
        rows = (folder / "packed-refs").read_text("utf-8").splitlines()
        return next((row.split()[0] for row in rows if row.endswith(f" {ref}")), "")
    return ""


def _name(top: Path, path: str, root: Path) -> str:
    if top == root:
        return path
    return os.path.relpath(top / path, root).replace(os.sep, "/") + "/" * path.endswith("/")


def _walk(top: Path, root: Path) -> Iterator[str]:
    for here, folders, files in os.walk(top):
        folders[:] = sorted(e for e in folders if not _is_output(root, _name(Path(here), e, root)))
        yield from (_name(Path(here), each, root) for each in sorted(files))


def _folders_of(name: str) -> list[str]:
    parts = name.split("/")
    return ["/".join(parts[:end]) for end in range(1, len(parts))]


def _is_hidden(name: str) -> bool:
    """Such a file often holds the secrets of one job, which even a digest would help to guess."""
    return posixpath.basename(name).startswith(".")


def _is_output(root: Path, name: str) -> bool:
    """Return whether the untracked files of a folder come from tools, as downloaded reports do."""
    folder = Path(os.path.normpath(root / name))
    try:
        return not root.is_relative_to(folder) and (
            _is_hidden(name)
            or folder.name in _BUILD_FOLDERS
            or folder.suffix == ".egg-info"
            or output_folders.is_cache_folder(folder)
            or output_folders.is_report_directory(folder)
            or any((folder / each).exists() for each in _ENVIRONMENT_MARKERS)
        )
    except OSError:
        return True


def _is_scratch(root: Path, name: str) -> bool:
    folder = Path(os.path.normpath(root / name))
    with suppress(OSError):
        return output_folders.is_private_folder(folder) or output_folders.is_cache_folder(folder)
    return False


def _repository_id(folder: Path) -> str:
    listing = _Listing.of(folder, folder)
    return _id(json.dumps([listing.committed, listing.edited]).encode()) if listing else ""


def _text_id(path: Path) -> str:
    """Return nothing for a binary file, which a build rarely reproduces."""
    with suppress(OSError):
        if path.is_file() and not path.is_symlink() and path.stat().st_size <= _MAX_UNTRACKED_SIZE:
            with path.open("rb") as file:
                return "" if b"\0" in (start := file.read(_SNIFFED)) else _id(start + file.read())
    return ""


def _file_id(path: Path) -> str:
    with suppress(OSError):
        if path.is_symlink():
            return _id(os.fsencode(os.readlink(path)))
        if path.is_file():
            return _id(path.read_bytes())
    return ABSENT


def _id(data: bytes) -> str:
    versions = dict.fromkeys((data, data.replace(b"\r\n", b"\n")))
    return " ".join(blob_hash(each)[:_ID_LENGTH] for each in versions)


EMPTY = _id(b"")
