"""Formatter of one-line summaries of network payloads, such as an HTTP request line or status."""

import re
from functools import lru_cache

from planc_vocabulary.phrases import shorten

_LONGEST = 80
_TLS = re.compile(rb"[\x14-\x17]\x03[\x00-\x04]")
_REQUEST = re.compile(rb"([A-Z]+ \S+) HTTP/1\.[01]\r\n")
_STATUS = re.compile(rb"HTTP/1\.[01] (\d{3}[^\r]*)\r\n")
_TEXT = re.compile(r"[^\x00-\x1f\x7f-\x9f\ufffd]{4,}")
"""A run of four or more printable characters counts as text within binary data."""


@lru_cache(maxsize=256)
def summarize_message(beginning: bytes) -> str:
    """Summarize a message from its first bytes. Return an empty string if it contains no text."""
    if _TLS.match(beginning):
        return "TLS"
    if found := _REQUEST.match(beginning) or _STATUS.match(beginning):
        _, _, body = beginning.partition(b"\r\n\r\n")
        return shorten(f"{found[1].decode('latin-1')} {_text(body)}".rstrip(), _LONGEST)
    return shorten(_text(beginning), _LONGEST)


def _text(data: bytes) -> str:
    """Return the first printable run, which can follow a length prefix or another number."""
    found = _TEXT.search(data.decode("utf-8", "replace"))
    return found[0].strip() if found else ""
