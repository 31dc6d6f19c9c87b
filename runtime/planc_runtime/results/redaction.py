"""Redaction of secret values from the files of a scenario and from its progress messages.

Nodes write their logs themselves, and checkers need the real responses, so the files are redacted
when the scenario has ended. Each byte becomes `*`, which keeps offsets into the files valid.
"""

from __future__ import annotations

import base64
import contextlib
import html
import json
import mmap
import os
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any
from urllib.parse import quote, quote_plus

from planc_runtime.interfaces.percent_encoding import ANYWHERE, IN_PATH, IN_QUERY, percent_encode

_HEAD = 8
"""The length from which a value is also found inside a word, and when it was cut short."""
_ELLIPSES = ("…".encode(), b"...", b"\\u2026")
_WORD = re.compile(rb"\w")
_OWN_WORD = re.compile("[a-z_-]{1,15}")
_STRUCTURAL_KEYS = frozenset(
    ("backend", "f", "kind", "phase", "severity", "skip", "state", "type", "verdict")
)
"""Fields whose values are planc's own words, on which the readers of a report depend."""


class Redactor:
    def __init__(self, values: Iterable[str] = ()) -> None:
        self._values: set[str] = set()
        self._by_head: dict[bytes, list[bytes]] = {}
        self.add(values)

    def add(self, values: Iterable[str]) -> None:
        new = set(values) - self._values
        self._values |= new
        for form in {form for value in new for form in _encodings(value)}:
            self._by_head.setdefault(form[:_HEAD], []).append(form)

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

    def folder(self, folder: Path) -> None:
        """Redact every file below a folder. A file that cannot be rewritten is removed."""
        for parent, _, names in os.walk(folder) if self else ():
            for path in (Path(parent, name) for name in names):
                try:
                    if path.is_file() and not path.is_symlink() and path.stat().st_size:
                        self._file(path)
                except OSError:
                    with contextlib.suppress(OSError):
                        path.unlink()

    def _file(self, path: Path) -> None:
        with path.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            if not any(self._ranges(data)):
                return
        path.chmod(path.stat().st_mode | 0o200)
        if path.suffix in (".json", ".jsonl"):
            with contextlib.suppress(ValueError, RecursionError):
                self._json_file(path)
                return
        with path.open("r+b") as writable, mmap.mmap(writable.fileno(), 0) as data:
            self._mask(data)

    def _json_file(self, path: Path) -> None:
        """Redact only strings, because digits or a word of a value can also be JSON syntax."""
        content = path.read_bytes()
        records = content.splitlines() if path.suffix == ".jsonl" else [content]
        lines = [
            json.dumps(self.data(json.loads(each))).encode() if any(self._ranges(each)) else each
            for each in records
        ]
        path.write_bytes(b"\n".join(lines) + b"\n")

    def _mask(self, data: bytearray | mmap.mmap) -> bool:
        ranges = list(self._ranges(data))
        for start, end in ranges:
            data[start:end] = b"*" * (end - start)
        return bool(ranges)

    def _ranges(self, data: bytes | bytearray | mmap.mmap) -> Iterator[tuple[int, int]]:
        for head, forms in self._by_head.items():
            start = -1
            while (start := data.find(head, start + 1)) >= 0:
                if length := max(_matched_length(data, start, form) for form in forms):
                    yield start, start + length


def _matched_length(data: bytes | bytearray | mmap.mmap, start: int, form: bytes) -> int:
    found = bytes(data[start : start + len(form)])
    if found != form:
        length = next((i for i, byte in enumerate(found) if byte != form[i]), len(found))
        return (
            length if bytes(data[start + length : start + length + 6]).startswith(_ELLIPSES) else 0
        )
    end = start + len(form)
    before, after = bytes(data[max(start - 2, 0) : start]), bytes(data[end : end + 1])
    before = b"" if before in (b"\\n", b"\\t", b"\\r") else before[-1:]
    return 0 if len(form) < _HEAD and _WORD.search(before + after) else len(form)


def _encodings(value: str) -> set[bytes]:
    """Return the forms in which programs commonly write a value."""
    data = value.encode("utf-8", "surrogatepass")
    once = json.dumps(value)[1:-1]
    texts = (
        once,
        json.dumps(once)[1:-1],
        json.dumps(value, ensure_ascii=False)[1:-1],
        repr(value)[1:-1],
        html.escape(value),
        once.replace("/", "\\/"),
        # Python keeps a slash by default, and JavaScript keeps five other characters.
        *(quote(data, safe=safe) for safe in ("", "/", "!'()*")),
        *(
            percent_encode(data.decode(errors="surrogateescape"), safe)
            for safe in (IN_PATH, IN_QUERY, ANYWHERE)
        ),
        quote_plus(data),
        " ".join(value.split()),
        # Timed logs put a time between the lines of a value.
        *(line for line in value.splitlines() if len(line.strip()) >= _HEAD),
    )
    encoded = {base64.b64encode(data).rstrip(b"=")} if len(data) >= _HEAD else set()
    return {data, *encoded, *(text.encode("utf-8", "surrogatepass") for text in texts)}
