"""Percent-encoding of the values that are interpolated into paths and URLs.

Without it, a key such as `a#1` or `50%` would end the path or begin an escape, and two keys could
collide. Complete escapes and characters that have no special meaning at the value's position are
preserved, because a value may be a multi-segment path or may be encoded already.
"""

from __future__ import annotations

import re
from itertools import zip_longest
from typing import Any
from urllib.parse import quote

from planc_runtime.plan.compound_expr import Text
from planc_runtime.plan.expr import value_of
from planc_runtime.plan.scope import Scope
from planc_runtime.plan.value_formatting import as_text

_LONE_PERCENT = re.compile(r"%(?![0-9A-Fa-f]{2})")
_IN_PATH = "/:@!$&'()*+,;=%"
_IN_QUERY = "/:@!$'()*,;?%"
_ANYWHERE = _IN_PATH + "?#[]"


class UrlTemplate(Text):
    """A string template for a path or URL, whose interpolated values are percent-encoded."""

    __slots__ = ()

    def value(self, scope: Scope) -> str:
        output = ""
        for piece, following in zip_longest(self.pieces, self.pieces[1:]):
            if isinstance(piece, str):
                output += percent_encode(piece, _ANYWHERE)
            else:
                text = as_text(value_of(piece, scope))
                is_name = "?" in output and isinstance(following, str) and following[:1] == "="
                output += percent_encode(text, _IN_QUERY if is_name else _safe_after(output, text))
        return output


def as_url_template(thing: Any) -> Any:
    """Convert a string template into one that percent-encodes its values."""
    return UrlTemplate(thing.pieces) if isinstance(thing, Text) else thing


def percent_encode(text: str, safe: str) -> str:
    return quote(_LONE_PERCENT.sub("%25", text), safe=safe, errors="surrogateescape")


def _safe_after(before: str, text: str) -> str:
    """Return the characters that need no encoding in a value, given the URL before it."""
    authority = before.partition("://")[2] if "://" in before else before
    if "/" not in authority and "?" not in authority:
        return _ANYWHERE
    if "?" in before:
        return _ANYWHERE if before[-1] in "?&" and "=" in text else _IN_QUERY
    # In `/items{query}` or `/shop{path}`, the value starts the next URL component.
    return _ANYWHERE if text[:1] in ("/", "?") and not before.endswith("/") else _IN_PATH
