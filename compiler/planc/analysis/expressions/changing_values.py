"""Analysis of the values that can change while a scenario runs, and of when a name takes them.

A name is a value, taken when its line runs. In a few places, one value would make a check constant
or a fault milder than the plan can have meant, so the name is refused there.
"""

from collections.abc import Iterator

from planc import model as m
from planc.analysis.expressions.name_resolution import NameResolver
from planc.analysis.names.scope import Scope
from planc.model.changes import is_choice, makes_unique_value, reads_system


def taken_parameters(
    names: NameResolver, use: m.FaultUse, declared: m.FaultDeclaration, scope: Scope
) -> tuple[str, ...]:
    """Return the parameters whose arguments must be evaluated when the block starts."""
    taken = []
    for name, argument in zip(use.parameters, use.arguments, strict=False):
        if name in declared.watched and _reads_state(argument):
            message = f"`{use.name}` watches `{name}`, but an argument is only one value"
            help = "write this expression inside the block, and pass the node or the cluster"
        elif name in declared.repeated and _selects(argument):
            message = f"`{use.name}` repeats, but this argument is only one value for all rounds"
            help = "write this expression inside the block, or name it with `let` for one value"
        else:
            taken += [name] if _may_change(argument, scope) else []
            continue
        names.problems.report("read-at-each-use", argument.span, message, help=help)
    return tuple(taken)


def check_early_value(names: NameResolver, name: str, value: m.Expression) -> None:
    """Refuse a file's `let` that reads the system, although no node runs at its line."""
    if reads_system(value, surely=True) and not is_choice(value):
        message = f"`{name}` reads the system, which does not run yet at a `let` of the file"
        help = "write the expression where it is used, or take its value with `let` in the scenario"
        names.problems.report("read-at-each-use", value.span, message, help=help)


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
    # `others` has a meaning only in the fault that uses it.
    if any(isinstance(each, m.Apply) and each.function == "others" for each in parts):
        return False
    if argument.type == "history":
        return False
    variables = (scope.find(each.name) for each in parts if isinstance(each, m.Reference))
    is_mutable = any(each.is_mutable for each in variables if each)
    return is_mutable or reads_system(argument) or makes_unique_value(argument)
