"""Checks of the fields that a plan reads from the requests that a mock has received."""

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.expressions.name_resolution import name_span
from planc.syntax import nodes as n
lazy from planc.analysis.names.name_hints import write_instead

_PLAIN_FIELDS = ("method", "path", "query", "text", "at", "code", "status", "outcome", "latency")
_FIELDS = (*_PLAIN_FIELDS, "headers", "json")
_WORDS_FOR_COUNT = ("length", "len", "size", "count")


def check_request_field(problems: DiagnosticSink, node: n.Attribute, owner: m.Expression) -> None:
    """Report a field that no request has. At run time, it would fail a healthy system."""
    name, span = node.name, name_span(node)
    if _holds_requests(owner) and name not in _FIELDS:
        message = f"a request to a mock has no field `{name}`"
        if name in _WORDS_FOR_COUNT and (mock := _mock_of(owner)):
            hint = write_instead(node.span, f"count({mock}.requests)")
            problems.report("unknown-field", span, message, help=hint.help, fix=hint.fix)
        else:
            problems.unknown("unknown-field", span, message, name, _FIELDS)
    elif (
        isinstance(owner, m.Member)
        and owner.field in _PLAIN_FIELDS
        and _holds_requests(owner.value)
    ):
        help = f"remove `.{name}`"
        if name in _WORDS_FOR_COUNT:
            help += ", and put the rest in `count(...)`"
        elif owner.field == "query":
            help = f'the query is a string; for one request, write `.query contains "{name}=VALUE"`'
        message = f"the `{owner.field}` of a request has no fields"
        problems.report("no-such-field", span, message, help=help)


def _mock_of(value: m.Expression) -> str | None:
    """Return the name of the mock in `MOCK.requests`."""
    match value:
        case m.Member(field="requests", value=m.Reference(type="mock", name=name)):
            return name
    return None


def _holds_requests(value: m.Expression) -> bool:
    """Return whether an expression is the list of a mock's requests, or one of them."""
    match value:
        case m.Element(value=inner, index=index) if index.type == "number":
            return _holds_requests(inner)
        case m.Apply(function="first" | "last" | "sorted", arguments=(inner,)):
            return _holds_requests(inner)
    return _mock_of(value) is not None
