"""Semantic analysis of a SQL client's driver, connection arguments, isolation level and query
strings.
"""

import re

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.implied_declarations import sql_templates
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.services.tls_settings_resolver import tls_words
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc_vocabulary.operation_verbs import VERBS

_MODULE = re.compile(r"[A-Za-z_]\w*(\.[A-Za-z_]\w*)*", re.ASCII)
_FIELDS = (
    "name",
    "ip",
    "ip6",
    "port",
    "data",
    "env",
    "user",
    "password",
    "database",
    "passwords",
    "files",
)
_NODE = Local("word", "any", fields=_FIELDS, what="field of the node")
"""The fields of the target node that connection arguments can use."""


def library_client(symbol: Symbol, body: SettingsBlock) -> m.Client | None:
    """Return the client of a library that supplies a missing driver or a missing `connect`."""
    assert isinstance(symbol.node, n.Client)
    if symbol.node.reference is not None and body.settings("connect"):
        return None
    found = sql_templates(symbol)
    model = body.resolver.names.model(found[0].key) if len(found) == 1 else None
    return model if isinstance(model, m.Client) else None


def with_rows(operation: m.Operation) -> m.Operation:
    """Let a query return its rows, unless a checker would take them for the value of a key."""
    action = operation.action
    if operation.returns or not isinstance(action, m.SqlQuery) or operation.meaning.verb in VERBS:
        return operation
    rows = m.Reference(span=action.span, type="any", name="rows", means="word")
    return operation.changed(returns=rows)


def driver(body: SettingsBlock, symbol: Symbol, library: m.Client | None) -> str | None:
    """Return a reference to the `connect` function of a Python DB-API (PEP 249) driver."""
    node = symbol.node
    assert isinstance(node, n.Client)
    if node.reference is None and library is not None:
        return library.python
    if node.reference is None:
        body.missing(
            "no-driver",
            node.span,
            "this SQL client names no driver, and no single library of the plan supplies one",
            'write `over sql "psycopg"` or another Python DB-API module, with a `connect` setting, '
            'or `use "planc/postgres"`, which supplies both',
        )
        return None
    name = body.resolver.plain(node.reference, "the driver")
    if name and not _MODULE.fullmatch(name):
        body.problems.report(
            "no-driver",
            node.reference.span,
            f"`{name[:60]}` is not the name of a driver",
            help='write only the name of its module: `over sql "psycopg"`',
        )
    elif name and body.resolver.modules is not None:
        body.resolver.modules.check(name, node.reference.span, is_driver=True)
    return f"{name}:connect"


def connect(
    body: SettingsBlock, node: n.Client, scope: Scope, library: m.Client | None = None
) -> tuple[tuple[str, m.Expression], ...]:
    """Resolve the arguments of the driver's `connect` function, which replace the library's."""
    lines = body.settings("connect")
    given = [each for line in lines for each in line.arguments if isinstance(each, n.Named)]
    body.unique([each.name for each in given], "`connect` sets")
    if node.protocol == "redis":
        for each in given:
            if each.name.id not in ("user", "password"):
                message = f"a client over redis has no connection setting `{each.name.id}`"
                help = 'write `connect password "..."`, and optionally `user "..."`'
                body.problems.report("foreign-setting", each.name.span, message, help=help)
    elif not lines and library is None and node.reference is not None:
        body.missing(
            "no-connect",
            node.name.span,
            f"{body.what} has no `connect` setting",
            "add the arguments of the driver's connect(): connect host node.ip, port node.port, "
            'user "postgres"',
        )
    inner = scope.inner({"node": _NODE}).inner(tls_words(scope.file))
    own = {each.name.id: body.resolver.analyse(each.value, inner) for each in given}
    return tuple((dict(library.connect if library else ()) | own).items())


def isolation(body: SettingsBlock, scope: Scope) -> m.Expression | None:
    node = body.setting("isolation")
    if isinstance(node, n.Name) and scope.find(node.id) is None and node.id.isalpha():
        return m.Constant(span=node.span, type="text", value=node.id)
    return body.resolver.text(node, scope, "the isolation level") if node else None


def text_of(resolver: ExpressionResolver, node: n.Expr, scope: Scope) -> m.Expression:
    """Resolve the text of one query."""
    if isinstance(node, n.Text):
        _check_quotes(resolver, node)
    return resolver.text(node, scope, "a query")


def _check_quotes(resolver: ExpressionResolver, text: n.Text) -> None:
    """Report a value inside SQL quotes, where the driver's placeholder would be literal text."""
    quotes = 0
    for part in text.parts:
        if isinstance(part, str):
            quotes += part.count("'")
        elif quotes % 2:
            resolver.problems.report(
                "quoted-value",
                part.span,
                "the value is inside quotes, so SQL treats it as literal text",
                help="remove the quotes: the driver sends values as bound parameters",
            )
