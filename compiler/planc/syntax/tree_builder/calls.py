"""Parser callbacks that build the syntax tree nodes of calls and requests."""

from collections.abc import Callable, Iterable

from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.request_path_fixes import fix_path
from planc.syntax.traversal import with_fields
from planc.syntax.tree_builder.base import Children, Option
from planc.syntax.tree_builder.expressions import Expressions
from planc.syntax.tree_builder.plain_rules import node, node_with_items

_NO_CLIENT = "PLC0142"


class Calls(Expressions):
    ends_ok = node(n.CallOutcome)
    dialogue = node_with_items(n.Dialogue)
    dialogue_wait = node(n.DialogueWait)
    outcome_rule = node(n.OutcomeRule)
    python_request = node(n.PythonCall)

    def client_call(self, span: Span, children: Children) -> n.ClientCall:
        path, arguments, *options = children
        client, operation = self.client_and_operation(path, "call ", "(...)")
        call = n.ClientCall(span, client, operation, arguments or ())
        return self.with_clauses(call, options)

    def with_clauses[Request: n.Node](self, request: Request, options: Iterable[Option]) -> Request:
        """Add clauses to a request, and report those that its kind does not have."""
        fitting = []
        for option in options:
            if hasattr(request, option.name):
                fitting.append(option)
            else:
                self.report_foreign_clause(option)
        return with_fields(request, **self.options(fitting))

    def report_foreign_clause(self, option: Option) -> None:
        word = self.source.text[option.span.start : option.span.end].split()[0]
        self.report(
            "PLC0444",
            option.span,
            f"this `{word}` does not apply to this kind of request",
            help="remove it, or make it a setting of the client, indented like the operations",
        )

    def client_and_operation(
        self, path: n.Name, before: str = "", after: str = ""
    ) -> tuple[n.Name, n.Name]:
        """Split `CLIENT.OPERATION`. `before` and `after` surround it in a message."""
        client, _, operation = path.id.rpartition(".")
        if not client:
            self.report(
                _NO_CLIENT,
                path.span,
                f"`{before}{operation}` does not name a client",
                label="the client name is missing",
                help=f"write `{before}CLIENT.{operation}{after}`",
            )
        middle = path.span.end - len(operation)
        return (
            n.Name(self.span(path.span.start, max(middle - 1, path.span.start)), client),
            n.Name(self.span(middle, path.span.end), operation),
        )

    def ends_with(self, span: Span, children: Children) -> n.CallOutcome:
        return n.CallOutcome(span, children[0], "has", children[1])

    def ends_badly(self, span: Span, children: Children) -> n.CallOutcome:
        return n.CallOutcome(span, children[0], "fails")

    def ends_late(self, span: Span, children: Children) -> n.CallOutcome:
        return n.CallOutcome(span, children[0], "late")

    def http_call(self, span: Span, children: Children) -> n.HttpCall:
        method, url, *options = children
        return self.with_clauses(n.HttpCall(span, method, url), options)

    http_action = http_call

    def exec_call(self, span: Span, children: Children) -> n.ExecCall:
        command, *options = children
        return self.with_clauses(n.ExecCall(span, command), options)

    exec_request = exec_call

    def probe_port(self, span: Span, children: Children) -> Option:
        """Build `on http` or `on port http`. Without a further word, `port` is the name."""
        name = children[-1] or n.Name(self.span(span.end - len("port"), span.end), "port")
        return Option("port", span, name)

    def tcp_check(self, span: Span, children: Children) -> n.TcpCheck:
        return n.TcpCheck(span, children[0].value)

    def http_request(self, span: Span, children: Children) -> n.HttpCall:
        request = self.http_call(span, children)
        self.check_path(request.url, ())
        return request

    def dialogue_send(self, span: Span, children: Children) -> n.DialogueSend:
        return n.DialogueSend(span, **self.options(filter(None, children)))

    def check_path(self, url: n.Expr, parameters: tuple[str, ...]) -> None:
        """Report a request path that includes a host or uses another tool's parameter syntax."""
        if not isinstance(url, n.Text):
            return
        written = self.source.text[url.span.start : url.span.end]
        found = fix_path(written.strip('"'), parameters)
        if found is not None:
            message, path = found
            self.report("PLC0157", url.span, message, help=f'write `"{path}"`', replace=f'"{path}"')

    def grpc_method(self, span: Span, children: Children) -> n.Text:
        return n.Text(span, (".".join(each for each in children if each != "/"),))

    def grpc_call(self, span: Span, children: Children) -> n.GrpcCall:
        return n.GrpcCall(span, *children)

    def grpc_probe(self, span: Span, children: Children) -> n.GrpcCall:
        method, message, file, port, *options = children
        call = n.GrpcCall(span, method, message, file=file)
        return self.with_clauses(call, filter(None, (port, *options)))

    def python_call(self, span: Span, children: Children) -> n.PythonCall:
        return n.PythonCall(span, children[0], children[1] or ())

    def header_name(self, span: Span, children: Children) -> n.Expr:
        name: str | n.Expr = children[0]
        return n.Text(span, (name,)) if isinstance(name, str) else name

    def option_header(self, span: Span, children: Children) -> Option:
        return Option("headers", span, (children[0], children[1]))

    def option_resume(self, span: Span, children: Children) -> Option:
        return Option("resume", span, n.Resume(span, *children))

    def flow(self, span: Span, children: Children) -> n.Flow:
        # Its calls need not name their client, which was not known when they were built.
        self.found[:] = (e for e in self.found if e.code != _NO_CLIENT or e.span.start < span.start)
        return n.Flow(span, children[0])

    def polled_call(self, span: Span, children: Children) -> tuple[n.AnyCall, n.Poll]:
        call, until, every, within = children
        return call, n.Poll(self.span(until.span.start, span.end), until, every, within)

    def setup_call(self, span: Span, children: Children) -> n.AnyCall:
        call: n.AnyCall = children[0]
        if isinstance(call, n.ClientCall):
            return with_fields(call, span=span, is_setup=True)
        message = "only an operation of a client can be called `as setup`"
        self.report("PLC0960", span, message, help="remove `as setup`")
        return call

    def subscribers(self, span: Span, children: Children) -> n.Subscribers:
        count, path, on, reconnect = children
        client, _, operation = path.id.rpartition(".")
        middle = path.span.end - len(operation)
        owner = n.Name(self.span(path.span.start, middle - 1), client) if client else None
        name = n.Name(self.span(middle, path.span.end), operation)
        return n.Subscribers(span, count, owner, name, on, reconnect)


def _option(name: str) -> Callable[..., Option]:
    return lambda self, span, children: Option(name, span, children[0])


for _rule, _name in {
    "for": "duration",
    "only": "only_when",
    "form": "form_fields",
    "text": "body",
}.items():
    setattr(Calls, f"option_{_rule}", _option(_name))
for _name in (
    "port",
    "until",
    "when",
    "json",
    "body",
    "timeout",
    "after",
    "every",
    "returns",
    "cut",
    "multipart",
    "query",
    "on",
    "origin",
):
    setattr(Calls, f"option_{_name}", _option(_name))
