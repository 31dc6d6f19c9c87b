"""Check that warns when a client's `fail on` or `unknown on` names an error that its protocol never
returns.
"""

import re
from collections.abc import Sequence
lazy import sqlite3

from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.diagnostics import Severity, did_you_mean
from planc.syntax import nodes as n
from planc_vocabulary.sql_errors import SQLITE_CODES, Dialect, code_family, dialect_of

_NETWORK_ERRORS = ("timeout", "connection lost", "connection refused")
_SQLSTATE = re.compile(r"[0-9A-Z]{2}|[0-9A-Z]{5}")
_HELP_BY_PROTOCOL = {
    "redis": "name the first word of an error reply, such as `WRONGTYPE`",
    "tcp": 'test the reply in the operation: `fails when reply == "NO"`',
    "websocket": 'test the response in the operation: `fails when json.error == "busy"`',
    "exec": "test the exit status in the operation: `fails when exit == 1`",
    "python": "raise `Refused` in the method for a definite failure; other exceptions are unknown "
    "outcomes",
}
_HELP_BY_DIALECT = {
    Dialect.POSTGRES: "name an SQLSTATE such as `40P01`, or its class such as `40`",
    Dialect.MYSQL: "name an error number such as `1213`, an SQLSTATE, or its class",
    Dialect.SQLITE: "name a result code such as `SQLITE_BUSY`",
    Dialect.OTHER: "name an SQLSTATE such as `40001`, its class, or an error number",
}


def check_overrides(
    problems: DiagnosticSink, client: n.Client, fail: Sequence[n.Name], unknown: Sequence[n.Name]
) -> None:
    """Warn about each name that can never decide an outcome."""
    for name in (*fail, *unknown):
        if (found := _mismatch(client, name.id)) is not None:
            source, help = found
            _warn(problems, name, f"it is not an error of {source}", help)
    broader = {name.id for name in unknown}
    if client.protocol == "sql":
        for name in fail:
            if (family := code_family(name.id)) in broader:
                help = f"list the codes that are unknown one by one instead of `{family}`"
                _warn(
                    problems, name, f"`unknown on {family}` includes it and takes precedence", help
                )


def _warn(problems: DiagnosticSink, name: n.Name, reason: str, help: str) -> None:
    message = f"`{name.id}` can never match: {reason}"
    problems.report(
        "outcome-never-matches", name.span, message, help=help, severity=Severity.WARNING
    )


def _mismatch(client: n.Client, code: str) -> tuple[str, str] | None:
    """Return the source that never reports this code and a fix, or None if the code can match."""
    protocol = client.protocol
    if code in _NETWORK_ERRORS and (protocol, code) != ("exec", "connection lost"):
        return None
    if protocol == "exec" and client.reference is not None:
        return "a client's program", 'let the program answer with the outcome "fail" or "unknown"'
    if protocol == "sql":
        parts = client.reference.parts if isinstance(client.reference, n.Text) else ()
        dialect = dialect_of("".join(part for part in parts if isinstance(part, str)))
        if _is_sql_code(dialect, code):
            return None
        suggestion = did_you_mean(code, sorted(SQLITE_CODES)) if dialect is Dialect.SQLITE else ""
        source = "an SQL database" if dialect is Dialect.OTHER else dialect.value
        return source, suggestion or _HELP_BY_DIALECT[dialect]
    if protocol not in _HELP_BY_PROTOCOL or (protocol == "redis" and code[0].isalpha()):
        return None
    return f"a client over {protocol}", _HELP_BY_PROTOCOL[protocol]


def _is_sql_code(dialect: Dialect, code: str) -> bool:
    if code.startswith("SQLITE_"):
        known = (code_family(code) or code) in SQLITE_CODES and hasattr(sqlite3, code)
        return known and dialect in (Dialect.SQLITE, Dialect.OTHER)
    if dialect is Dialect.SQLITE:
        return False
    if _SQLSTATE.fullmatch(code):
        return True
    if dialect is Dialect.MYSQL:
        return code.isdigit() and len(code) == 4
    return dialect is Dialect.OTHER and code.isdigit()
