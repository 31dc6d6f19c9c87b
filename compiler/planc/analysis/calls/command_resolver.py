"""Semantic analysis of commands, in which `{each of LIST}` and `{peers "TEXT"}` give several
arguments.
"""

import shlex
from collections.abc import Sequence

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.type_compatibility import describe_type, fits
from planc.analysis.names.scope import Scope
from planc.syntax import nodes as n

_VALUE, _LIST = "\U000f0000", "\U000f0001"
"""Private-use characters, which stand for what is inserted while the command is split."""


def command(resolver: ExpressionResolver, node: n.Expr, scope: Scope, what: str) -> m.Expression:
    """Resolve a string that a run splits into a program and its arguments."""
    if not isinstance(node, n.Text) or not any(map(_is_list, node.parts)):
        return resolver.text(node, scope, what)
    parts: list[str | m.Expression] = []
    for position, part in enumerate(node.parts):
        if isinstance(part, str):
            parts += [part] if part else []
        elif isinstance(part, n.EachOf):
            parts.append(_each_of(resolver, node, position, part, scope))
        elif isinstance(part, n.PeersText) and part.separator is None:
            _check_place(resolver, node, position, part)
            parts.append(resolver.peers(part, part.template, " ", scope, is_split=True))
        else:
            parts.append(resolver.interpolation(part, scope))
    return m.Template(span=node.span, type="text", parts=tuple(parts))


def _is_list(part: str | n.Expr) -> bool:
    return isinstance(part, n.EachOf) or (isinstance(part, n.PeersText) and part.separator is None)


def _each_of(
    resolver: ExpressionResolver, text: n.Text, position: int, node: n.EachOf, scope: Scope
) -> m.Expression:
    items = resolver.analyse(node.of, scope)
    if not fits(items.type, "list"):
        resolver.problems.report(
            "list-in-command",
            node.of.span,
            f"`each of` needs a list, but this is {describe_type(items.type)}",
            help='write the arguments as a list, such as ["--level", "3"], or remove `each of`',
        )
    _check_place(resolver, text, position, node)
    return m.Apply(span=node.span, type="list", function="each_argument", arguments=(items,))


def _check_place(resolver: ExpressionResolver, text: n.Text, position: int, node: n.Expr) -> None:
    """Report a list in a place where its items cannot become separate arguments."""
    before, after = _words(text.parts[: position + 1]), _words(text.parts)
    if before is None:
        message = "a list cannot stand inside quotes, which make one argument"
        help = 'move it out of the quotes; a script reads the arguments after it as "$@"'
    elif after is None:
        return  # The command has an unclosed quote, which is reported for every command.
    elif isinstance(node, n.PeersText) and after[len(before) - 1] != _LIST:
        message = "`peers` without `join` gives whole arguments, so no text can be attached to it"
        help = 'move that text into its string, or add `join ","` for one argument'
    elif before[-1].count(_LIST) > 1:
        message = "one argument cannot contain two lists"
        help = "put a space between them"
    else:
        return
    resolver.problems.report("list-in-command", node.span, message, help=help)


def _words(parts: Sequence[str | n.Expr]) -> list[str] | None:
    """Split the beginning of a command into arguments. Return None if it ends inside quotes."""
    marked = (e if isinstance(e, str) else _LIST if _is_list(e) else _VALUE for e in parts)
    try:
        return shlex.split("".join(marked))
    except ValueError:
        return None
