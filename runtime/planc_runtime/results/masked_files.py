"""Redaction of the contents of a scenario's files.

Nodes write their logs themselves, and checkers need the real responses, so the files are redacted
in their private folder when a run has ended. In a history and its record, each secret also gets a
number, as in `*12*****`, so that equal values stay equal and different values stay different.
"""

import gzip
import mmap
import os
import re
import shutil
import zlib
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any, BinaryIO

from planc_host.atomic_files import editing_copy
from planc_host.file_extents import extents
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.results.own_records import RecordRedactor, computed_numbers
from planc_runtime.results.redaction import RECORD, TRIALS, Mask, Redactor
from planc_runtime.results.word_search import Range

USERS_FOLDERS = ("data", "files")
"""The folders of a scenario that its nodes and its plan's Python code fill."""
_NUMBERED = ("history.jsonl", RECORD, TRIALS)
"""The files whose values a judge compares. Those of one folder share their numbers."""
_PLAN = "source.plan"


def mask_folder(folder: Path, redactor: Redactor) -> bool:
    """Redact every file below a folder, and return whether any had a secret."""
    has_changed = False
    for parent, _, names in folder.walk() if redactor else ():
        is_own = set(parent.relative_to(folder).parts).isdisjoint(USERS_FOLDERS)
        files = FolderRedactor(parent, redactor, is_own=is_own)
        # The records are compared with the plan as it was written.
        for name in sorted(names, key=lambda each: each == _PLAN):
            has_changed |= files.file(name)
    return has_changed


def computed_numbers_in(folder: Path) -> set[str]:
    """Return the `computed_numbers` of a scenario's stored operations."""
    return computed_numbers(_rows_of(_numbered_lines(folder)))


@dataclass
class FolderRedactor:
    folder: Path
    redactor: Redactor
    is_own: bool = True
    """True if the JSON files of the folder are planc's records."""

    def file(self, name: str) -> bool:
        """Return whether a file had a secret. If it cannot be replaced, it is removed."""
        path = self.folder / name
        try:
            if not self.redactor or path.is_symlink() or not path.is_file():
                return False
            if path.suffix == ".gz":
                with suppress(gzip.BadGzipFile):
                    return self._compressed_file(path)
            if self.is_own and name == _PLAN:
                return self._replace(path, RecordRedactor(self.redactor).plan_text(self._plan))
            if self.is_own and path.suffix in (".json", ".jsonl"):
                with suppress(RecursionError):
                    return self._records(path)
            return self._plain_file(path)
        except OSError, zlib.error:
            with suppress(OSError):
                path.unlink()
            return True

    def _plain_file(self, path: Path) -> bool:
        if not (ranges := list(self._ranges_in(path))):
            return False
        with (
            editing_copy(path) as copy,
            copy.open("r+b") as file,
            mmap.mmap(file.fileno(), 0) as data,
        ):
            for start, end in ranges:
                data[start:end] = b"*" * (end - start)
        return True

    def _ranges_in(self, path: Path) -> Iterator[Range]:
        with path.open("rb") as file:
            for first, last in extents(file.fileno(), 0, path.stat().st_size):
                found = self.redactor.search.ranges(_Extent(file, first, last))
                yield from ((first + start, first + end) for start, end in found)

    def _compressed_file(self, path: Path) -> bool:
        plain = path.with_name(".planc-unpacked")
        try:
            # An interrupted scenario leaves the file without its end.
            with gzip.open(path) as packed, plain.open("xb") as file, suppress(EOFError):
                while chunk := packed.read1():
                    file.write(chunk)
            if not self._plain_file(plain):
                return False
            with (
                editing_copy(path) as copy,
                plain.open("rb") as masked,
                gzip.open(copy, "wb", 1) as packed,
            ):
                shutil.copyfileobj(masked, packed)
            return True
        finally:
            plain.unlink(missing_ok=True)

    def _records(self, path: Path) -> bool:
        with path.open("rb") as file:
            if not self.redactor.search.is_in(_Extent(file, 0, path.stat().st_size)):
                return False
        is_numbered = path.name in _NUMBERED
        records = self._numbering if is_numbered else RecordRedactor(self.redactor, plan=self._plan)
        redact = records.strings if path.name == TRIALS else records.record
        lines = _lines_of(path) if path.suffix == ".jsonl" else [path.read_bytes()]
        with editing_copy(path) as copy, copy.open("wb") as masked:
            masked.writelines(self._record(each, redact) + b"\n" for each in lines)
        return True

    def _record(self, text: bytes, redact: Callable[[Any], Any]) -> bytes:
        if not self.redactor.search.is_in(text):
            return text
        try:
            row = parse_json(text)
        except ValueError:  # A process that has died can leave half a line.
            return self.redactor.masked(text)
        return json_text(redact(row)).encode()

    def _replace(self, path: Path, text: str) -> bool:
        if text == self._plan:
            return False
        with editing_copy(path) as copy:
            copy.write_bytes(text.encode("utf-8", "surrogateescape"))
        return True

    @cached_property
    def _plan(self) -> str:
        with suppress(OSError):
            return (self.folder / _PLAN).read_bytes().decode("utf-8", "surrogateescape")
        return ""

    @cached_property
    def _numbering(self) -> RecordRedactor:
        records = RecordRedactor(self.redactor, _numbered_stars(self.folder), self._plan)
        if self.redactor.search.has_numbers:
            records.computed = {each.encode() for each in computed_numbers_in(self.folder)}
        return records


@dataclass(frozen=True, slots=True)
class _Extent:
    """A part of a file that is read on demand. A mapping would count as the memory of the run."""

    file: BinaryIO
    start: int
    end: int

    def __len__(self) -> int:
        return self.end - self.start

    def __getitem__(self, part: slice) -> bytes:
        low, high, _ = part.indices(len(self))
        self.file.seek(self.start + low, os.SEEK_SET)
        return self.file.read(high - low)


def _lines_of(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        yield from (line.rstrip(b"\r\n") for line in file)


def _numbered_lines(folder: Path) -> Iterator[bytes]:
    for path in filter(Path.is_file, (folder / name for name in _NUMBERED)):
        yield from _lines_of(path)


def _rows_of(lines: Iterator[bytes]) -> Iterator[Any]:
    for line in lines:
        with suppress(ValueError, RecursionError):
            yield parse_json(line)


def _numbered_stars(folder: Path) -> Mask:
    """Return a mask that numbers the secrets as it meets them, which tells nothing about them."""
    numbers: dict[bytes, int] = {}
    lines = _numbered_lines(folder)
    taken = (number for line in lines for number in re.findall(rb"\*(\d{1,9})\*", line))
    # A runner pod masks a history again, with secrets of its own.
    first = 1 + max(map(int, taken), default=0)

    def mask(secret: bytes) -> bytes:
        return (b"*%d*" % numbers.setdefault(secret, first + len(numbers))).ljust(len(secret), b"*")

    return mask
