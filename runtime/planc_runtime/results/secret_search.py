"""Search for secret values in bytes, in all their spellings and in linear time."""

import base64
import contextlib
import json
import math
import re
import sys
from bisect import bisect_right
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import accumulate, chain, compress, count
from typing import Protocol

from planc_host.secret_variables import CREDENTIAL_IN_TEXT
from planc_runtime.results.word_search import (
    CUT,
    LONG,
    SHORT,
    WORD,
    Range,
    WordSearch,
    common_length,
    is_part_of_word,
)
lazy from planc_runtime.results.escapes import decodings

_WINDOW = 1 << 20
"""The bytes that are decoded at a time, because a node's files can be larger than the memory."""
_MAX_GROWTH = 32
"""The length that nested escapes give one byte, as far as the overlap of windows allows for it."""
_FIELDS = (
    re.compile(CREDENTIAL_IN_TEXT.pattern.encode()),
    re.compile(rb"""(?:\A|["'])(?P<value>[^"']{1,3})(?=\Z|["'])"""),
)
"""The places of a value that is too short to differ from other words: its field, or quotes."""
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
_FEW_HEADS = 32
"""Up to this number, one search for each head is faster than one look-up for each byte."""
_FEW_VALUES = 32
"""Beyond this number, a value that is one word is left to the `WordSearch`."""


class Bytes(Protocol):
    def __len__(self) -> int: ...
    def __getitem__(self, part: slice, /) -> bytes: ...


class _Forms:
    """The forms with one head. They can be many, because all JSON web tokens begin alike."""

    __slots__ = ("_all", "_lengths", "_sorted")

    def __init__(self) -> None:
        self._all: set[bytes] = set()
        self._lengths: tuple[int, ...] = ()
        self._sorted: list[bytes] = []

    def add(self, form: bytes) -> None:
        if form not in self._all:
            if len(form) not in self._lengths:
                self._lengths = tuple(sorted((*self._lengths, len(form)), reverse=True))
            self._all.add(form)
            self._sorted.append(form)

    def matched_length(self, text: bytes, start: int) -> int:
        """Return the length of the longest form at an offset, or of a part before an ellipsis."""
        rest = text[start : start + self._lengths[0]]
        whole = next((n for n in self._lengths if n <= len(rest) and rest[:n] in self._all), 0)
        if whole == self._lengths[0] or not CUT.search(
            text, start, start + len(rest) + _MAX_GROWTH
        ):
            return whole
        self._sorted.sort()
        common = common_length(self._sorted, rest)
        return common if CUT.match(text, start + common) else whole


