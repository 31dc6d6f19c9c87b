"""Templates for unique values that look like what was typed."""

from __future__ import annotations

import re

from planc.scaffold.request_templates import DIGITS, NUMBER, UUID

_EMAIL = re.compile(r"([^@\s]+)(@[^@\s]+)")
_URL = re.compile(r"(https?://[^/?#\s]+)([^?#\s]*)\S*")
_FILE = re.compile(r"([\w-]+)(\.[a-z]{2,4})")
_QUANTITY = re.compile(r"[\d\s.,:/TZ+-]*|#[0-9a-fA-F]{3,8}|(?i:on|off|true|false|yes|no|null)")
"""Numbers, dates, colours and switches."""
_MAX_LENGTH = 32


def shape_of(text: str) -> str | None:
    """Return the template for a text, or None if no variant of it would be valid."""
    if uuid := UUID.fullmatch(text):
        return uuid[1] + DIGITS
    if _QUANTITY.fullmatch(text):
        return None
    if url := _URL.fullmatch(text):
        return url[1] + _numbered(url[2] or "/")
    if parts := _EMAIL.fullmatch(text) or _FILE.fullmatch(text):
        return _numbered(parts[1]) + parts[2]
    if text.startswith("<") and (tag := re.match(r"(?s)((?:<[^>]*>\s*)+)([^<\s][^<]*)(.*)", text)):
        return tag[1] + _numbered(tag[2]) + tag[3]
    return _numbered(text.strip().splitlines()[0][:_MAX_LENGTH])


def _numbered(text: str) -> str:
    # A digit before the number would make a search for the number ambiguous.
    return re.sub(r"[\d\s.]+$", "", text) + NUMBER
