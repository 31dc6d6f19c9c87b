"""Analysis of the values that can change while a scenario runs, and of when a name takes them.

A name is a value, taken when its line runs. In a few places, a plan can only have meant that an
expression is read again at each use. Those keep that meaning, and get a warning.
"""

from __future__ import annotations

from collections.abc import Iterator

from planc import model as m
from planc.analysis.name_resolution import NameResolver
from planc.analysis.scope import Scope
from planc.diagnostics import Severity
from planc.model.changes import is_choice, makes_unique_value, reads_system


def taken_parameters(
    names: NameResolver, use: m.FaultUse, declared: m.FaultDeclaration, scope: Scope
) -> tuple[str, ...]:
    """Return the parameters whose arguments must be evaluated when the block starts."""
    taken = []
    for name, argument in zip(use.parameters, use.arguments, strict=False):
        if name in declared.watched and _reads_state(argument):
            message = f"`{use.name}` watches `{name}`, so this argument is read again at each use"
            help = "pass the node or the cluster, and write the condition inside the block"
        elif name in declared.repeated and _selects(argument):
            message = f"`{use.name}` repeats, and evaluates this argument again at each use"
            help = "name it with `let` first to keep one value, or choose inside the block"
        else:
            taken += [name] if _may_change(argument, scope) else []
            continue
        _warn(names, argument, message, help)
    return tuple(taken)


def check_early_value(names: NameResolver, name: str, value: m.Expression) -> None:
    """Warn about a file's `let` that reads the system, although no node runs at its line."""
    if reads_system(value, surely=True) and not is_choice(value):
        message = f"`{name}` depends on the running system, so it is read again at each use"
        help = "write the expression where it is used, or take its value with `let` in the scenario"
        _warn(names, value, message, help)


def watched_parameters(names: NameResolver, body: tuple[m.Statement, ...]) -> tuple[str, ...]:
    """Return the parameters without whose changes a watched condition would be constant."""
    found: set[str] = set()
    for part in m.walk(body):
        match part:
            case m.WaitUntil() | m.Eventually() | m.Stays() | m.Always() | m.Never():
                found.update(_only_sources(part.condition))
            case m.FaultUse():
                declared = names.model(part.key)
                assert isinstance(declared, m.FaultDeclaration)
                found.update(_passed_on(part, declared.watched))
    return tuple(sorted(found))


def repeated_parameters(names: NameResolver, body: tuple[m.Statement, ...]) -> tuple[str, ...]:
    """Return the parameters that are used inside `repeat every`."""
    found: set[str] = set()
    for part in m.walk(body):
        match part:
            case m.RepeatEvery():
                found.update(_parameters_in(part))
            case m.FaultUse():
                declared = names.model(part.key)
                assert isinstance(declared, m.FaultDeclaration)
                found.update(_passed_on(part, declared.repeated))
    return tuple(sorted(found))


def _only_sources(condition: m.Condition) -> Iterator[str]:
    if not isinstance(condition, m.CallOutcome):
        parameters = _parameters_in(condition)
        yield from (each for each in parameters if not reads_system(condition, ignoring=each))


def _passed_on(use: m.FaultUse, parameters: tuple[str, ...]) -> Iterator[str]:
    for name, argument in zip(use.parameters, use.arguments, strict=False):
        if name in parameters:
            yield from _parameters_in(argument)


def _parameters_in(part: m.Part) -> set[str]:
    references = (each for each in m.walk(part) if isinstance(each, m.Reference))
    return {each.name for each in references if each.means == "parameter"}


def _reads_state(argument: m.Expression) -> bool:
    """Values such as `followers(store)[0]` and `[leader(store)]` only select nodes."""
    match argument:
        case m.ListOf(items=items):
            return any(map(_reads_state, items))
        case m.RecordOf(fields=fields):
            return any(_reads_state(value) for _, value in fields)
    has_field = any(isinstance(each, m.Member) for each in m.walk(argument))
    may_be_nodes = argument.type == "nodes" or (argument.type == "any" and not has_field)
    return reads_system(argument) and not may_be_nodes


def _selects(argument: m.Expression) -> bool:
    if isinstance(argument, m.Reference):
        return False
    return makes_unique_value(argument) or (argument.type == "nodes" and reads_system(argument))


def _may_change(argument: m.Expression, scope: Scope) -> bool:
    parts = list(m.walk(argument))
    # `others` has a meaning only in the fault that uses it, and a measure only in its check.
    if any(isinstance(each, m.Apply) and each.function == "others" for each in parts):
        return False
    if argument.type == "history" or any(isinstance(each, m.Measure) for each in parts):
        return False
    variables = (scope.find(each.name) for each in parts if isinstance(each, m.Reference))
    is_mutable = any(each.is_mutable for each in variables if each)
    return is_mutable or reads_system(argument) or makes_unique_value(argument)


def _warn(names: NameResolver, value: m.Expression, message: str, help: str) -> None:
    names.problems.report(
        "read-at-each-use", value.span, message, help=help, severity=Severity.WARNING
    )
