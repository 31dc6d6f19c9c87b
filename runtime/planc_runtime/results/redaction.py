"""Redaction of secret values from the files of a scenario and from its progress messages.

Nodes write their logs themselves, and checkers need the real responses, so the files are redacted
when the scenario has ended. Each byte becomes `*`, which keeps offsets into the files valid.
"""

from __future__ import annotations

import base64
import contextlib
import gzip
import json
import mmap
import os
import re
import shutil
import zlib
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any

from planc_host.atomic_files import editing_copy
from planc_runtime.results.escapes import decodings

_HEAD = 8
"""The length from which a value is also found inside a word, and when it was cut short."""
_SHORTEST_DECODED = 4
_CUT = re.compile(rb"(?:[%\\&][#\w]{0,5})?(?:\xe2\x80\xa6|\.\.\.)")
"""An ellipsis, which may follow the first half of an escape."""
_WINDOW = 1 << 20
"""The bytes that are decoded at a time, because a node's files can be larger than the memory."""
_MAX_GROWTH = 32
"""The length that nested escapes give one byte, as far as the overlap of windows allows for it."""
_WORD = re.compile(rb"\w")
_QUOTINGS = [
    str.maketrans(each)
    for each in (
        {"'": "''"},
        {'"': '""'},
        {"'": "'\"'\"'"},
        {"'": "'\\''"},
        {"{": "{{", "}": "}}"},
    )
]
"""The escapes of SQL, of a shell and of plans, which cannot be decoded without their context."""
_OWN_WORD = re.compile("[a-z_-]{1,15}")
_STRUCTURAL_KEYS = frozenset(
    ("backend", "f", "kind", "phase", "severity", "skip", "state", "type", "verdict")
)
"""Fields whose values are planc's own words, on which the readers of a report depend."""


class Redactor:
    def __init__(self, values: Iterable[str] = ()) -> None:
        self._values: set[str] = set()
        self._by_head: dict[bytes, list[bytes]] = {}
        self._overlap = 0
        self.add(values)

    def add(self, values: Iterable[str]) -> None:
        new = set(values) - self._values
        self._values |= new
        for form in {form for value in new for form in _encodings(value)}:
            self._by_head.setdefault(form[:_HEAD], []).append(form)
            self._overlap = max(self._overlap, _MAX_GROWTH * len(form))

    def __bool__(self) -> bool:
        return bool(self._by_head)

    def data(self, value: Any) -> Any:
        """Redact the strings in JSON-like data."""
        if isinstance(value, str):
            text = bytearray(value.encode("utf-8", "surrogatepass"))
            return text.decode("utf-8", "replace") if self._mask(text) else value
        if isinstance(value, list | tuple):
            return [self.data(item) for item in value]
        if not isinstance(value, dict):
            return value
        return dict(self._field(key, item) for key, item in value.items())

    def _field(self, key: Any, item: Any) -> tuple[Any, Any]:
        if key in _STRUCTURAL_KEYS and isinstance(item, str) and _OWN_WORD.fullmatch(item):
            return key, item
        # A key can be data too, unless it looks like the name of one of planc's fields.
        return key if _OWN_WORD.fullmatch(str(key)) else self.data(key), self.data(item)

    def folder(self, folder: Path) -> bool:
        """Redact every file below a folder, and return whether any had a secret."""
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
        except (OSError, zlib.error):
            with contextlib.suppress(OSError):
                path.unlink()
            return True

    def _plain_file(self, path: Path) -> bool:
        with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            if not any(self._ranges(data)):
                return False
        with editing_copy(path) as copy:
            if path.suffix in (".json", ".jsonl"):
                with contextlib.suppress(ValueError, RecursionError):
                    copy.write_bytes(self._json_file(path))
                    return True
            with copy.open("r+b") as writable, mmap.mmap(writable.fileno(), 0) as data:
                return self._mask(data)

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

    def _json_file(self, path: Path) -> bytes:
        """Redact only strings, because digits or a word of a value can also be JSON syntax."""
        content = path.read_bytes()
        records = content.splitlines() if path.suffix == ".jsonl" else [content]
        lines = [
            json.dumps(self.data(json.loads(each))).encode() if any(self._ranges(each)) else each
            for each in records
        ]
        return b"\n".join(lines) + b"\n"

    def _mask(self, data: bytearray | mmap.mmap) -> bool:
        ranges = list(self._ranges(data))
        for start, end in ranges:
            data[start:end] = b"*" * (end - start)
        return bool(ranges)

    def _ranges(self, data: bytes | bytearray | mmap.mmap) -> Iterator[tuple[int, int]]:
        size = max(_WINDOW, self._overlap)
        for window in range(0, len(data) if self else 0, size):
            low = max(window - _MAX_GROWTH, 0)
            for level in decodings(bytes(data[low : window + size + self._overlap])):
                for match in self._matches(level.text):
                    start, end = (low + level.original_offset(each) for each in match)
                    if window <= start < window + size:
                        yield start, end

    def _matches(self, text: bytes) -> Iterator[tuple[int, int]]:
        for head, forms in self._by_head.items():
            start = -1
            while (start := text.find(head, start + 1)) >= 0:
                if length := max(_matched_length(text, start, form) for form in forms):
                    yield start, start + length


def _matched_length(text: bytes, start: int, form: bytes) -> int:
    end = start + len(form)
    if (found := text[start:end]) != form:
        length = next((i for i, byte in enumerate(found) if byte != form[i]), len(found))
        return length if _CUT.match(text, start + length) else 0
    neighbours = text[max(start - 1, 0) : start] + text[end : end + 1]
    return 0 if len(form) < _HEAD and _WORD.search(neighbours) else len(form)


@lru_cache(maxsize=1024)
def _encodings(value: str) -> set[bytes]:
    """Return the forms that a value can have in the `decodings` of a text."""
    data = value.encode("utf-8", "surrogatepass")
    texts = {
        value,
        *(value.translate(each) for each in _QUOTINGS),
        json.dumps(value)[1:-1],
        repr(value)[1:-1],
        " ".join(value.split()),
        # Timed logs put a time between the lines of a value.
        *(line for line in value.splitlines() if len(line.strip()) >= _HEAD),
        *([base64.b64encode(data).decode().rstrip("="), data.hex()] if len(data) >= _HEAD else ()),
        *_inside_base64(data),
    }
    forms = {text.encode("utf-8", "surrogatepass") for text in texts}
    # A program may pass on the bytes of a file that is not UTF-8, or take UTF-8 for Latin-1.
    forms.add(data.decode("latin-1").encode())
    with contextlib.suppress(UnicodeEncodeError):
        forms.add(value.encode("latin-1"))
    # A part of the value can look like an escape, and is then decoded with the text around it.
    return {
        level.text
        for form in filter(None, forms)
        for depth, level in enumerate(decodings(form))
        if not depth or len(level.text) >= _SHORTEST_DECODED
    }


def _inside_base64(data: bytes) -> Iterator[str]:
    """Yield what a value becomes within a longer Base64 text, such as that of basic `auth`."""
    for start in range(3):
        groups = data[start : start + (len(data) - start) // 3 * 3]
        if len(encoded := base64.b64encode(groups).decode()) >= _HEAD:
            yield encoded
