"""Type inference for the parameters of declared faults.

A parameter has no declared type. It must be nodes if the fault crashes it, and a duration if the
fault uses it as one. A parameter with no such use accepts any type.
"""

from collections.abc import Iterator

from planc import model as m
from planc.vocabulary import FAULTS
from planc_vocabulary.faults import affects_mocks


def parameter_types(fault: m.FaultDeclaration) -> dict[str, str]:
    """Return the required type of each parameter that has one."""
    types: dict[str, str] = {}
    for item in m.walk(fault):
        for expression, required_type in _type_constraints(item):
            for operand in _typed_operands(expression):
                if isinstance(operand, m.Reference) and operand.means == "parameter":
                    types.setdefault(operand.name, required_type)
    return types


def accepts_mock(fault: m.FaultDeclaration, parameter: str) -> bool:
    """Return whether a parameter of the type `nodes` is only a target that a mock can be."""
    for item in m.walk(fault):
        is_allowed = isinstance(item, m.Links) or (
            isinstance(item, m.FaultInjection) and affects_mocks(item.name)
        )
        for expression, _ in _type_constraints(item):
            for operand in _typed_operands(expression):
                is_use = isinstance(operand, m.Reference) and operand.name == parameter
                # A selector such as `any 1 of` needs nodes.
                if is_use and not (is_allowed and operand is expression):
                    return False
    return True


def _type_constraints(item: object) -> Iterator[tuple[m.Expression, str]]:
    """Yield the expressions of a statement, each with its required type."""
    match item:
        case m.FaultInjection():
            yield from ((target, "nodes") for target in item.targets)
            amount = FAULTS[item.name].amount
            if item.amount is not None and amount is not None and amount != "outcome":
                yield item.amount, amount
            yield from ((each, "duration") for each in (item.duration, item.every) if each)
        case m.Links():
            yield from ((each, "nodes") for each in (item.a, item.b) if each)
        case m.Trigger():
            yield from ((each, "nodes") for each in (item.subject, item.peer) if each)
            if item.occurrence is not None:
                yield item.occurrence, "number"
        case m.RepeatEvery():
            yield item.every, "duration"


def _typed_operands(expression: m.Expression) -> tuple[m.Expression, ...]:
    """Return the subexpressions that determine the type: `target` in `any 1 of target`."""
    match expression:
        case m.Apply(function="node"):
            return ()
        case m.Apply(population=nodes, type="nodes") if nodes is not None:
            return _typed_operands(nodes)
        case m.Interval(low=low, high=high):
            return (low, high)
        case m.Spread(center=center, spread=spread):
            return (center, spread)
    return (expression,)
