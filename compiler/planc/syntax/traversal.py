"""Traversal and non-destructive editing of syntax trees."""

from collections.abc import Callable, Iterator
from typing import Any

from planc.syntax.nodes import Attribute, Name, Node


def fields(node: Node) -> dict[str, Any]:
    """Return the fields of a node by name, without its span."""
    return {name: getattr(node, name) for name in node.__match_args__ if name != "span"}


def walk(root: object) -> Iterator[Node]:
    """Yield all nodes in a node or a tuple of nodes, each before its descendants."""
    pending = [root]
    while pending:
        current = pending.pop()
        if isinstance(current, Node):
            yield current
            pending.extend(fields(current).values())
        elif type(current) is tuple:
            pending.extend(current)


def written_name(name: Node) -> str:
    """Return a name as written, such as `lib.kv`, or "" for another expression."""
    if isinstance(name, Attribute):
        return f"{written_name(name.value)}.{name.name}"
    return name.id if isinstance(name, Name) else ""


def with_fields[N: Node](node: N, **changes: Any) -> N:
    """Return a copy of a node with some fields replaced. The copy keeps the span by default."""
    return type(node)(**{"span": node.span, **fields(node), **changes})


def substitute[N: Node](node: N, replacement: Callable[[Node], Node | None]) -> N:
    """Return a copy of a node in which some of its descendants are replaced.

    `replacement` returns the new node, or None to keep a node and visit its children.
    """

    def visit(value: object) -> object:
        if isinstance(value, Node):
            return replacement(value) or substitute(value, replacement)
        return tuple(map(visit, value)) if type(value) is tuple else value

    return with_fields(node, **{name: visit(value) for name, value in fields(node).items()})
