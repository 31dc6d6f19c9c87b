"""Redaction of secret values from the files of a scenario and from its progress messages.

Nodes write their logs themselves, and checkers need the real responses, so the files are redacted
in their private folder when a run has ended. Each byte becomes `*`, which keeps offsets into the
files valid. In a history and its record, each secret also gets a number, as in `*12*****`, so that
equal values stay equal and different values stay different.
"""

from __future__ import annotations

import contextlib
import gzip
import mmap
import os
import re
import shutil
import zlib
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from planc_host.atomic_files import editing_copy
from planc_runtime.interfaces.exact_json import json_text, parse_json
from planc_runtime.results.secret_search import SecretSearch

RECORD = "record.jsonl"
_NUMBERED = ("history.jsonl", RECORD)
"""The files whose values a judge compares. Those of one folder share their numbers."""
_OWN_WORD = re.compile("[a-z_-]{1,15}")
_STRUCTURAL_KEYS = frozenset(
    ("backend", "f", "kind", "phase", "severity", "skip", "state", "type", "verdict")
)
"""Fields whose values are planc's own words, on which the readers of a report depend."""


_Mask = Callable[[bytes], bytes]


def _stars(secret: bytes) -> bytes:
    return b"*" * len(secret)


def _lines_of(path: Path) -> Iterator[bytes]:
    with path.open("rb") as file:
        yield from (line.rstrip(b"\r\n") for line in file)


def _numbered_stars(folder: Path) -> _Mask:
    """Return a mask that numbers the secrets as it meets them, which tells nothing about them."""
    numbers: dict[bytes, int] = {}
    files = filter(Path.is_file, (folder / name for name in _NUMBERED))
    lines = (line for each in files for line in _lines_of(each))
    taken = (number for line in lines for number in re.findall(rb"\*(\d{1,9})\*", line))
    # A runner pod masks a history again, with secrets of its own.
    first = 1 + max(map(int, taken), default=0)

    def mask(secret: bytes) -> bytes:
        return (b"*%d*" % numbers.setdefault(secret, first + len(numbers))).ljust(len(secret), b"*")

    return mask


class Redactor:
    def __init__(self, values: Iterable[str] = ()) -> None:
        self._search = SecretSearch()
        self._numbering: dict[Path, _Mask] = {}
        self.add(values)

    def add(self, values: Iterable[str]) -> None:
        self._search.add(values)

    def __bool__(self) -> bool:
        return bool(self._search)

    def masked(self, text: bytes, mask: _Mask = _stars) -> bytes:
        parts: list[bytes] = []
        done = 0
        for start, end in self._search.ranges(text):
            parts += text[done:start], mask(text[start:end])
            done = end
        return b"".join((*parts, text[done:]))

    def data(self, value: Any, mask: _Mask = _stars) -> Any:
        """Redact the strings in JSON-like data."""
        if not self:
            return value
        if isinstance(value, str):
            masked = self.masked(text := value.encode("utf-8", "surrogatepass"), mask)
            return value if masked == text else masked.decode("utf-8", "replace")
        if isinstance(value, list | tuple):
            return [self.data(item, mask) for item in value]
        if not isinstance(value, dict):
            return value
        return dict(self._field(key, item, mask) for key, item in value.items())

    def _field(self, key: Any, item: Any, mask: _Mask) -> tuple[Any, Any]:
        if key in _STRUCTURAL_KEYS and isinstance(item, str) and _OWN_WORD.fullmatch(item):
            return key, item
        # A key can be data too, unless it looks like the name of one of planc's fields.
        return key if _OWN_WORD.fullmatch(str(key)) else self.data(key, mask), self.data(item, mask)

    def folder(self, folder: Path) -> bool:
        """Redact every file below a folder, and return whether any had a secret."""
        self._numbering.clear()
        walked = os.walk(folder) if self else ()
        changed = [self.file(Path(parent, name)) for parent, _, names in walked for name in names]
        return any(changed)

    def file(self, path: Path) -> bool:
        """Return whether a file had a secret. If it cannot be replaced, it is removed."""
        try:
            if not self or path.is_symlink() or not path.is_file() or not path.stat().st_size:
                return False
            if path.suffix == ".gz":
                with contextlib.suppress(gzip.BadGzipFile):
                    return self._compressed_file(path)
            return self._plain_file(path)
        except OSError, zlib.error:
            with contextlib.suppress(OSError):
                path.unlink()
            return True

    def _plain_file(self, path: Path) -> bool:
        with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            if not self._search.is_in(data):
                return False
        with editing_copy(path) as copy:
            if path.suffix in (".json", ".jsonl"):
                with contextlib.suppress(ValueError, RecursionError):
                    with copy.open("wb") as masked:
                        masked.writelines(self._json_lines(path))
                    return True
                shutil.copyfile(path, copy)
            with copy.open("r+b") as writable, mmap.mmap(writable.fileno(), 0) as data:
                for start, end in self._search.ranges(data):
                    data[start:end] = b"*" * (end - start)
        return True

    def _compressed_file(self, path: Path) -> bool:
        plain = path.with_name(f".planc-unpacked{Path(path.stem).suffix}")
        try:
            # An interrupted scenario leaves the file without its end.
            with gzip.open(path) as packed, plain.open("xb") as file, contextlib.suppress(EOFError):
                while chunk := packed.read1():
                    file.write(chunk)
            if not (plain.stat().st_size and self._plain_file(plain)):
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

    def _json_lines(self, path: Path) -> Iterator[bytes]:
        """Redact only strings, because digits or a word of a value can also be JSON syntax."""
        records = _lines_of(path) if path.suffix == ".jsonl" else [path.read_bytes()]
        if path.name in _NUMBERED and path.parent not in self._numbering:
            self._numbering[path.parent] = _numbered_stars(path.parent)
        mask = self._numbering[path.parent] if path.name in _NUMBERED else _stars
        for each in records:
            has_secret = self._search.is_in(each)
            yield json_text(self.data(parse_json(each), mask)).encode() if has_secret else each
            yield b"\n"
