"""Recognition of the tokens that a service issues, so that no stored file shows them.

A token is a text under a secret's name, at any depth of a response, or one of a well-known format.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from planc_host.secret_variables import CREDENTIAL_IN_TEXT, SECRET_FIELD, TOKEN_FORMATS, is_token
from planc_runtime.results.known_secrets import SECRETS

_EXAMINED = 1 << 16
"""The length of a text that is searched as it arrives. More would slow down a load."""
_HINTS = (
    b"token", b"secret", b"passw", b"jwt", b"credential", b"authorization", b'auth"', b"bearer",
    b"cookie", b"session", b'"sid"', b"apikey", b"api_key", b"api-key", b"access", b"private",
    b"srf", b"nonce", b"signature", b"eyj",
)  # fmt: skip
"""Looking for these is many times faster than the patterns, and most responses have none."""
_SHORTEST_TEXT, _LONG_LIST = 14, 100
_OTHER_NAME = re.compile(r"(?i)cookie|^sid$|log_?in$|sign_?in$")
_FORMAT = re.compile("|".join(TOKEN_FORMATS.values()))
_COOKIE_VALUE = re.compile(r'(?:^|, )[^=;,\s]+="?([^;,"\s]+)')


@lru_cache(maxsize=4096)
def is_secret_name(name: str) -> bool:
    return bool(SECRET_FIELD.search(name) or _OTHER_NAME.search(name))


def tokens_in(data: object, *, is_named: bool = False, is_stored: bool = False) -> Iterator[str]:
    """Yield the tokens in JSON-like data. If it `is_named` as a secret, so are all its parts.

    The texts of data that `is_stored` in a history are searched to their ends.
    """
    end = None if is_stored else _EXAMINED
    # A response may be nested more deeply than Python's stack allows.
    pending = [(data, is_named)]
    while pending:
        value, is_named = pending.pop()
        if isinstance(value, str):
            if is_named:
                # A token may follow its scheme, as in `Bearer TOKEN`.
                words = value.split(maxsplit=2)
                yield from filter(is_token, words[-1:] if len(words) < 3 else ())
            if len(value) >= _SHORTEST_TEXT and (hints := _hints_in(text := value[:end])):
                if parsed := _parsed(text):
                    pending.append((parsed, is_named))
                else:
                    yield from _in_text(text, hints)
        elif isinstance(value, bytes):
            pending.append((value[:end].decode("utf-8", "replace"), is_named))
        elif isinstance(value, list | tuple):
            if is_named or not _is_collection_of_load(value):
                pending += ((each, is_named) for each in value)
        elif isinstance(value, Mapping):
            pending += ((each, is_named or is_secret_name(str(n))) for n, each in value.items())


def note_tokens_in(fields: object) -> None:
    """Have the tokens of a response masked, even if the plan does not read them."""
    SECRETS.add(tokens_in(fields))


def tokens_in_headers(headers: Mapping[str, str]) -> Iterator[str]:
    """The names are in lower case. The value of any cookie may be a token."""
    for name, value in headers.items():
        if name == "set-cookie":
            yield from filter(is_token, _COOKIE_VALUE.findall(value))
        elif is_secret_name(name) or "=" in value:
            yield from tokens_in(value, is_named=is_secret_name(name))


def tokens_in_log(log: Path) -> Iterator[str]:
    """A log may name a token that no client of the plan has received."""
    with suppress(OSError), log.open(encoding="utf-8", errors="replace") as file:
        while text := file.read(_EXAMINED) + file.readline(_EXAMINED):
            yield from _in_text(text, _hints_in(text))


def _is_collection_of_load(items: Sequence[object]) -> bool:
    """Each read of a set has all its elements, so a walk of them would take quadratic time."""
    return len(items) > _LONG_LIST and len(str(items[0])) < _SHORTEST_TEXT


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
            yield from filter(is_token, re.split(r"[\\<{\[]", found["value"])[:1])
