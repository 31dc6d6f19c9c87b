"""Percent-encoding keeps each interpolated value within its URL component."""

from urllib.parse import unquote

import pytest
from hypothesis import given
from hypothesis import strategies as st

from planc_runtime.plan.expressions.compound_expr import Text
from planc_runtime.plan.expressions.expr import Expr, value_of
from planc_runtime.plan.expressions.url_encoding import as_url_template
from planc_runtime.plan.values.scope import Scope


class Value(Expr):
    def __init__(self, text: str) -> None:
        self.text = text

    def value(self, scope: Scope) -> str:
        return self.text


def made(*pieces: str, value: str) -> str:
    text = Text(tuple(Value(value) if p == "{}" else p for p in pieces))
    return str(value_of(as_url_template(text), Scope()))


@pytest.mark.parametrize(
    ("pieces", "value", "wanted"),
    [
        (("/kv/", "{}"), "seat-1", "/kv/seat-1"),
        (("/kv/", "{}"), "a#1", "/kv/a%231"),
        (("/kv/", "{}"), "a?b", "/kv/a%3Fb"),
        (("/kv/", "{}"), "50%", "/kv/50%25"),
        (("/kv/", "{}"), "a b", "/kv/a%20b"),
        (("/kv/", "{}"), "a%20b", "/kv/a%20b"),
        (("/kv/", "{}", "/size"), "ü", "/kv/%C3%BC/size"),
        (("/static/", "{}"), "css/main.css", "/static/css/main.css"),
        (("/find?q=", "{}", "&n=1"), "a&b=c+d#e", "/find?q=a%26b%3Dc%2Bd%23e&n=1"),
        (("/find?", "{}"), "a=1&b=2", "/find?a=1&b=2"),
        (("/items", "{}"), "?page=2", "/items?page=2"),
        (("{}", "/kv/1"), "http://10.0.0.1:80", "http://10.0.0.1:80/kv/1"),
        (("http://n1:80/kv/", "{}"), "a/b?c", "http://n1:80/kv/a/b%3Fc"),
        (("http://", "{}", ":80/"), "[fd00::1]", "http://[fd00::1]:80/"),
        (("/a b/ü",), "", "/a%20b/%C3%BC"),
    ],
)
def test_a_value_stays_in_its_url_component(
    pieces: tuple[str, ...], value: str, wanted: str
) -> None:
    assert made(*pieces, value=value) == wanted


@given(st.text(st.characters(exclude_characters="%", exclude_categories=("Cs",)), min_size=1))
def test_a_server_reads_the_key_that_was_meant(key: str) -> None:
    path = made("/kv/", "{}", value=key)
    assert path.isascii()
    assert not {"?", "#", " "} & set(path)
    assert unquote(path.removeprefix("/kv/")) == key