class SecretSearch:
    def __init__(self) -> None:
        self._values: set[str] = set()
        self._words = WordSearch()
        self._tiny: set[bytes] = set()
        self._short: set[bytes] = set()
        self._by_head: dict[int, _Forms] = {}
        """The other forms, by their first eight bytes as a number."""
        self._is_in_head = bytearray(256)
        """For each value of a byte, 1 if a head has it."""
        self._shortest, self._overlap = sys.maxsize, 0

    def add(self, values: Iterable[str]) -> None:
        new = set(values) - self._values
        self._values |= new
        if len(self._values) > _FEW_VALUES:
            new = self._add_words(new)
        for form in (form for value in new for form in _encodings(value)):
            if len(form) < SHORT:
                self._tiny.add(form)
            elif len(form) < LONG:
                self._short.add(form)
            else:
                for byte in form[:LONG]:
                    self._is_in_head[byte] = 1
                head = int.from_bytes(form[:LONG], sys.byteorder)
                forms = self._by_head.get(head) or _Forms()
                forms.add(form)
                self._by_head[head] = forms
            self._shortest = min(self._shortest, len(form), LONG)
            self._overlap = max(self._overlap, _MAX_GROWTH * len(form))

    def _add_words(self, values: Iterable[str]) -> set[str]:
        """Return the values that are not one word."""
        words, others = [], set()
        for value in values:
            if value.isascii() and WORD.fullmatch(word := value.encode()):
                words.append(word)
            else:
                others.add(value)
        if words:
            self._words.add(words)
            self._shortest = min(self._shortest, SHORT)
            self._overlap = max(self._overlap, _MAX_GROWTH * max(map(len, words)))
        return others

    def __bool__(self) -> bool:
        return bool(self._overlap)

    def __contains__(self, value: str) -> bool:
        return value in self._values

    @property
    def has_numbers(self) -> bool:
        return any(map(str.isdecimal, self._values))

    def is_in(self, data: Bytes) -> bool:
        return any(self._ranges(data))

    def ranges(self, data: Bytes) -> list[Range]:
        """Return where the secrets are, in order. Those that overlap have one range."""
        merged: list[Range] = []
        for start, end in sorted(self._ranges(data)):
            if merged and start < merged[-1][1]:
                merged[-1] = merged[-1][0], max(merged[-1][1], end)
            else:
                merged.append((start, end))
        return merged

    def _ranges(self, data: Bytes) -> Iterator[Range]:
        size = max(_WINDOW, self._overlap)
        for window in range(0, len(data) if len(data) >= self._shortest else 0, size):
            low = max(window - _MAX_GROWTH, 0)
            for level in decodings(data[low : window + size + self._overlap]):
                original = level.original_offset
                for first, last in chain(
                    self._matches(level.text), self._words.matches(level.exact)
                ):
                    if window <= (start := low + original(first)) < window + size:
                        yield start, low + original(last)

    def _matches(self, text: bytes) -> Iterator[Range]:
        if any(map(text.__contains__, self._tiny)):
            fields = (each for pattern in _FIELDS for each in pattern.finditer(text))
            yield from (each.span("value") for each in fields if each["value"] in self._tiny)
        for form in tuple(self._short):
            found = ((start, start + len(form)) for start in _offsets(form, text))
            yield from (each for each in found if not is_part_of_word(text, *each))
        for start in self._offsets_of_heads(text):
            forms = self._by_head.get(int.from_bytes(text[start : start + LONG], sys.byteorder))
            if forms and (length := forms.matched_length(text, start)):
                yield start, start + length

    def _offsets_of_heads(self, text: bytes) -> Iterator[int]:
        """Yield the offsets of all heads, and rarely another."""
        if len(self._by_head) <= _FEW_HEADS:
            for head in tuple(self._by_head):
                yield from _offsets(head.to_bytes(LONG, sys.byteorder), text)
            return
        # In the files of a database, only one byte in thirty is in such a run.
        runs = list(_runs(text.translate(self._is_in_head)))
        joined = b"".join([text[start:end] for start, end in runs])
        starts = [0, *accumulate(end - start for start, end in runs)]
        for shift in range(min(LONG, len(joined) - LONG + 1)):
            end = len(joined) - (len(joined) - shift) % LONG
            numbers = memoryview(joined)[shift:end].cast("Q")
            for offset in compress(count(shift, LONG), map(self._by_head.__contains__, numbers)):
                run = bisect_right(starts, offset) - 1
                yield runs[run][0] + offset - starts[run]


def _runs(flags: bytes) -> Iterator[Range]:
    """Yield the start and the end of each run of ones that is long enough for a head."""
    flags, shortest, end = flags + b"\0", b"\1" * LONG, 0
    while (start := flags.find(shortest, end)) >= 0:
        yield start, (end := flags.find(0, start))


def _offsets(part: bytes, text: bytes) -> Iterator[int]:
    start = -1
    while (start := text.find(part, start + 1)) >= 0:
        yield start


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
        *(line for line in value.splitlines() if len(line.strip()) >= LONG),
        *([base64.b64encode(data).decode().rstrip("="), data.hex()] if len(data) >= LONG else ()),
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
        if not depth or len(level.text) >= SHORT
    }


def _inside_base64(data: bytes) -> Iterator[str]:
    """Yield what a value becomes within a longer Base64 text, such as that of basic `auth`."""
    for before in range(3):
        # The first and the last character may also have bits of the neighbouring bytes.
        first, last = math.ceil(before * 8 / 6), (before + len(data)) * 8 // 6
        if len(encoded := base64.b64encode(bytes(before) + data).decode()[first:last]) >= LONG:
            yield encoded
