"""The shapes of recorded values, and templates for unique values that look like what was typed."""

import re
import time
from datetime import date
from functools import lru_cache

from planc.init.recording.survey.request_templates import DIGITS, KEY, NUMBER, UUID

_EMAIL = re.compile(r"([^@\s]+)(@[^@\s]+)")
_URL = re.compile(r"(https?://[^/?#\s]+)([^?#\s]*)\S*")
_FILE = re.compile(r"([\w-]+)(\.[a-z]{2,4})")
_QUANTITY = re.compile(r"[\d\s.,:/TZ+-]*|#[0-9a-fA-F]{3,8}|(?i:on|off|true|false|yes|no|null)")
"""Numbers, dates, colours and switches."""
_MEDIA_TYPE = re.compile(r"(application|audio|font|image|text|video)/[\w.+-]+(; ?charset=[\w-]+)?")
_MAX_LENGTH = 32
_SWITCH = re.compile(r"(?i)\W*\w?\W*\w?\W*|off|true|false|yes|null")
_WORD = re.compile(
    r"[A-Z]{0,5}[a-z]{1,20}([A-Z]{1,4}[a-z]{2,16}|By|Id|In|Of|To|Up)*\d{0,2}|[A-Z]{0,12}\d{0,3}"
    r"|v\d[a-z]+\d?"
)
_RANDOM = re.compile(r"(?i:[b-df-hj-np-tv-xz]{7})|[a-z]-[A-Z][a-z]|(\d\D*){7}")
_OWN_ORIGIN = re.compile(r"^https?://(localhost|127\.0\.0\.1)(:\d+)?")
_DAY = re.compile(r"\d{4}-\d\d-\d\d([T ][\d:.+Z-]+)?")
_YEAR_SECONDS = 365 * 24 * 3600


def is_trivial(text: str) -> bool:
    """Return whether a value tells nothing about anyone: a switch, two characters, or the time."""
    if re.fullmatch(r"\d{10}(\d{3}|\.\d+)?", text):
        return abs(int(text[:10]) - time.time()) < _YEAR_SECONDS
    if _MEDIA_TYPE.fullmatch(text):
        return True
    is_today = _DAY.fullmatch(text) and text.startswith(str(date.today()))
    return bool(is_today or (len(text) < _MAX_LENGTH and _SWITCH.fullmatch(text)))


@lru_cache(4096)
def is_plain(text: str) -> bool:
    """Return whether a value reads like a name in a program, such as `in_stock`, or is a date."""
    text = _OWN_ORIGIN.sub("", text)
    words = re.split(r"[-_./:,+#$@()\[\] ]", re.sub(r"[^\x00-\x7f]", "e", text.strip('"')))
    is_name = all(map(_WORD.fullmatch, words)) and not _RANDOM.search(text)
    return bool(_DAY.fullmatch(text)) or (is_name and not _EMAIL.fullmatch(text))


def is_opaque(text: str) -> bool:
    """Return whether a typed text looks like a key, and not like words, an address or an id."""
    is_known = any(each.fullmatch(text) for each in (_EMAIL, _URL, UUID))
    return not (is_known or " " in text or is_plain(text))


def shape_of(text: str) -> str | None:
    """Return the template for a text, or None if no variant of it would be valid."""
    if uuid := UUID.fullmatch(text):
        return uuid[1] + DIGITS
    # These characters are the marks of templates.
    text = re.sub(f"[{NUMBER}-{KEY}]", "x", text)
    if _QUANTITY.fullmatch(text) or _MEDIA_TYPE.fullmatch(text):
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
