"""Builder methods for the grammar rules whose children need no conversion and no check.

For example, `over = node(n.Over)` builds `n.Over(span, duration, body)` from the two children.
"""

from collections.abc import Callable
from typing import Any

from planc.source.span import Span
from planc.syntax.nodes import Node
from planc.syntax.tree_builder.base import Children


def node(kind: Callable[..., Node], *leading: object) -> Callable[..., Node]:
    """Build a node whose fields are the `leading` values, and then the children in order."""
    return lambda builder, span, children: kind(span, *leading, *children)


def node_with_items(kind: Callable[..., Node], after: int = 0) -> Callable[..., Node]:
    """Build a node with a field for each of the first `after` children, and a tuple of the rest."""
    return lambda builder, span, children: kind(span, *children[:after], tuple(children[after:]))


def constant(value: object) -> Callable[..., object]:
    """Build the value that a phrase of keywords stands for."""
    return lambda builder, span, children: value


def sequence(builder: object, span: Span, children: Children) -> tuple[Any, ...]:
    return tuple(children)
