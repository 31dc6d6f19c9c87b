"""Depth limit for syntax trees, which keeps recursive passes from overflowing the stack.

The lexer limits the nesting of blocks and brackets. This module limits nesting without delimiters,
such as `a + b + c`, `not not x`, `x.y.z` and `at 1s at 2s`. It must not recurse itself.
"""

from typing import Any

from planc.source.span import Span
from planc.syntax.nodes import Broken, Chain, Comprehension, Node
from planc.syntax.tree_builder.base import BuilderBase

_MAX_DEPTH = 100


def check_depth(items: list[Node], builder: BuilderBase) -> list[Node]:
    """Report each declaration that is too deep, and return the list with those as `Broken`."""
    checked: list[Node] = []
    for item in items:
        too_deep_node = _too_deep(item)
        if too_deep_node is None:
            checked.append(item)
            continue
        builder.report(
            "PLC0153",
            too_deep_node.span,
            "this expression is nested too deeply",
            label=f"more than {_MAX_DEPTH} levels",
            help="extract a part of it with `let`",
        )
        checked.append(Broken(item.span))
    return checked


def _too_deep(root: Node) -> Node | None:
    """Return a node under `root` that exceeds the depth limit, if there is one."""
    stack: list[tuple[Any, int]] = [(root, 0)]
    while stack:
        value, depth = stack.pop()
        if isinstance(value, Node):
            depth += _hidden_levels(value)
            if depth > _MAX_DEPTH:
                return value
            stack.extend((getattr(value, name), depth + 1) for name in value.__slots__)
        elif isinstance(value, tuple) and not isinstance(value, Span):
            stack.extend((child, depth) for child in value)
    return None


def _hidden_levels(node: Node) -> int:
    """Later passes nest the comparisons of `a < b < c`, and the loops of a comprehension."""
    if isinstance(node, Chain):
        return len(node.ops) - 1
    return len(node.loops) - 1 if isinstance(node, Comprehension) else 0
