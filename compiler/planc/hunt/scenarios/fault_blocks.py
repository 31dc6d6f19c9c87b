"""Extraction of the set-up and the checks that a scenario keeps in `fault` blocks.

A hunt replaces faults, so it would lose those steps along with their block.

An `eventually` in such a block that comes before the load is awaited, and not checked.
"""

from collections.abc import Iterator, Sequence

from planc import model as m
from planc.analysis.names.symbol_tables import FileSymbols
from planc.hunt.plans.syntax_node_helpers import CHECKS, WATCHES, is_fault
from planc.syntax import nodes as n
from planc.syntax.traversal import walk, written_name


def own_block(call: n.Node, file: FileSymbols) -> n.FaultDeclaration | None:
    """Return the block that a statement uses, if the plan itself declares it.

    A library's statements cannot move into the plan, where their names may mean something else.
    """
    symbol = file.find(written_name(call.name)) if isinstance(call, n.FaultCall) else None
    block = symbol.node if symbol and symbol.file.path == file.path else None
    return block if isinstance(block, n.FaultDeclaration) else None


def has_load(root: object, file: FileSymbols) -> bool:
    """Return whether some statements have a `run`, also in the plan's own `steps`."""
    return any(
        isinstance(each, n.Run)
        or (_place(each, file) == "scenario" and has_load(own_block(each, file), file))
        for each in walk(root)
    )


def has_inner_times(line: n.Node, file: FileSymbols) -> bool:
    """Return whether a line of a `run` has an `at` inside, so that it cannot move in time."""
    return not isinstance(line, n.At) and any(
        isinstance(each, n.At) or _place(each, file) == "timeline" for each in walk(line)
    )


def _place(call: n.Node, file: FileSymbols) -> m.Place | None:
    symbol = file.find(written_name(call.name)) if isinstance(call, n.FaultCall) else None
    return symbol.model.place if symbol and isinstance(symbol.model, m.FaultDeclaration) else None


def steps_of(call: n.FaultCall, file: FileSymbols, *, is_set_up: bool) -> Sequence[n.Node] | None:
    """Return the statements that replace a call, or None if the call is a fault."""
    symbol = file.find(written_name(call.name))
    block = symbol.node if symbol else None
    if not isinstance(block, n.FaultDeclaration):
        return None
    if all(map(_is_repair, block.body)):
        # A hunt leaves a cluster at its first failure.
        return ()
    if not own_block(call, file) or has_inner_times(call, file):
        return None
    parts = list(walk(block.body))
    has_watches = any(isinstance(each, WATCHES) for each in parts)
    if has_load(call, file) or (is_set_up and has_watches):
        return block.body
    has_checks = any(isinstance(each, CHECKS) for each in parts)
    is_wanted = has_checks or (is_set_up and not any(map(is_fault, parts)))
    if not is_wanted or any(isinstance(each, n.Fault | n.RepeatEvery) for each in parts):
        return None
    return block.body


def calls_in(statements: Sequence[n.Node], file: FileSymbols) -> Iterator[n.FaultCall]:
    """Yield the calls of blocks in order, with those inside the faults that the plan declares."""
    calls = (each for each in walk(statements) if isinstance(each, n.FaultCall))
    for call in sorted(calls, key=lambda each: each.span.start):
        yield call
        if (block := own_block(call, file)) and steps_of(call, file, is_set_up=False) is None:
            yield from calls_in(block.body, file)


def _is_repair(step: n.Node) -> bool:
    match step:
        case n.When(condition=n.Call(function=n.Name(id="failed"))):
            return not step.otherwise
    return False
