"""Matching of a call's arguments to its parameters, by position or as in `priority = 10`."""

from collections.abc import Sequence

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.syntax import nodes as n


def by_position(
    problems: DiagnosticSink,
    callee: str,
    given: tuple[n.Expr, ...],
    parameters: Sequence[str],
    optional: int = 0,
) -> tuple[n.Expr | None, ...] | None:
    """Return the arguments in the order of the parameters, or None after reporting a mistake.

    The last `optional` parameters may be left out, and one before a given one becomes None.
    Without named arguments, the caller checks their number.
    """
    named = [each for each in given if isinstance(each, n.NamedArgument)]
    if not named:
        return given
    placed: dict[int, n.Expr] = {}
    for at, each in enumerate(given):
        if not isinstance(each, n.NamedArgument):
            problem = "this argument has no name, but follows one with a name"
            if each.span.start < named[0].span.start:
                placed[at] = each
                continue
        elif each.name not in parameters:
            problem = f"`{callee}` has no parameter `{each.name}`"
        elif parameters.index(each.name) in placed:
            problem = f"`{callee}` gets `{each.name}` twice"
        else:
            placed[parameters.index(each.name)] = each.value
            continue
        break
    else:
        missing = [parameters[at] for at in range(len(parameters) - optional) if at not in placed]
        if not missing:
            return tuple(map(placed.get, range(max(placed) + 1)))
        problem = f"`{callee}` also needs `{missing[0]}`"
    help = f"write {callee}({', '.join(parameters)})"
    problems.report("wrong-arity", each.span, problem, help=help)
    return None


def with_gaps_as_none(arguments: tuple[n.Expr | None, ...], call: n.Node) -> tuple[n.Expr, ...]:
    return tuple(each or n.NoneLiteral(call.span) for each in arguments)


def keywords_of(
    given: tuple[n.Expr, ...], placed: tuple[n.Expr | None, ...]
) -> tuple[str | None, ...]:
    """Return `Apply.keywords` for the arguments of a call, and their result of `by_position`."""
    names = {id(each.value): each.name for each in given if isinstance(each, n.NamedArgument)}
    return tuple(names.get(id(each), "") if each else None for each in placed) if names else ()


def value_of(argument: n.Expr) -> n.Expr:
    return argument.value if isinstance(argument, n.NamedArgument) else argument


def arity_problem(name: str, parameters: int, defaults: int, given: int) -> str | None:
    """Return the message for a call with a wrong number of arguments."""
    least = parameters - defaults
    if least <= given <= parameters:
        return None
    wanted = f"{least} to {parameters}" if defaults else str(parameters)
    return f"`{name}` takes {wanted} argument{'s' * (wanted != '1')}, not {given}"
