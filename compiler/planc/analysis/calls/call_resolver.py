"""Semantic analysis of the calls in a plan: client operations, HTTP requests, commands and
Python.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from planc import model as m
from planc.analysis.calls.form_resolver import with_form, with_query
from planc.analysis.calls.parameter_defaults import call_arguments
from planc.analysis.calls.request_targets import check_one_or_each
from planc.analysis.expressions.constant_folding import known, value_of
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.member_access_resolver import HTTP_STATUS
from planc.analysis.expressions.node_types import NODE_TYPES, is_one_node, is_per_node
from planc.analysis.expressions.operator_type_rules import check_pattern
from planc.analysis.expressions.port_checks import check_published_port
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.implied_declarations import home_of
from planc.analysis.names.scope import Local, Scope
from planc.analysis.settings_reader import SettingsBlock
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import with_fields
from planc.vocabulary.keywords import HTTP_METHODS
from planc_vocabulary.host_name_pattern import HOST_HELP, HOST_NAME
from planc_vocabulary.protocols import PROTOCOLS, get_protocol
from planc_vocabulary.scenario_facts import LATENCY_FIELD
lazy from planc.analysis.calls.command_resolver import command
lazy from planc.analysis.calls.http_methods import is_http_method
lazy from planc.analysis.calls.path_targets import address_for
lazy from planc.analysis.names.named_arguments import arity_problem

HTTP_RESULT = (*PROTOCOLS["http"].answer, LATENCY_FIELD)
EXEC_RESULT = (*PROTOCOLS["exec"].answer, LATENCY_FIELD)
RESPONSE_FIELD_TYPES = {
    **dict.fromkeys(("text", "output", "errors"), "text"),
    **dict.fromkeys(("status", "code", "exit", "changed"), "number"),
}
_HIDDEN_BY_PLAN = ("status", "errors")
"""The fields for which the error `hidden-field` assumes that the plan's own name is meant."""


def with_words(
    scope: Scope,
    words: tuple[str, ...],
    texts: tuple[str, ...] = (),
    *,
    is_http: bool = False,
    hidden: Collection[str] = (),
) -> FieldScope:
    """Add the fields of a response to the scope of a declaration.

    Those in `texts` are strings in this protocol, and those in `hidden` yield to the plan's names.
    """
    visible = (w for w in visible_fields(scope, words) if w not in hidden)
    fields = {w: Local("word", "text" if w in texts else _type_of(w)) for w in visible}
    names = with_http_status(fields, scope) if is_http else fields
    parameters = tuple(w for w in words if (local := scope.find(w)) and local.means == "parameter")
    return FieldScope(scope.file, names, scope, fields=words, parameters=parameters)


def with_http_status(fields: Mapping[str, Local], scope: Scope) -> dict[str, Local]:
    """Mark the status among the fields of an HTTP response, unless a name of it has another use."""
    is_plain = fields.keys() >= HTTP_STATUS and scope.find("code") is None
    names = HTTP_STATUS if is_plain else ()
    return {**fields, **{name: replace(fields[name], is_http_status=True) for name in names}}


def visible_fields(scope: Scope, words: tuple[str, ...]) -> tuple[str, ...]:
    return tuple(w for w in words if not (w in _HIDDEN_BY_PLAN and scope.declares(w)))


def _type_of(word: str) -> str:
    return RESPONSE_FIELD_TYPES.get(word, "any")


