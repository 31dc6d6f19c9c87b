"""Decoder for the escapes of URLs, string literals and HTML, which remembers their positions.

Programs differ in which characters they escape, and they escape each other's output again. The
spellings of a value are therefore too many to list, and a search has to decode the text.
"""

import html
import json
import re
from bisect import bisect_right
from collections.abc import Iterator
from functools import cached_property, lru_cache
from itertools import accumulate

_MAX_DEPTH = 5
_ESCAPE = re.compile(
    rb"""( %[0-9a-fA-F]{2}
         | \\(?: u[dD][89abAB][0-9a-fA-F]{2}\\u[dD][c-fC-F][0-9a-fA-F]{2}
               | u[0-9a-fA-F]{4} | x[0-9a-fA-F]{2} | [\\/"'bfnrt] )
         | &(?: \#[0-9]{1,7} | \#[xX][0-9a-fA-F]{1,6} | [A-Za-z]{2,8} ); )""",
    re.VERBOSE,
)


class Decoding:
    """A text with one level of escapes less than `source`, or else the original text."""

    def __init__(self, parts: list[bytes], source: Decoding | None = None) -> None:
        """`parts` alternate between plain text and one escape."""
        self._source = source
        self._escaped, self._decoded = parts, parts.copy()
        self._decoded[1::2] = map(_decode, parts[1::2])
        self.exact = b"".join(self._decoded)
        # Only some readers of a URL take a plus sign for a space, so the two count as equal.
        self.text = self.exact.replace(b"+", b" ")

    def original_offset(self, offset: int) -> int:
        if self._source is None:
            return offset
        escaped, decoded = self._starts
        part = bisect_right(decoded, offset) - 1
        return self._source.original_offset(escaped[part] + offset - decoded[part])

    @cached_property
    def _starts(self) -> list[list[int]]:
        return [[0, *accumulate(map(len, each))] for each in (self._escaped, self._decoded)]


def decodings(text: bytes) -> Iterator[Decoding]:
    """Yield a text, and then the result of removing each further level of escapes."""
    yield (level := Decoding([text]))
    for _ in range(_MAX_DEPTH):
        # These three searches are much faster than the pattern.
        if not (b"%" in level.text or b"\\" in level.text or b"&" in level.text):
            return
        following = Decoding(_ESCAPE.split(level.exact), level)
        if following.text == level.text:
            return
        yield (level := following)


@lru_cache(maxsize=1024)
def _decode(escape: bytes) -> bytes:
    if escape.startswith((b"%", b"\\x")):
        return bytes([int(escape[-2:], 16)])
    if escape.startswith(b"&"):
        return html.unescape(escape.decode()).encode()
    character = "'" if escape == b"\\'" else str(json.loads(b'"%s"' % escape))
    return character.encode("utf-8", "surrogatepass")
