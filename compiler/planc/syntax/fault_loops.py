"""Unrolling of a `for` over declared faults, such as `for f in [stall, outage] { f(db) }`.

Faults are no values at run time, so each pass becomes a block that names its fault.
"""

from collections.abc import Iterator

from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk, with_fields


def is_fault_loop(node: n.Node) -> bool:
    """Return whether a loop over a literal list injects its variable as a fault."""
    if not isinstance(node, n.For) or node.largest or node.generated:
        return False
    items = node.values.items if isinstance(node.values, n.ListLiteral) else ()
    return (
        bool(items)
        and all(isinstance(each, n.Name | n.Attribute) for each in items)
        and any(_injects(each, node.name) for each in walk(node.body))
    )


def passes(loop: n.For) -> Iterator[n.For]:
    """Yield a loop for each fault. Its only value is the fault's name, as a string."""
    assert isinstance(loop.values, n.ListLiteral)
    for item in loop.values.items:
        assert isinstance(item, n.Name | n.Attribute)
        word = n.Text(item.span, (item.id if isinstance(item, n.Name) else item.name,))
        values = with_fields(loop.values, items=(word,))
        yield _with_fault(with_fields(loop, values=values), item)


def _with_fault(loop: n.For, fault: n.Node) -> n.For:
    return substitute(
        loop, lambda e: with_fields(e, name=fault) if _injects(e, loop.name) else None
    )


def _injects(node: n.Node, variable: n.Name) -> bool:
    return isinstance(node, n.FaultCall) and node.name == variable
