"""Helpers that construct and inspect syntax tree nodes for the plans that `planc hunt`
generates.
"""

import re
from collections.abc import Container, Iterator

from planc.analysis.names.symbol_tables import Symbol
from planc.syntax import nodes as n
from planc.syntax.printer.generated_nodes import GENERATED as GENERATED
from planc.syntax.printer.generated_nodes import call as call
from planc.syntax.printer.generated_nodes import name as name
from planc.syntax.traversal import substitute, walk, with_fields
from planc_vocabulary.faults import VERSION_CHANGES, kinds_of
from planc_vocabulary.units import UNITS

OTHERS = n.Others(GENERATED)
CALLS = (n.ClientCall, n.HttpCall, n.ExecCall, n.PythonCall)
CHECKS = (n.Expect, n.Eventually, n.Always, n.Never, n.Stays)
"""The statements that a finding can violate."""
WATCHES = (n.Always, n.Never, n.Abort)
"""The statements that stay active while later ones run."""
UPGRADE_KINDS = VERSION_CHANGES & kinds_of("node")


def dotted(written: str) -> n.Expr:
    """Return `db` or `lib.db` as the parser does in an expression."""
    owner, _, last = written.rpartition(".")
    return n.Attribute(GENERATED, dotted(owner), last) if owner else name(last)


def unused_name(wanted: str, taken: Container[str]) -> str:
    found, suffix = wanted, 1
    while found in taken:
        suffix += 1
        found = f"{wanted}_{suffix}"
    return found


def number(value: float) -> n.Number:
    return n.Number(GENERATED, value)


def quantity(value: float, unit: str) -> n.Quantity:
    return n.Quantity(GENERATED, value, unit)


def duration(milliseconds: int) -> n.Quantity:
    """Return a duration literal, in seconds if they are whole."""
    if milliseconds % 1000:
        return quantity(milliseconds, "ms")
    return quantity(milliseconds // 1000, "s")


def any_one_of(nodes: n.Expr) -> n.AnyOf:
    return n.AnyOf(GENERATED, number(1), nodes)


def group(*targets: n.Expr) -> n.ListLiteral:
    """Return the target list `a, b`."""
    return n.ListLiteral(GENERATED, targets, bare=True)


def seconds_of(node: n.Node | None) -> float | None:
    """Return the seconds of a duration literal, or None for any other expression."""
    return node.value * UNITS[node.unit].factor if isinstance(node, n.Quantity) else None


def is_fault(node: n.Node) -> bool:
    """Return whether a hunt replaces a statement. It keeps the actions of an operator."""
    if isinstance(node, n.Fault):
        return node.kind not in ("start", *UPGRADE_KINDS)
    return isinstance(node, n.FaultCall)


def has_upgrade(root: object) -> bool:
    return any(isinstance(each, n.Fault) and each.kind in UPGRADE_KINDS for each in walk(root))


def printable(symbol: Symbol) -> n.Node:
    """Return the syntax of a declaration. The spans of an implied one do not hold its text."""
    return _as_generated(symbol.node) if symbol.is_implied else symbol.node


def _as_generated(node: n.Node) -> n.Node:
    return with_fields(substitute(node, _as_generated), span=GENERATED)


def declared_name(node: n.Node) -> str | None:
    identifier = getattr(node, "name", None)
    return identifier.id if isinstance(identifier, n.Name) else None


def names_in(root: object) -> Iterator[str]:
    """Yield the names in a node or a tuple of nodes. For `lib.kv`, also yield the alias `lib`."""
    for node in walk(root):
        if isinstance(node, n.Name):
            yield node.id
            yield node.id.partition(".")[0]
        elif isinstance(node, n.Measure) and node.of is not None:
            yield node.of  # It may be a name that holds the operation.


def words_in(root: object) -> set[str]:
    """Return every word that may refer to a cluster node: `n1`, `store.n1`, or `"n1"`."""
    words: set[str] = set()
    for node in walk(root):
        match node:
            case n.Name(id=identifier) | n.Attribute(name=identifier):
                words.update(identifier.split("."))
            case n.Text(parts=parts):
                literal = " ".join(part for part in parts if isinstance(part, str))
                words.update(re.findall(r"\w+", literal))
    return words
