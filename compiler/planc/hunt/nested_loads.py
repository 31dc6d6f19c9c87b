"""Replacement of the blocks around a `run` by one pass through them, so that `planc hunt` can use
the load in a `repeat`, `for`, `find largest` or `when`.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from planc import model as m
from planc.analysis import constant_folding
from planc.hunt.fault_model import MIN_RECOVERY_SECONDS
from planc.hunt.statement_filter import is_cross_service_check
from planc.hunt.syntax_node_helpers import (
    CHECKS,
    GENERATED,
    is_fault,
    name,
    names_in,
    number,
    quantity,
    unused_name,
)
from planc.syntax import nodes as n
from planc.syntax.traversal import substitute, walk, with_fields


def has_load(root: object) -> bool:
    return any(isinstance(each, n.Run) for each in walk(root))


def with_loads_at_top(node: n.Scenario, model: m.Scenario, reserved: Collection[str]) -> n.Scenario:
    """Unwrap the blocks with loads. Variables get distinct names that are not `reserved`."""
    return with_fields(node, body=tuple(_Unwrapper(node, model, reserved).block(node.body)))


class _Unwrapper:
    def __init__(self, node: n.Scenario, model: m.Scenario, reserved: Collection[str]) -> None:
        self._taken = set(reserved)
        self._written = set(names_in(node))
        self._has_own_load = any(isinstance(each, n.Run) for each in node.body)
        # The model of a case has other offsets than its syntax, but the same order.
        starts = sorted(each.span.start for each in walk(node) if isinstance(each, n.When))
        whens = sorted((e for e in m.walk(model) if isinstance(e, m.When)), key=lambda e: e.span)
        self._constants = {
            start: bool(constant_folding.value_of(each.condition))
            for start, each in zip(starts, whens, strict=True)
            if constant_folding.known(each.condition)
        }

    def block(self, statements: Sequence[n.Node]) -> Iterator[n.Node]:
        pending = list(statements)
        while pending:
            statement = pending.pop(0)
            if isinstance(statement, n.Let):
                if (old := statement.name).id in self._taken:
                    new = name(unused_name(old.id, self._taken | self._written))
                    statement = with_fields(statement, name=new)
                    pending = [_renamed(each, old, new) for each in pending]
                self._taken.add(statement.name.id)
            inner = self._one_pass(statement) if self._is_tested_load(statement) else None
            if isinstance(statement, n.Together) and all(
                map(is_cross_service_check, statement.body)
            ):
                inner = statement.body
            yield from (statement,) if inner is None else self.block(inner)

    def _is_tested_load(self, block: n.Node) -> bool:
        """Beside another load, a block without faults and checks is setup, and stays whole."""
        tests = any(is_fault(each) or isinstance(each, CHECKS) for each in walk(block))
        return has_load(block) and (tests or not self._has_own_load)

    def _one_pass(self, block: n.Node) -> Sequence[n.Node] | None:
        match block:
            case n.RepeatTimes():
                return block.body
            case n.For(generated=None):
                return (n.Let(GENERATED, block.name, _first(block.values)), *block.body)
            case n.For():
                return tuple(_independent(block.body, {block.name.id}))
            case n.When() if block.span.start in self._constants:
                return block.body if self._constants[block.span.start] else block.otherwise or ()
            case n.When() if not self._has_own_load:
                condition, branch = block.condition, block.body
                if not has_load(branch):
                    condition, branch = n.Unary(GENERATED, "not", condition), block.otherwise or ()
                # The plan expects the checks of a branch to hold only under its condition.
                within = quantity(round(MIN_RECOVERY_SECONDS), "s")
                self._has_own_load = any(isinstance(each, n.Run) for each in branch)
                return (n.WaitUntil(GENERATED, condition, within), *branch)
        return None


def _renamed(statement: n.Node, old: n.Name, new: n.Name) -> n.Node:
    # Workloads, clients and operations are not looked up among the variables.
    others: list[n.Node | None] = []
    for each in walk(statement):
        others += each.workloads if isinstance(each, n.Run) else ()
        others += (getattr(each, e, None) for e in ("workload", "client", "operation", "port"))
    kept = set(map(id, others))
    return substitute(statement, lambda e: new if e == old and id(e) not in kept else None)


def _first(values: n.Expr) -> n.Expr:
    match values:
        case n.ListLiteral(items=(first, *_)) | n.Range(low=first):
            return first
    return n.Index(GENERATED, values, number(0))


def _independent(statements: Sequence[n.Node], variables: set[str]) -> Iterator[n.Node]:
    """Drop what depends on a generated value, which exists only in its own block."""
    for each in statements:
        rest = each
        if isinstance(each, n.Run):
            rest = with_fields(each, body=tuple(_independent(each.body, variables)))
        if variables.isdisjoint(names_in(rest)):
            yield rest
        elif isinstance(each, n.Let):
            variables.add(each.name.id)
