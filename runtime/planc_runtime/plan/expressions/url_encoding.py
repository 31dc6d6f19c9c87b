"""Percent-encoding of the values that are interpolated into paths and URLs.

Without it, a key such as `a#1` or `50%` would end the path or begin an escape, and two keys could
collide. Complete escapes and characters that have no special meaning at the value's position are
preserved, because a value may be a multi-segment path or may be encoded already.
"""

from itertools import zip_longest
from typing import Any
from urllib.parse import quote

from planc_runtime.interfaces.percent_encoding import ANYWHERE, IN_PATH, IN_QUERY, percent_encode
from planc_runtime.plan.expressions.compound_expr import Call, Text
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.expressions.written_cells import inserted_text
from planc_runtime.plan.values.scope import Scope
from planc_runtime.plan.values.value_formatting import as_text


class UrlTemplate(Text):
    """A string template for a path or URL, whose interpolated values are percent-encoded."""

    __slots__ = ()

    def value(self, scope: Scope) -> str:
        output = ""
        for piece, following in zip_longest(self.pieces, self.pieces[1:]):
            if isinstance(piece, str):
                # A computed URL may already have the query that `query` continues.
                piece = "&" if piece == "?" and "?" in output else piece
                output += percent_encode(piece, ANYWHERE)
            else:
                text = inserted_text(piece, scope)
                is_name = "?" in output and isinstance(following, str) and following[:1] == "="
                output += percent_encode(text, IN_QUERY if is_name else _safe_after(output, text))
        return output


def as_url_template(thing: Any) -> Any:
    """Convert a string template into one that percent-encodes its values."""
    return UrlTemplate(thing.pieces) if isinstance(thing, Text) else thing


def url_encode(x: Any) -> Expr:
    """Percent-encode a value as one part of a URL, so that `a/b` becomes `a%2Fb`."""
    return Call("url_encode", _as_one_part, (x,))


def _as_one_part(value: Any) -> str:
    return quote(as_text(value), safe="", errors="surrogateescape")


def _safe_after(before: str, text: str) -> str:
    """Return the characters that need no encoding in a value, given the URL before it."""
    authority = before.partition("://")[2] if "://" in before else before
    if "/" not in authority and "?" not in authority:
        return ANYWHERE
    if "?" in before:
        return ANYWHERE if before[-1] in "?&" and "=" in text else IN_QUERY
    # In `/items{query}` or `/shop{path}`, the value starts the next URL component.
    return ANYWHERE if text[:1] in ("/", "?") and not before.endswith("/") else IN_PATH
