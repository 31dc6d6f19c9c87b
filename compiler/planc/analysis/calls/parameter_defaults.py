"""The default values of an operation's parameters, which the compiler adds to each call."""

from collections.abc import Sequence

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.source.span import Span
from planc.syntax import nodes as n
lazy from planc.analysis.names.named_arguments import by_position, value_of


def defaults_of(
    resolver: ExpressionResolver, line: n.Operation, scope: Scope
) -> tuple[m.Expression, ...]:
    """Resolve the defaults of an operation's last parameters. They see only the file's names."""
    file_scope = Scope(scope.file)
    return tuple(resolver.folded(resolver.analyse(each, file_scope)) for each in line.defaults)


def check_constant(problems: DiagnosticSink, defaults: tuple[m.Expression, ...]) -> None:
    """Report a default whose value could depend on the place of the call."""
    for each in defaults:
        if not _is_constant(each):
            message = "a default must be known at compile time"
            help = "remove the default, and pass this value in each call"
            problems.report("not-constant", each.span, message, help=help)


def _is_constant(value: m.Expression) -> bool:
    if isinstance(value, m.ListOf):
        return all(map(_is_constant, value.items))
    if isinstance(value, m.RecordOf):
        return all(_is_constant(each) for _, each in value.fields)
    return constant_folding.known(value)


def call_arguments(
    resolver: ExpressionResolver,
    call: n.ClientCall,
    parameters: Sequence[str] | None,
    defaults: tuple[m.Expression, ...],
    scope: Scope,
) -> tuple[m.Expression, ...]:
    """Resolve the arguments of a call in the order of the parameters, with the defaults.

    `parameters` is None for an unknown operation.
    """
    if parameters is None:
        return tuple(resolver.analyse(value_of(each), scope) for each in call.arguments)
    name, first_default = call.operation.id, len(parameters) - len(defaults)
    placed = by_position(resolver.problems, name, call.arguments, parameters, len(defaults))
    if placed is None:
        return (resolver.placeholder(call.span),) * len(parameters)
    if len(placed) >= first_default:
        placed += (None,) * (len(parameters) - len(placed))
    return tuple(
        defaults[at - first_default] if each is None else resolver.analyse(each, scope)
        for at, each in enumerate(placed)
    )


def check_generated(problems: DiagnosticSink, operation: m.Operation | None, span: Span) -> None:
    """Report an operation with defaults in a place where planc makes up the arguments.

    A made-up value would ignore the default, and a constant could leave a checker nothing to find.
    """
    if operation is None or not operation.defaults:
        return
    name = operation.name
    problems.report(
        "wrong-arity",
        span,
        f"planc makes up the arguments of `{name}` here, so it cannot have a default",
        help="use a second operation with the value in its request, or a flow that calls "
        f"`{name}`; a workload's `mix` can also leave it out",
    )
