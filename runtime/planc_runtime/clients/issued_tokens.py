"""Recognition of the tokens that a service issues, so that no stored file shows them.

A token is any value under a credential's name, at any depth of a response. Near such a name, or
without one, it must look like a token.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from enum import IntEnum, auto
from functools import lru_cache
from pathlib import Path

from planc_host.secret_variables import (
    CREDENTIAL_IN_TEXT,
    MIN_SECRET_LENGTH,
    SECRET_FIELD,
    TOKEN_FORMATS,
    is_credential_name,
    looks_like_token,
    token_of,
)
from planc_runtime.results.known_secrets import SECRETS

_EXAMINED = 1 << 16
"""The length of a text that is searched as it arrives. More would slow down a load."""
_HINTS = (
    b"token", b"secret", b"passw", b"jwt", b"credential", b"authorization", b'auth"', b"bearer",
    b"cookie", b"session", b'"sid"', b"apikey", b"api_key", b"api-key", b"access", b"private",
    b"srf", b"nonce", b"signature", b"eyj", b"passcode", b"passphrase", b'pass"', b'pwd"', b'pin"',
    b"pin=", b'otp"', b"otp=", b"admin_key", b"master_key", b"signing_key", b"encryption_key",
)  # fmt: skip
"""Looking for these is many times faster than the patterns, and most responses have none."""
_SHORTEST_TEXT, _SHORT_ELEMENT, _LONG_LIST = 8, 14, 100
_LOGIN = re.compile(r"(?i)log_?in$|sign_?in$")
_PART_OF_CREDENTIAL = re.compile(r"(?i)value|id|key|code|raw|access|refresh")
_PLURAL = re.compile(r"(?i)(tokens|secrets|passwords|credentials|cookies|api_?keys)$")
_END_OF_VALUE = re.compile(r"[\\<{\[]")
_FIELD = re.compile(r"""(?i).*(=["'\\]*|["']|["']\s*:\s*)$|authorization""", re.DOTALL)
"""The start of a field, unlike that of "invalid token: expired" or "the bearer of"."""
_SENTENCE = re.compile(r"[A-Za-z][a-z]{0,11}[.:!]?|[a-z]\w*\.[a-z_]+")
"""The word that goes on with such a sentence, or the operation that it names."""
_FORMAT = re.compile("|".join(TOKEN_FORMATS.values()))
_COOKIE = re.compile(r'(?:^|, )([^=;,\s]+)="?([^;,"\s]+)')


class Place(IntEnum):
    """What the names around a value say about it."""

    ERRORS = auto()
    """The names of its fields are those of a form, and their values are complaints."""
    ORDINARY = auto()
    AMBIGUOUS = auto()
    """It may be a token, as in `session_state`, or in `"token": {"type": ...}`."""
    CREDENTIALS = auto()
    """It is a collection of tokens, or the count of `"tokens": 1500`."""
    CREDENTIAL = auto()


@lru_cache(maxsize=4096)
def place_of(name: str, outer: Place = Place.ORDINARY) -> Place:
    if name in ("error", "errors"):
        return Place.ERRORS
    if is_credential_name(name):
        return Place.AMBIGUOUS if outer is Place.ERRORS else Place.CREDENTIAL
    if outer >= Place.CREDENTIALS and _PART_OF_CREDENTIAL.fullmatch(name):
        return Place.CREDENTIAL
    if _PLURAL.search(name):
        return Place.CREDENTIALS
    is_near = outer > Place.ORDINARY or SECRET_FIELD.search(name) or _LOGIN.search(name)
    return Place.AMBIGUOUS if is_near or "cookie" in name.lower() else Place.ORDINARY


def place_of_result(operation: str, value: object) -> Place:
    """A record or a page that a login returns has names of its own."""
    if isinstance(value, int) or (isinstance(value, str) and len(value.split()) in (1, 2)):
        is_token = _LOGIN.search(operation) and not _parsed(str(value))
        return Place.CREDENTIAL if is_token else place_of(operation)
    return Place.ORDINARY


def tokens_in(
    data: object, place: Place = Place.ORDINARY, *, is_stored: bool = False
) -> Iterator[str]:
    """Yield the tokens in JSON-like data.

    The texts of data that `is_stored` in a history are searched to their ends.
    """
    end = None if is_stored else _EXAMINED
    # A response may be nested more deeply than Python's stack allows.
    pending = [(data, place)]
    while pending:
        value, place = pending.pop()
        if isinstance(value, str):
            token = token_of(value) if place > Place.ORDINARY else ""
            if token and (place >= Place.CREDENTIALS or looks_like_token(token)):
                yield token
            if len(value) >= _SHORTEST_TEXT and (hints := _hints_in(text := value[:end])):
                if parsed := _parsed(text):
                    pending.append((parsed, place))
                else:
                    yield from _in_text(text, hints)
        elif isinstance(value, bytes):
            pending.append((value[:end].decode("utf-8", "replace"), place))
        elif isinstance(value, list | tuple):
            if place > Place.ORDINARY or not _is_collection_of_load(value):
                pending += ((each, _place_in_list(each, place)) for each in value)
        elif isinstance(value, Mapping):
            pending += ((each, place_of(str(name), place)) for name, each in value.items())
        elif place is Place.CREDENTIAL and type(value) is int and 1 < value < 1 << 4096:
            yield str(value)


def note_tokens_in(fields: object) -> None:
    """Have the tokens of a response masked, even if the plan does not read them."""
    SECRETS.add_issued(tokens_in(fields))


def tokens_in_headers(headers: Mapping[str, str]) -> Iterator[str]:
    """The names are in lower case. The value of any cookie may be a token."""
    for name, value in headers.items():
        if name == "set-cookie":
            for cookie, text in _COOKIE.findall(value):
                # A cookie such as `lang=en` would mask ordinary data.
                if len(text) >= MIN_SECRET_LENGTH or is_credential_name(cookie):
                    yield from tokens_in(text, Place.CREDENTIAL)
        elif (place := place_of(name)) > Place.ORDINARY or "=" in value:
            yield from tokens_in(value, place)


def tokens_in_log(log: Path) -> Iterator[str]:
    """A log may name a token that no client of the plan has received."""
    with suppress(OSError), log.open(encoding="utf-8", errors="replace") as file:
        while text := file.read(_EXAMINED) + file.readline(_EXAMINED):
            yield from _in_text(text, _hints_in(text))


def _place_in_list(item: object, place: Place) -> Place:
    """A rejected form has lists of sentences, as in `"password": ["is too short"]`."""
    return min(place, Place.AMBIGUOUS) if isinstance(item, str) and " " in item else place


def _is_collection_of_load(items: Sequence[object]) -> bool:
    """Each read of a set has all its elements, so a walk of them would take quadratic time."""
    return len(items) > _LONG_LIST and len(str(items[0])) < _SHORT_ELEMENT


def _hints_in(text: str) -> list[int]:
    lower = text.encode("ascii", "replace").lower()
    offsets: list[int] = []
    for hint in filter(lower.__contains__, _HINTS):
        offsets += (each.start() for each in re.finditer(hint, lower))
    return offsets


def _parsed(text: str) -> object:
    try:
        return json.loads(text) if text.lstrip().startswith(("{", "[")) else None
    except ValueError, RecursionError:
        return None


def _in_text(text: str, hints: Iterable[int]) -> Iterator[str]:
    for at in hints:
        if found := _FORMAT.match(text, at):
            yield found[0]
        elif found := CREDENTIAL_IN_TEXT.match(text, at):
            # The pattern takes an escape or the markup after a value for a part of it.
            token = token_of(_END_OF_VALUE.split(found["value"], 1)[0])
            if token and (_is_field(found["name"]) or _is_labelled(found, token)):
                yield token


def _is_labelled(found: re.Match[str], value: str) -> bool:
    """Return whether a value after `NAME: ` or `Bearer ` is more than the rest of a sentence."""
    if not found["name"][-1].isspace():
        return looks_like_token(value)
    before = found.string[max(found.start() - len("invalid_"), 0) : found.start()]
    is_compound = before.endswith(("_", "-")) and before != "invalid_"
    return is_compound or not _SENTENCE.fullmatch(value)


@lru_cache(maxsize=256)
def _is_field(name: str) -> bool:
    return bool(_FIELD.match(name))
