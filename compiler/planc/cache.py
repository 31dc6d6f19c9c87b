"""Content-addressed cache of compilation results.

An entry lists each input file with the hash of its content, and each missing file that would have
been used. The entry is valid only while that list is accurate and the compiler is unchanged.
Modification times of plans are ignored, so an entry is never stale.

Every command imports this module, so it imports almost nothing itself. An entry starts with plain
text lines that need no library to read. Its value is JSON that most commands never decode.
"""

import os
lazy import json
lazy from collections.abc import Iterable
lazy from typing import Any

from planc_host.bundled_libraries import locate
from planc_host.cache_files import ProjectCache, content_hash
lazy import planc
lazy import planc_formats
lazy import planc_grammar
lazy import planc_host
lazy import planc_vocabulary

_SOURCE_SUFFIXES = (".py", ".toml", ".json", ".lark", ".jinja")
"""Suffixes of the compiler files that affect its output."""


_this_compiler: str | None = None


def this_compiler() -> str:
    """Return the compiler hash, computed once per process."""
    global _this_compiler
    if _this_compiler is None:
        _this_compiler = compiler_hash()
    return _this_compiler


def compiler_hash() -> str:
    """Hash the paths, sizes and modification times of the packages that compile a plan."""
    packages = (planc, planc_formats, planc_grammar, planc_host, planc_vocabulary)
    roots = (root for package in packages for root in package.__path__)
    return content_hash(b"".join(line for root in roots for line in _files(root)))


def _files(root: str) -> list[bytes]:
    """List the files under a directory with their sizes and modification times."""
    found: list[bytes] = []
    pending = [root]
    while pending:
        folder = pending.pop()
        with os.scandir(folder) as entries:
            for entry in entries:
                if entry.name.endswith(_SOURCE_SUFFIXES):
                    info = entry.stat()
                    found.append(f"{entry.path} {info.st_size} {info.st_mtime_ns}\n".encode())
                elif "." not in entry.name and entry.name != "__pycache__" and entry.is_dir():
                    pending.append(entry.path)
    return sorted(found)


class Inputs:
    """A project's files, each read once so that the hashed bytes are also the parsed bytes."""

    def __init__(self, root: str) -> None:
        self.root = root
        self._found: dict[str, tuple[bytes, str] | None] = {}
        self._folders: dict[str, str] = {}
        self.unsaved: tuple[str, ...] = ()
        """The paths whose text is in memory. They need no file."""

    def _read(self, path: str) -> tuple[bytes, str] | None:
        if path not in self._found:
            try:
                with open(locate(self.root, path), "rb") as file:
                    data = file.read()
                self._found[path] = data, content_hash(data)
            except OSError, ValueError:
                self._found[path] = None
        return self._found[path]

    def data(self, path: str) -> bytes | None:
        """Return the bytes of `path`, relative to the root, or None if it cannot be read."""
        found = self._read(path)
        return found[0] if found else None

    def hash(self, path: str) -> str:
        """Return the content hash, or "-" if the file cannot be read."""
        found = self._read(path)
        return found[1] if found else "-"

    def place(self, path: str) -> str:
        """Return the absolute path with symbolic links resolved."""
        whole = locate(self.root, path)
        folder, name = os.path.split(whole)
        if name in ("", os.curdir, os.pardir) or os.path.islink(whole):
            return os.path.realpath(whole)
        if folder not in self._folders:
            self._folders[folder] = os.path.realpath(folder)
        return os.path.join(self._folders[folder], name)


class CacheEntry:
    """A cache entry, with flags that are available without decoding its value."""

    def __init__(self, state: str, text: str) -> None:
        flags = state.split(" ")
        self.clean = "clean" in flags
        """True if there are no diagnostics."""
        self.complete = "whole" in flags
        """True if all phases ran, including code generation."""
        self.library = "library" in flags
        """True if the file is a library."""
        self._text = text

    def value(self) -> Any:
        """Decode the cached value."""
        return json.loads(self._text)


class Cache:
    """A project's cache entries, keyed by plan path."""

    def __init__(self, inputs: Inputs) -> None:
        self._entries = ProjectCache(inputs.root)
        self.inputs = inputs
        self.compiler = this_compiler()
        self._checked: dict[str, bool] = {}
        """Most lines are in many entries, because plans share libraries and settings."""

    def get(self, plan: str) -> CacheEntry | None:
        """Return the entry for a plan, or None if it is missing or any input has changed."""
        if (current := self._current(plan)) is None:
            return None
        state, _, text = current[1].partition("\n")
        return CacheEntry(state, text)

    def get_derived(self, plan: str, topic: str) -> str | None:
        """Return a text that follows from the inputs of a plan, unless one of those has changed."""
        if (current := self._current(plan)) is None:
            return None
        return self._entries.read(f"{_entry_name(plan)}-{topic}", (self.compiler, current[0]))

    def put_derived(self, plan: str, topic: str, text: str) -> None:
        """Store such a text, if the plan has an entry."""
        if (current := self._current(plan)) is not None:
            self._entries.write(f"{_entry_name(plan)}-{topic}", (self.compiler, current[0]), text)

    def _current(self, plan: str) -> tuple[str, str] | None:
        """Return the list of inputs and the rest of an entry that is valid."""
        if (cached := self._entries.read(_entry_name(plan), (self.compiler, plan))) is None:
            return None
        head, _, rest = cached.partition("\n\n")
        return (head, rest) if all(map(self._is_current, head.splitlines())) else None

    def _is_current(self, line: str) -> bool:
        if line not in self._checked:
            self._checked[line] = line == self._line(_path_in(line))
        return self._checked[line]

    def _line(self, path: str) -> str:
        """Describe the current state of a file. Paths are hex-encoded because they can contain
        anything.
        """
        return f"{_hex_path(path)} {self.inputs.hash(path)} {_hex_path(self.inputs.place(path))}"

    def put(self, plan: str, files: Iterable[str], value: Any, *, state: str) -> None:
        """Store `value`, which was derived from `files`. Write errors are ignored."""
        head = "\n".join(map(self._line, files))
        text = f"{head}\n\n{state}\n{json.dumps(value, separators=(',', ':'))}"
        self._entries.write(_entry_name(plan), (self.compiler, plan), text)


def _entry_name(plan: str) -> str:
    return content_hash(os.fsencode(plan))


def _hex_path(path: str) -> str:
    return os.fsencode(path).hex()


def _path_in(line: str) -> str:
    return os.fsdecode(bytes.fromhex(line.partition(" ")[0]))
