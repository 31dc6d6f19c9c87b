"""Builtin functions that carry a value from one HTTP response to a later request."""

from __future__ import annotations

import re
from typing import Any
from urllib.parse import unquote

from planc_runtime.plan.compound_expr import Call
from planc_runtime.plan.expr import Expr, subexpressions
from planc_runtime.plan.scope import Missing, Scope
from planc_runtime.plan.value_formatting import as_text

COOKIE_JAR = "cookie jar"
"""The name under which a request's scope holds the cookies. No plan can write this name."""


def captures(x: Any, pattern: Any) -> Expr:
    """Return the first group, or else the whole text, of each match of a regular expression."""
    return Call("captures", _captures, (x, pattern))


def _captures(value: Any, pattern: str) -> list[str]:
    try:
        compiled = re.compile(pattern)
    except re.error as error:
        raise ValueError(f"the pattern is invalid: {error}") from None
    items = value if isinstance(value, list | tuple) else (value,)
    texts = (as_text(each) for each in items if each is not None)
    found = (match[min(compiled.groups, 1)] for text in texts for match in compiled.finditer(text))
    return [each for each in found if each is not None]


def form_field(page: Any, name: Any) -> Expr:
    """Return the value of the first field with a name in an HTML page."""
    return Call("form_field", _form_field, (page, name))


def _form_field(page: Any, name: Any) -> str:
    from planc_runtime.plan.html_forms import field_value

    value = field_value(page, as_text(name)) if isinstance(page, str) else None
    if value is None:
        raise Missing(f"the page has no field {as_text(name)!r}")
    return value


def cookie(name: Any) -> Expr:
    """Return the percent-decoded value of a cookie that the client holds."""
    return Call("cookie", _cookie, (name,), wants_scope=True)


def _cookie(scope: Scope, name: Any) -> str:
    jar = scope.names.get(COOKIE_JAR)
    if jar is None or (value := jar.value_of(as_text(name))) is None:
        raise Missing(f"the client has no cookie {as_text(name)!r}")
    is_quoted = len(value) > 1 and value[0] == value[-1] == '"'
    return unquote(value[1:-1] if is_quoted else value)


def reads_cookie(thing: Any) -> bool:
    parts = subexpressions(thing)
    return any(isinstance(each, Call) and each.function is _cookie for each in parts)
