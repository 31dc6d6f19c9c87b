"""Paths and URLs with their values put in: what a value brings along stays one part of the address.

A key such as `a#1` or `50%` would otherwise end the path, or begin an escape, and two keys would be
one. Characters that mean nothing where the value stands, and escapes that are complete, are kept:
a value may be a path of several parts, or one that somebody has encoded already.
"""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import quote

from planc_runtime.plan.expr import value_of
from planc_runtime.plan.forms import Text
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.show import as_text

_LONE_PERCENT = re.compile(r"%(?![0-9A-Fa-f]{2})")
_IN_PATH = "/:@!$&'()*+,;=%"
_IN_QUERY = "/:@!$'()*,;?%"
_ANYWHERE = _IN_PATH + "?#[]"


class Address(Text):
    """A text that is a path or a URL: its values are percent-encoded."""

    __slots__ = ()

    def value(self, scope: Scope) -> str:
        made = ""
        for piece in self.pieces:
            if isinstance(piece, str):
                made += encoded(piece, _ANYWHERE)
            else:
                text = as_text(value_of(piece, scope))
                made += encoded(text, _safe_after(made, text))
        return made


def address(thing: Any) -> Any:
    """Return a path or a URL of the plan so that its values keep to their places."""
    return Address(thing.pieces) if isinstance(thing, Text) else thing


def encoded(text: str, safe: str) -> str:
    return quote(_LONE_PERCENT.sub("%25", text), safe=safe, errors="surrogateescape")


def _safe_after(before: str, text: str) -> str:
    """Return what a value may hold as it is, by what stands before it."""
    authority = before.partition("://")[2] if "://" in before else before
    if "/" not in authority and "?" not in authority:
        return _ANYWHERE
    if "?" in before:
        return _ANYWHERE if before[-1] in "?&" and "=" in text else _IN_QUERY
    # `/items{query}`, `/shop{path}`: the value is the address's next part, and says so itself.
    return _ANYWHERE if text[:1] in ("/", "?") and not before.endswith("/") else _IN_PATH
