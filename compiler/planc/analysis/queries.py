"""Resolve what a client over SQL says: its driver, how it connects, its queries."""

from __future__ import annotations

import re
from collections.abc import Sequence

from planc import model as m
from planc.analysis.bodies import Body
from planc.analysis.calls import with_words
from planc.analysis.certificates import tls_words
from planc.analysis.expressions import Expressions
from planc.analysis.scope import Local, Scope
from planc.analysis.usage import parts
from planc.syntax import nodes as n
from planc_vocabulary import PROTOCOLS, STEPS, verb_called

_MODULE = re.compile(r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)*", re.ASCII)
_DRIVERS_SIGN = re.compile(r"%s|%\(\w+\)s|\$\d+|\?|(?<![:\w]):[A-Za-z]\w*")
"""What drivers have written in a query for a value that is bound."""
_QUOTED = re.compile(r"'[^']*'")
_NODE = Local("word", "any", fields=("name", "ip", "ip6", "port", "data"), what="field of the node")
"""What the arguments of a connection may say of the node that it leads to."""


def driver(body: Body, node: n.Client) -> str | None:
    """Return the function by which a driver of the Python Database API (PEP 249) connects."""
    if node.reference is None:
        body.missing(
            "no-driver",
            node.span,
            "a client over SQL needs its driver",
            'write `over sql "psycopg"`, or another module of the Python Database API',
        )
        return None
    name = body.of.plain(node.reference, "the driver")
    if name and not _MODULE.fullmatch(name):
        body.problems.report(
            "no-driver",
            node.reference.span,
            f"`{name[:60]}` is not the name of a driver",
            help='write the name of its module alone: `over sql "psycopg"`',
        )
    elif name and body.of.modules is not None:
        package = name.partition(".")[0]
        body.of.modules.check(name, node.reference.span, help=f"pip install {package}")
    return f"{name}:connect"


def connect(body: Body, node: n.Client, scope: Scope) -> tuple[tuple[str, m.Expression], ...]:
    """Return the arguments of that function."""
    lines = body.settings("connect")
    given = [each for line in lines for each in line.arguments if isinstance(each, n.Named)]
    body.unique([each.name for each in given], "`connect` says")
    if not lines:
        body.missing(
            "no-connect",
            node.name.span,
            f"{body.what} does not say how to connect",
            "give it the arguments of the driver's connect(): "
            'connect host node.ip, port node.port, user "postgres"',
        )
    inner = scope.inner({"node": _NODE}).inner(tls_words(scope.file))
    return tuple((each.name.id, body.of.analyse(each.value, inner)) for each in given)


def isolation(body: Body, scope: Scope) -> m.Expression | None:
    node = body.setting("isolation")
    if isinstance(node, n.Name) and scope.find(node.id) is None and node.id.isalpha():
        return m.Constant(span=node.span, type="text", value=node.id)
    return body.of.text(node, scope, "the isolation level") if node else None


def query(of: Expressions, node: n.SqlQuery, scope: Scope) -> m.SqlQuery:
    """Resolve queries; each may look at the rows of the one before it."""
    after = with_words(scope, PROTOCOLS["sql"].answer)
    made = []
    for place, text in enumerate(node.texts):
        made.append(text_of(of, text, after if place else scope))
    return m.SqlQuery(span=node.span, texts=tuple(made))


def text_of(of: Expressions, node: n.Expr, scope: Scope) -> m.Expression:
    """Resolve the text of one query."""
    if isinstance(node, n.Text):
        _check_quotes(of, node)
    return of.text(node, scope, "a query")


def check_parameters(of: Expressions, line: n.Operation) -> None:
    """Report a parameter that no query uses where one has a driver's own sign for a value."""
    if not isinstance(line.action, n.SqlQuery):
        return
    texts = [each for each in line.action.texts if isinstance(each, n.Text)]
    used = {part.id for part in parts(line.action) if isinstance(part, n.Name)}
    unused = [each.id for each in line.parameters if each.id not in used]
    for text in texts if unused else ():
        written = "".join(part if isinstance(part, str) else " " for part in text.parts)
        if sign := _DRIVERS_SIGN.search(_QUOTED.sub("", written)):
            of.problems.report(
                "drivers-sign",
                text.span,
                f"nothing gives `{sign.group().strip()}` a value",
                help=f"write the parameter in braces: {{{unused[0]}}}",
            )


def _check_quotes(of: Expressions, text: n.Text) -> None:
    """Report a value inside quotes: it is bound by the driver, and there would stay its name."""
    quotes = 0
    for part in text.parts:
        if isinstance(part, str):
            quotes += part.count("'")
        elif quotes % 2:
            of.problems.report(
                "quoted-value",
                part.span,
                "the value stands in quotes, where SQL takes it for text",
                help="leave the quotes out: the driver passes values beside the query",
            )


def transaction(
    body: Body, node: n.SqlTransaction, lines: Sequence[n.Operation]
) -> m.SqlTransaction:
    """Resolve `transaction of read, append`: queries of the same client that read and write."""
    known = {line.name.id: line for line in lines if isinstance(line.action, n.SqlQuery)}
    for name in node.operations:
        line = known.get(name.id)
        if line is None:
            body.problems.unknown(
                "unknown-operation",
                name.span,
                f"{body.what} has no query `{name.id}`",
                name.id,
                tuple(known),
            )
        elif verb_called(line.verb.id if line.verb else name.id) not in STEPS:
            body.problems.report(
                "strange-step",
                name.span,
                f"`{name.id}` is no step that checkers of transactions understand",
                help="a step is a read, an append or a write: say which, "
                f"`{name.id}(...) as append query ...`",
            )
    return m.SqlTransaction(span=node.span, operations=tuple(each.id for each in node.operations))
