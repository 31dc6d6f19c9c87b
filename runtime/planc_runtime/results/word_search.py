"""Search for very many secrets, each of which is one word, such as the tokens in a log.

`SecretSearch` prepares each spelling of a value, which costs too much for 100,000 values. This
search keeps only the values. It looks up each word of a text, and examines bytes only in the
distinct words that remain, which it also decodes as Base64 and as hexadecimal.
"""

import binascii
import re
import string
import sys
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Collection, Iterator
from itertools import accumulate, compress, count
from typing import Literal

lazy from planc_vocabulary.common_prefix import common_prefix_length

type Range = tuple[int, int]

SHORT, LONG = 4, 8
"""The lengths from which a value is found between other words, and also inside a word."""
CUT = re.compile(rb"(?:[%\\&][#\w]{0,5})?(?:\xe2\x80\xa6|\.\.\.)")
"""An ellipsis, which may follow the first half of an escape."""
_ELLIPSIS = re.compile(rb"\xe2\x80\xa6|\.\.\.")
_LETTER = rb"""[^\0- "%&'()*,;<=>\[\\\]{}\x7f-\xff]"""
WORD = re.compile(rb"(%s{%d,}=*)" % (_LETTER, SHORT))
_LONG_WORD = re.compile(rb"%s{%d,}=*" % (_LETTER, LONG - 2))


def _keeping(alphabet: str, zero: str) -> bytes:
    return bytes(byte if chr(byte) in alphabet else ord(zero) for byte in range(256))


_BASE64 = _keeping(f"{string.ascii_letters}{string.digits}+/", "A")
_HEXADECIMAL = _keeping(string.hexdigits, "0")


def is_part_of_word(text: bytes, start: int, end: int) -> bool:
    """Return whether a short match is only a part of a longer number or word, as in `rooted`."""
    found, neighbours = text[start:end], (text[max(start - 1, 0) : start], text[end : end + 1])
    if found.isdigit():
        return any(map(bytes.isdigit, neighbours))
    return found.isalpha() and any(map(bytes.isalpha, neighbours))


def common_length(ordered: list[bytes], text: bytes) -> int:
    """Return the length of the longest start that a text shares with any of the sorted values."""
    at = bisect_left(ordered, text)
    nearest = ordered[max(at - 1, 0) : at + 1]
    return max(common_prefix_length(each, text) for each in nearest)


class _Heads:
    """The first bytes of some values as numbers, which C code can look up at each offset."""

    def __init__(self, size: int, format: Literal["I", "Q"]) -> None:
        self._size, self._format = size, format
        self._numbers: set[int] = set()
        self.lengths: list[int] = []
        """Those of the values, with the longest first."""

    def add(self, values: Collection[bytes]) -> None:
        self._numbers.update(int.from_bytes(each[: self._size], sys.byteorder) for each in values)
        self.lengths = sorted({*self.lengths, *map(len, values)}, reverse=True)

    def offsets_in(self, text: bytes) -> Iterator[int]:
        size = self._size
        for shift in range(min(size, len(text) - size + 1) if self._numbers else 0):
            end = len(text) - (len(text) - shift) % size
            numbers = memoryview(text)[shift:end].cast(self._format)
            yield from compress(count(shift, size), map(self._numbers.__contains__, numbers))


class WordSearch:
    def __init__(self) -> None:
        self._values: set[bytes] = set()
        self._sorted: list[bytes] = []
        self._is_sorted = True
        self._short, self._long = _Heads(SHORT, "I"), _Heads(LONG, "Q")

    def add(self, values: Collection[bytes]) -> None:
        """Each value must match `WORD`."""
        self._values.update(values)
        self._sorted += values
        self._is_sorted = False
        self._short.add([each for each in values if len(each) < LONG])
        self._long.add([each for each in values if len(each) >= LONG])

    def matches(self, text: bytes) -> Iterator[Range]:
        if not self._values:
            return
        parts = WORD.split(text)
        words, ends = parts[1::2], list(accumulate(map(len, parts)))
        starts = ends[:-1:2]
        whole = zip(starts, ends[1::2], strict=True)
        yield from compress(whole, map(self._values.__contains__, words))
        if inner := self._inside(list(set(words) - self._values)):
            for start, word in compress(
                zip(starts, words, strict=True), map(inner.__contains__, words)
            ):
                yield from ((start + low, start + high) for low, high in inner[word])
        if b"..." in text or "…".encode() in text:
            yield from self._cut_short(text)

    def _inside(self, words: list[bytes]) -> dict[bytes, list[Range]]:
        """Return the words that contain values, with the ranges of those."""
        text, found = b" ".join(words), defaultdict(list)
        starts = [0, *accumulate(len(each) + 1 for each in words)]
        for start, end in (*self._in_plain(text), *self._in_encoded(text)):
            word = bisect_right(starts, start) - 1
            first, length = starts[word], len(words[word])
            found[words[word]].append((start - first, min(end - first, length)))
        return found

    def _in_plain(self, text: bytes) -> Iterator[Range]:
        yield from self._with_heads(self._long, text)
        short = self._with_heads(self._short, text)
        yield from (each for each in short if not is_part_of_word(text, *each))

    def _in_encoded(self, text: bytes) -> Iterator[Range]:
        """Decode the whole text from each possible start. Most of it becomes no word."""
        for decode, table, characters, size in (
            (binascii.a2b_base64, _BASE64, 4, 3),
            (binascii.a2b_hex, _HEXADECIMAL, 2, 1),
        ):
            digits = (text + b" " * characters).translate(table)
            for shift in range(characters):
                end = len(digits) - (len(digits) - shift) % characters
                for word in _LONG_WORD.finditer(decode(digits[shift:end])):
                    for low, high in self._with_heads(self._long, word[0]):
                        first = (word.start() + low) * characters // size
                        last = -(-(word.start() + high) * characters // size)
                        yield shift + first, shift + last

    def _with_heads(self, heads: _Heads, text: bytes) -> Iterator[Range]:
        for start in heads.offsets_in(text):
            for end in (start + each for each in heads.lengths):
                if end <= len(text) and text[start:end] in self._values:
                    yield start, end
                    break

    def _cut_short(self, text: bytes) -> Iterator[Range]:
        """Yield the starts of values that an ellipsis follows."""
        if not self._is_sorted:
            self._sorted.sort()
            self._is_sorted = True
        for cut in _ELLIPSIS.finditer(text) if self._long.lengths else ():
            low = max(cut.start() - self._long.lengths[0] - LONG, 0)
            for start in (low + each for each in self._long.offsets_in(text[low : cut.start()])):
                end = start + common_length(self._sorted, text[start : cut.start()])
                if CUT.match(text, end):
                    yield start, end
