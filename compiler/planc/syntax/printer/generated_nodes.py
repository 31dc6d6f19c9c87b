"""Constructors of the syntax nodes that commands generate.

A value for which the language has no literal becomes a call that returns it exactly:

    2**64       int("18446744073709551616")
    1e-300      float("1e-300")
    "\\ud800"    "{json("\\"\\\\ud800\\"")}"
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from itertools import groupby

from planc.source.span import Span
from planc.syntax import nodes as n

GENERATED = Span("", 0, 0, 0, 0, 0, 0)
"""The span of a node that has no source text."""
PLAIN_KEY = re.compile(r"[A-Za-z][A-Za-z0-9_]*")
"""A key that needs no quotes. A keyword is a name wherever a key can be."""
_LARGEST, _SMALLEST = 2**63, 1e-20
"""The range of a literal. The compiler refuses larger numbers, and more than 40 digits.

The upper end is left out, because the digits that a float prints for it are a larger number.
"""
MAX_DEPTH = 28
"""The parser accepts 32 open brackets, including those of the enclosing block and of calls."""
_SURROGATE = re.compile("([\ud800-\udbff]+|[\udc00-\udfff]+)")
"""JSON would join a high surrogate and a low one after it into another character."""


class Unprintable(ValueError):
    """No expression has this value. The message says why, without showing the value."""


def name(identifier: str) -> n.Name:
    return n.Name(GENERATED, identifier)


def verbatim(source: str) -> n.Expr:
    """Return an interpolation that is plan text already, such as a user's `node.ip`."""
    return name(source)


def binary(left: object, op: str, right: object) -> n.Binary:
    """Return an operation on nodes or values, as in `binary(name("code"), "!=", 404)`."""
    return n.Binary(GENERATED, op, value_node(left), value_node(right))


def conditional(condition: n.Expr, then: object, otherwise: object) -> n.Conditional:
    return n.Conditional(GENERATED, condition, value_node(then), value_node(otherwise))


def call(function: str, *arguments: object) -> n.Call:
    """Return a call. Its arguments are nodes or values, as in `call("cookie", "session")`."""
    return n.Call(GENERATED, name(function), tuple(map(value_node, arguments)))


def member(owner: n.Expr, place: Iterable[str | int]) -> n.Expr:
    """Return a part of a value: `json.rows[0]["a b"]` for the place `("rows", 0, "a b")`."""
    for key in place:
        if isinstance(key, str) and PLAIN_KEY.fullmatch(key):
            owner = n.Attribute(GENERATED, owner, key)
        else:
            owner = n.Index(GENERATED, owner, value_node(key))
    return owner


def text(*pieces: str | n.Expr) -> n.Text:
    """Return a string in which each node is interpolated: `"a{n}"` for `text("a", name("n"))`."""
    return n.Text(GENERATED, tuple(_parts(pieces)))


def _parts(pieces: Iterable[str | n.Expr]) -> Iterator[str | n.Expr]:
    for is_literal, some in groupby(pieces, lambda each: isinstance(each, str)):
        if not is_literal:
            yield from some
            continue
        for each in filter(None, _SURROGATE.split("".join(map(str, some)))):
            yield call("json", json.dumps(each)) if _SURROGATE.match(each) else each


def value_node(value: object, depth: int = 0) -> n.Expr:
    """Return the expression for a JSON value, whose keys and items may be nodes already.

    `{"id": name("n"), "tags": []}` is `{ id: n, tags: [] }`. Raises Unprintable.
    """
    match value:
        case _ if isinstance(value, n.Expr):
            return value
        case None:
            return n.NoneLiteral(GENERATED)
        case bool():
            return n.Bool(GENERATED, value)
        case int() | float():
            return _number(value)
        case str():
            return text(value)
        case Mapping() | list() if depth == MAX_DEPTH:
            return call("json", json.dumps(_constant(value)))
        case Mapping():
            fields = ((_key(key), value_node(each, depth + 1)) for key, each in value.items())
            return n.Record(GENERATED, tuple(fields))
        case list():
            return n.ListLiteral(GENERATED, tuple(value_node(each, depth + 1) for each in value))
    raise Unprintable(f"a plan has no value of the type `{type(value).__name__}`")


def _number(value: int | float) -> n.Expr:
    if value and not _SMALLEST <= abs(value) < _LARGEST:
        return call("int" if isinstance(value, int) else "float", repr(value))
    size = n.Number(GENERATED, abs(value))
    # No comparison shows the sign of -0.0.
    return n.Unary(GENERATED, "-", size) if repr(value).startswith("-") else size


def _key(key: str | n.Text) -> str | n.Text:
    found = key if isinstance(key, n.Text) else text(str(key))
    is_constant = all(isinstance(each, str) for each in found.parts)
    return "".join(map(str, found.parts)) if is_constant else found


def _constant(value: object) -> object:
    """Return a value that is too deep for brackets without its nodes, which JSON cannot hold."""
    match value:
        case Mapping():
            return {_constant(key): _constant(each) for key, each in value.items()}
        case list():
            return [_constant(each) for each in value]
        case n.Text() if isinstance(found := _key(value), str):
            return found
        case None | str() | int() | float():
            return value
    raise Unprintable(f"a value that varies is nested more than {MAX_DEPTH} levels deep")
