"""Lenient checks of string formats, including formats that JSON Schema does not define.

Validators differ on edge cases, such as a time without a zone. These checks reject only what all
validators reject, so that `values unlike` never blames a service for accepting a disputed string.
"""

import base64
import ipaddress
import re
import uuid
import warnings
from collections.abc import Callable, Mapping
from datetime import date
from functools import partial

_TIME = r"([01]\d|2[0-3]):[0-5]\d(:([0-5]\d|60)([.,]\d+)?)?([Zz]|[+-]([01]\d|2[0-3]):?([0-5]\d)?)?"
_LABEL = r"(?!-)[^\s.\x00-,/:-@\[-^`{-\x7f]{1,63}(?<!-)"
_REFERENCE = r'[^\x00-\x20<>"\\^`{|}\x7f]*'

NOT_STANDARD = frozenset(
    {"ipvanyaddress", "ipv4network", "ipv6network", "ipvanynetwork", "url", "byte", "base64"}
    | {f"uuid{version}" for version in (1, 3, 4, 5, 6, 7, 8)}
)
"""The formats of OpenAPI and pydantic, which the validation library does not know."""


def has_format(text: str, name: str) -> bool:
    try:
        return _READERS[name](text) is not None
    except ValueError, re.error, OverflowError:
        return False


def _matching(pattern: str) -> Callable[[str], object]:
    return partial(re.fullmatch, pattern, flags=re.DOTALL)


def _date(text: str) -> object:
    return re.fullmatch(r"\d{4}-\d\d-\d\d", text) and date.fromisoformat(text)


def _moment(text: str) -> object:
    return _date(text[:10]) and re.fullmatch(f"[Tt ]{_TIME}", text[10:])


def _uuid(version: int, text: str) -> object:
    return text if uuid.UUID(text).version == version else None


def _regex(text: str) -> object:
    with warnings.catch_warnings(action="ignore"):
        return re.compile(text)


_READERS: Mapping[str, Callable[[str], object]] = {
    "date": _date,
    "time": _matching(_TIME),
    "date-time": _moment,
    "duration": _matching(r"[+-]?P(?=.*\d)([\d.,]+[YMWD])*(T([\d.,]+[HMS])+)?"),
    **dict.fromkeys(("email", "idn-email"), _matching(r".*@.*")),
    **dict.fromkeys(("hostname", "idn-hostname"), _matching(rf"{_LABEL}(\.{_LABEL})*\.?")),
    "ipv4": ipaddress.IPv4Address,
    "ipv6": ipaddress.IPv6Address,
    "ipvanyaddress": ipaddress.ip_address,
    "ipv4network": ipaddress.IPv4Network,
    "ipv6network": ipaddress.IPv6Network,
    "ipvanynetwork": ipaddress.ip_network,
    **dict.fromkeys(("uri", "iri", "url"), _matching(r"[A-Za-z][A-Za-z0-9+.-]*:.*")),
    **dict.fromkeys(("uri-reference", "iri-reference"), _matching(_REFERENCE)),
    "uuid": uuid.UUID,
    **{f"uuid{version}": partial(_uuid, version) for version in (1, 3, 4, 5, 6, 7, 8)},
    **dict.fromkeys(("byte", "base64"), partial(base64.b64decode, validate=True)),
    "regex": _regex,
    "json-pointer": _matching(r"(/([^/~]|~[01])*)*"),
    "relative-json-pointer": _matching(r"\d+.*"),
    "uri-template": _matching(r"([^{} ]|\{[^{}]*\})*"),
}
"""The parser for each format. It returns None or raises if the string is invalid."""
