"""Extraction of the set-up and the checks that a scenario keeps in `fault` blocks.

A hunt replaces faults, so it would lose those steps along with their block.

An `eventually` in such a block that comes before the load is awaited, and not checked.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from planc.analysis.symbol_tables import FileSymbols
from planc.optional.hunt.plans.syntax_node_helpers import CHECKS, is_fault
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk

_ATOMS = (n.Name, n.Attribute, n.Number, n.Quantity, n.ListLiteral)
"""The arguments that need no parentheses where they replace a parameter."""


def steps_of(call: n.FaultCall, file: FileSymbols, *, is_set_up: bool) -> Sequence[n.Node] | None:
    """Return the statements that replace a call, or None if the call is a fault.

    A library's statements cannot move into the plan, where their names may mean something else.
    """
    symbol = file.find(written_name(call.name))
    block = symbol.node if symbol else None
    if symbol is None or not isinstance(block, n.FaultDeclaration):
        return None
    if all(map(_is_repair, block.body)):
        # A hunt leaves a cluster at its first failure.
        return ()
    parts = list(walk(block.body))
    has_checks = any(isinstance(each, CHECKS) for each in parts)
    is_wanted = has_checks or (is_set_up and not any(map(is_fault, parts)))
    if not is_wanted or any(isinstance(each, n.Fault | n.RepeatEvery) for each in parts):
        return None
    if symbol.file.path != file.path or not all(isinstance(e, _ATOMS) for e in call.arguments):
        return None
    values = dict(zip((each.id for each in block.parameters), call.arguments, strict=True))
    return substitute(block, lambda e: values.get(e.id) if isinstance(e, n.Name) else None).body


def calls_in(statements: Sequence[n.Node], file: FileSymbols) -> Iterator[n.FaultCall]:
    """Yield the calls of blocks in order, with those inside the faults that the plan declares."""
    calls = (each for each in walk(statements) if isinstance(each, n.FaultCall))
    for call in sorted(calls, key=lambda each: each.span.start):
        yield call
        symbol = file.find(written_name(call.name))
        block = symbol.node if symbol and symbol.file.path == file.path else None
        if isinstance(block, n.FaultDeclaration) and steps_of(call, file, is_set_up=False) is None:
            yield from calls_in(block.body, file)


def written_name(name: n.Node) -> str:
    if isinstance(name, n.Attribute):
        return f"{written_name(name.value)}.{name.name}"
    return name.id if isinstance(name, n.Name) else ""


def _is_repair(step: n.Node) -> bool:
    match step:
        case n.When(condition=n.Call(function=n.Name(id="failed"))):
            return not step.otherwise
    return False