class CallResolver:
    def __init__(
        self,
        resolver: ExpressionResolver,
        *,
        unsure: bool = False,
        has_default_port: bool = False,
        methods: tuple[str, ...] = HTTP_METHODS,
    ) -> None:
        self.methods = methods
        self.resolver = resolver
        self.has_default_port = has_default_port
        """Whether a request without a port goes to the first one, as in a Compose service."""
        self.unsure = unsure
        """Whether the target service may have ports that were lost to a syntax error."""
        self.problems = resolver.problems

    def call(self, node: n.AnyCall, scope: Scope) -> m.Call | None:
        """Resolve a call in a scenario or a fault."""
        match node:
            case n.ClientCall():
                return self.with_home(self.client_call(node, scope), node, scope)
            case n.HttpCall():
                return self.http_step(node, scope)
            case n.ExecCall():
                return self.exec(node, scope)
            case n.PythonCall():
                return self.python(node, scope)

    def result(self, node: n.AnyCall, resolved: m.Call | None) -> Local:
        """Return the local variable that `let x = CALL` defines."""
        # The fields of several responses are lists.
        types = {} if self._may_ask_several(resolved) else RESPONSE_FIELD_TYPES
        match node:
            case n.HttpCall():
                return Local(
                    "variable", "any", node.span, HTTP_RESULT, types=types, is_http_response=True
                )
            case n.ExecCall():
                return Local("variable", "any", node.span, EXEC_RESULT, types=types)
        if isinstance(resolved, m.ClientCall) and self.returns_nothing(resolved):
            operation_name = f"{resolved.client.name}.{resolved.operation}"
            types = dict.fromkeys(self.response_fields(resolved), "any")
            local = Local("variable", "nothing", node.span, what=operation_name, types=types)
            return replace(local, is_http_response=self.is_http(resolved))
        return Local("variable", "any", node.span, is_call_result=isinstance(node, n.ClientCall))

    def _may_ask_several(self, call: m.Call | None) -> bool:
        match call:
            case m.ExecCall(on=nodes) if nodes is not None:
                return not is_one_node(self.resolver.names, nodes)
            case m.HttpCall(url=m.Template(parts=(m.Apply(type="any") as address, *_))):
                return is_per_node(address.function) and address.arguments[0].type in NODE_TYPES
        return False

    def is_http(self, call: m.Call) -> bool:
        """Return whether a call ends with an HTTP response."""
        if not isinstance(call, m.ClientCall):
            return isinstance(call, m.HttpCall)
        client = self.resolver.names.model(call.client.key)
        return isinstance(client, m.Client) and client.over == "http"

    def response_fields(self, call: m.ClientCall) -> tuple[str, ...]:
        client = self.resolver.names.model(call.client.key)
        if not isinstance(client, m.Client):
            return ()
        return get_protocol(client.over, client.program).answer

    def returns_nothing(self, call: m.ClientCall) -> bool:
        """Return whether an operation has no return value. Python clients may always return one."""
        client = self.resolver.names.model(call.client.key)
        if (
            not isinstance(client, m.Client)
            or not get_protocol(client.over, client.program).answers
        ):
            return False
        operation = client.operation(call.operation)
        return (
            operation is not None
            and operation.returns is None
            and not isinstance(operation.action, m.SqlTransaction)
        )

    # --- clients --------------------------------------------------------------------------------

    def client_call(self, node: n.ClientCall, scope: Scope) -> m.ClientCall | None:
        if node.is_setup:
            message = "only a flow can call an operation `as setup`"
            self.problems.report("bad-flow", node.span, message, help="remove `as setup`")
        on = self.resolver.functions.nodes(node.on, scope) if node.on else None
        if node.on and on:
            check_one_or_each(self.resolver, node.on, on)
        reference = self.resolver.names.declared(node.client, scope, "client")
        client = self.resolver.names.model(reference.key) if reference else None
        operation = client.operation(node.operation.id) if isinstance(client, m.Client) else None
        parameters = operation.parameters if operation else None
        defaults = operation.defaults if operation else ()
        arguments = call_arguments(self.resolver, node, parameters, defaults, scope)
        if reference is None or not isinstance(client, m.Client):
            return None
        self.check_operation(client, node.operation, len(arguments))
        if node.headers and client.over != "http":
            message = f"only a call over http takes a header, but `{client.name}` is over "
            help = "pass the value as an argument of the operation"
            span = node.headers[0][0].span
            self.problems.report("foreign-setting", span, message + client.over, help=help)
        if on is not None:
            self.check_client_port(client, self.resolver.names.services(on), node.client.span)
        return m.ClientCall(
            span=node.span,
            client=reference,
            operation=node.operation.id,
            arguments=arguments,
            on=on,
            origin=self.origin(node.origin, scope),
            headers=self.headers(node.headers, scope),
            timeout=self.timeout(node.timeout, scope),
        )

    def timeout(self, node: n.Expr | None, scope: Scope) -> m.Expression | None:
        if node is None:
            return None
        return self.resolver.amount(node, scope, "duration", "the timeout", positive=True)

    def with_home(
        self, call: m.ClientCall | None, node: n.ClientCall, scope: Scope
    ) -> m.ClientCall | None:
        """Send a call without `on` to its client's own cluster, if another one could get it."""
        if call is None or call.on is not None or any(e.in_after_ready for e in scope.chain()):
            return call
        names, home = self.resolver.names, list(home_of(node.client.id, scope.file).values())
        if len(home) != 1 or len(scope.file.all_clusters()) == 1:
            return call
        on, client = names.reference(home[0], node.client.span), names.model(call.client.key)
        assert isinstance(client, m.Client)
        self.check_client_port(client, names.services(on), node.client.span)
        return call.changed(on=on)

    def origin(self, node: n.Expr | None, scope: Scope) -> m.Expression | None:
        """Resolve the origin after `from`."""
        if node is None:
            return None
        resolved_origin = self.resolver.analyse(node, scope)
        value = self.resolver.folded(resolved_origin)
        misnamed = known(value) and not HOST_NAME.fullmatch(str(value_of(value)))
        if misnamed or resolved_origin.type not in ("text", "nodes", "cluster", "any"):
            self.problems.report(
                "wrong-type", node.span, "this is not a valid origin for a call", help=HOST_HELP
            )
        return resolved_origin

    def check_client_port(self, client: m.Client, services: list[m.Service], span: Span) -> None:
        """Report a client whose port none of the services has."""
        ports = list(dict.fromkeys(port for each in services for port in each.port_names()))
        if client.port is None or not services:
            return
        if any(each.accepts_port(client.port) for each in services):
            check_published_port(self.problems, client.port, services, span)
            return
        names = " or ".join(f"`{each.name}`" for each in services)
        self.problems.report(
            "client-port",
            span,
            f"`{client.name}` uses the port `{client.port}`, which {names} does not have",
            help=f"available ports: {', '.join(ports) or 'none'}",
        )

    def check_operation(self, client: m.Client, name: n.Name, given: int | None) -> None:
        """Report an unknown operation or a wrong number of arguments."""
        operation = client.operation(name.id)
        if operation is None:
            if client.operations and self.resolver.names.is_complete(client.key):
                self.problems.unknown(
                    "unknown-operation",
                    name.span,
                    f"the client `{client.name}` has no operation `{name.id}`",
                    name.id,
                    [each.name for each in client.operations],
                )
            return
        wanted, defaults = len(operation.parameters), len(operation.defaults)
        if given is not None and (message := arity_problem(name.id, wanted, defaults, given)):
            listed = ", ".join(operation.parameters)
            self.problems.report(
                "wrong-arity",
                name.span,
                message,
                help=f"write {client.name}.{name.id}({listed})",
            )

    # --- requests -------------------------------------------------------------------------------

    def http(self, node: n.HttpCall, scope: Scope, ports: tuple[str, ...] = ()) -> m.HttpCall:
        """Resolve an HTTP request. `ports` are those of the implied service, if any."""
        resolver = self.resolver
        if node.port is not None:
            self.check_port(node.port, ports)
        call = m.HttpCall(
            span=node.span,
            method=self.method(node, scope),
            url=with_query(resolver, node, self.url(node.url, scope), scope),
            headers=self.headers(node.headers, scope),
            json_body=resolver.json(node.json, scope) if node.json else None,
            body=resolver.inserted(node.body, scope) if node.body else None,
            timeout=self.timeout(node.timeout, scope),
            port=node.port.id if node.port else None,
            origin=self.origin(node.origin, scope),
        )
        return with_form(resolver, node, call, scope)

    def url(self, node: n.Expr, scope: Scope) -> m.Expression:
        """Resolve a URL or a path. A computed one is encoded as a whole, like a literal."""
        url = self.resolver.text(node, scope, "the URL")
        if isinstance(url, m.Constant | m.Template):
            return url
        return m.Template(span=url.span, type="text", parts=(url,))

    def headers(
        self, headers: tuple[tuple[n.Expr, n.Expr], ...], scope: Scope
    ) -> tuple[tuple[m.Expression, m.Expression], ...]:
        return tuple(
            (
                self.resolver.text(name, scope, "the name of a header"),
                self.resolver.inserted(value, scope),
            )
            for name, value in headers
        )

    def method(self, node: n.HttpCall, scope: Scope) -> m.Expression:
        """Resolve an HTTP method, or the name of a column that holds one."""
        if node.method in self.methods:
            return m.Constant(span=node.span, type="text", value=node.method)
        if scope.find(node.method) is not None:
            return self.resolver.names.name(n.Name(node.span, node.method), scope)
        if is_http_method(node.method) and not scope.declares(node.method):
            return m.Constant(span=node.span, type="text", value=node.method)
        self.problems.unknown(
            "unknown-method",
            node.span,
            f"there is no HTTP method `{node.method}`",
            node.method,
            HTTP_METHODS,
        )
        return self.resolver.placeholder(node.span)

    def http_step(self, node: n.HttpCall, scope: Scope) -> m.HttpCall | None:
        """Resolve the request of a step. A path becomes a URL of the node that gets it."""
        request = self.http(with_fields(node, port=None), scope)
        url = request.url
        first = url.parts[0] if isinstance(url, m.Template) else getattr(url, "value", None)
        is_literal, has_target = isinstance(first, str), bool(node.on or node.port)
        if str(first).startswith("/") if is_literal else has_target:
            address = address_for(self.resolver, node, scope)
            parts = url.parts if isinstance(url, m.Template) else (str(first),)
            if address is None:
                return None
            return request.changed(
                url=m.Template(span=url.span, type="text", parts=(address, *parts))
            )
        if is_literal and (has_target or not str(first).startswith(("http://", "https://"))):
            self.problems.report(
                "relative-url",
                url.span,
                "`on` needs a path" if has_target else "this is neither a path nor a URL",
                help='write "/path", or a whole URL such as "http://host/path" without `on`',
            )
        return request

    def check_port(self, name: n.Name, ports: tuple[str, ...]) -> None:
        if name.id not in ports and not name.id.isdecimal() and not self.unsure:
            self.problems.unknown(
                "unknown-port",
                name.span,
                f"there is no port `{name.id}`",
                name.id,
                ports,
                help="declare it: ports NAME NUMBER",
            )

    def exec(self, node: n.ExecCall, scope: Scope) -> m.ExecCall:
        return m.ExecCall(
            span=node.span,
            command=command(self.resolver, node.command, scope, "a command"),
            on=self.resolver.functions.nodes(node.on, scope) if node.on else None,
            timeout=self.timeout(node.timeout, scope),
        )

    def python(self, node: n.PythonCall, scope: Scope) -> m.PythonCall:
        body = SettingsBlock(self.resolver, "the call", ())
        return m.PythonCall(
            span=node.span,
            reference=body.python(node.reference, "the Python reference"),
            arguments=tuple(self.resolver.analyse(each, scope) for each in node.arguments or ()),
        )

    def request(
        self, node: n.HttpCall | n.ExecCall | n.PythonCall, scope: Scope, ports: tuple[str, ...]
    ) -> m.StepRequest:
        """Resolve a request that a service declares for its own nodes."""
        match node:
            case n.HttpCall():
                self.needs_port(node, ports)
                return self.http(node, scope, ports)
            case n.ExecCall():
                return self.exec(node, scope)
            case n.PythonCall():
                return self.python(node, scope)

    def needs_port(self, node: n.HttpCall | n.GrpcCall, ports: tuple[str, ...]) -> None:
        has_default = len(ports) == 1 or (self.has_default_port and ports)
        if node.port is None and not has_default and not self.unsure:
            self.problems.report(
                "missing-port",
                node.span,
                "the request does not specify a port",
                help="write `on PORT` after the path",
            )

    def probe(self, node: n.Probe, scope: Scope, ports: tuple[str, ...]) -> m.Probe:
        match node:
            case n.TcpCheck(port=port):
                self.check_port(port, ports)
                return m.TcpOpen(span=node.span, port=port.id)
            case n.LogCheck(pattern=pattern):
                text = self.resolver.known_text(pattern, scope, "the pattern")
                resolved = m.Constant(span=pattern.span, type="text", value=text)
                check_pattern(self.resolver, resolved, pattern)
                return m.LogLine(span=node.span, pattern=text)
        assert not isinstance(node, n.GrpcCall)
        return self.request(node, scope, ports)
