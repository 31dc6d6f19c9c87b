"""Semantic analysis of `client` declarations, which define the operations sent to a service."""

import re
from typing import Any

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver, with_words
from planc.analysis.calls.parameter_defaults import check_constant, defaults_of
from planc.analysis.clients import sql_client_resolver
from planc.analysis.clients.auth_token_resolver import (
    client_token,
    headers_with,
    shares_cookies,
    uses_token,
    with_token,
)
from planc.analysis.clients.dialogue_resolver import dialogue
from planc.analysis.clients.flow_resolver import flow, with_setup_copies
from planc.analysis.clients.http_status_resolver import declared_statuses
from planc.analysis.clients.operation_checks import check_verbs_and_roles
from planc.analysis.clients.operation_role_inference import (
    infer_semantics,
    shape,
    unique_parameters,
)
from planc.analysis.clients.outcome_override_checks import check_overrides
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.implied_declarations import check_port, port_of
from planc.analysis.names.scope import Local, Scope
from planc.analysis.names.symbol_tables import Symbol
from planc.analysis.protocols import module_for
from planc.analysis.protocols.base import ParameterPositions, RequestContext
from planc.analysis.services.tls_settings_resolver import client_tls, tls_words
from planc.analysis.settings_reader import SettingsBlock
from planc.syntax import nodes as n
from planc.vocabulary.keywords import OUTCOME_WORDS, ROUTES
from planc_vocabulary.protocols import (
    CHANNEL_FIELD,
    GROUP,
    HTTP_PROTOCOLS,
    PROGRAM,
    PROTOCOLS,
    get_protocol,
)
lazy from planc.analysis.protocols.redis import subscribes
lazy from planc.vocabulary.plugins import plugin_names

_TARGET_NODE_FIELDS = ("name", "ip", "ip6", "port")
_TARGET_NODE_LOCALS = {
    "node": Local("word", "any", fields=_TARGET_NODE_FIELDS, what="field of the target node")
}
"""The fields of the target node that a command can use."""


def _positions(line: n.Operation, request: m.Action | m.Flow | None) -> ParameterPositions:
    if line.action is None or request is None or isinstance(line.action, n.Flow):
        return ParameterPositions()
    return module_for(line.action.form).parameter_positions(request)


def _parameters(line: n.Operation) -> dict[str, Local]:
    return {each.id: Local("parameter", "any", each.span) for each in line.parameters}


def _joined(op: str, *conditions: m.Expression | None) -> m.Expression | None:
    """Join the conditions that are present with `and` or `or`."""
    given = tuple(each for each in conditions if each is not None)
    if len(given) < 2:
        return next(iter(given), None)
    return m.Operator(span=given[0].span, type="bool", op=op, operands=given)


def client(resolver: ExpressionResolver, symbol: Symbol) -> m.Client:
    assert isinstance(symbol.node, n.Client)
    check_port(symbol)
    return _ClientResolver(resolver, symbol, symbol.node).model()


class _ClientResolver:
    def __init__(self, resolver: ExpressionResolver, symbol: Symbol, node: n.Client) -> None:
        self.resolver = resolver
        self.problems = resolver.problems
        self.symbol = symbol
        self.node = node
        self.body = SettingsBlock(resolver, f"the client `{symbol.name}`", node.body)
        self.calls = CallResolver(resolver)
        # An unknown protocol has been reported already, and its operations cannot be checked.
        self.unknown_protocol = (
            node.protocol not in PROTOCOLS and node.protocol not in plugin_names(GROUP)
        )
        self.protocol = get_protocol(node.protocol, node.reference)
        self.scope = Scope(symbol.file, {}, incomplete=self.body.broken or self.unknown_protocol)
        self.logs_in_once = any(each.once for each in self.body.every(n.ClientToken))
        self.has_jar = False
        self.library = sql_client_resolver.library_client(symbol, self.body)

    def model(self) -> m.Client:
        node = self.node
        fail, unknown = self.outcomes()
        statuses = declared_statuses(self.body, node)
        cookies = self.cookies()
        token = client_token(self.body, self.calls, self.scope, node.protocol, cookies=cookies)
        cookies = cookies or (self.logs_in_once and shares_cookies(token, self.calls))
        self.has_jar = cookies and node.protocol == "http"
        sent_token = None if token and self.calls.returns_nothing(token) and cookies else token
        operations = with_setup_copies(self.operations())
        headers = (*self.headers(sent_token), *self.basic())
        return m.Client(
            span=node.span,
            key=self.symbol.key,
            name=self.symbol.name,
            folder=self.symbol.file.folder,
            over=node.protocol,
            has_over=node.has_over,
            port=port_of(self.symbol),
            python=self.python(),
            program=self.program(),
            operations=operations,
            fail_on=fail,
            unknown_on=unknown,
            ok_on=statuses["ok_on"],
            absent_on=statuses["absent_on"],
            absent_when=self.absent_when(),
            lease=self.lease(operations),
            has_sessions=any(len(line.arguments) > 1 for line in self.body.settings("lease")),
            timeout=self.timeout(),
            route=self.route(),
            headers=headers if self.logs_in_once else headers_with(sent_token, headers),
            cookies=cookies,
            token=token,
            logs_in_once=self.logs_in_once,
            sends_bearer=bool(
                self.logs_in_once and sent_token and not uses_token(headers, operations)
            ),
            tls=client_tls(self.body, self.scope),
            **self.of_sql(),
        )

    def cookies(self) -> bool:
        line = self.body.setting_line("cookies")
        if line is not None and self.node.protocol not in HTTP_PROTOCOLS:
            message = f"a client over {self.node.protocol} has no cookies"
            self.problems.report("foreign-setting", line.span, message, help="remove the line")
        return self.body.has_flag("cookies")

    def of_sql(self) -> dict[str, Any]:
        """Return the SQL-specific fields. Report SQL settings in a client of another protocol."""
        if self.node.protocol == "sql":
            return {
                "connect": sql_client_resolver.connect(
                    self.body, self.node, self.scope, self.library
                ),
                "isolation": sql_client_resolver.isolation(self.body, self.scope),
            }
        has_connect = self.node.protocol == "redis"
        for line in self.body.every(n.Setting):
            if has_connect and line.word == "connect":
                continue
            owner = next((p.name for p in PROTOCOLS.values() if line.word in p.settings), None)
            if owner is not None and not self.unknown_protocol:
                self.problems.report(
                    "foreign-setting",
                    line.span,
                    f"`{line.word}` applies only to clients over {owner}, but this client is over "
                    f"{self.node.protocol}",
                )
        if has_connect:
            return {"connect": sql_client_resolver.connect(self.body, self.node, self.scope)}
        return {}

    def headers(self, token: m.ClientCall | None) -> tuple[tuple[m.Expression, m.Expression], ...]:
        pairs = (line.arguments for line in self.body.settings("header"))
        texts = tuple((name, value) for name, value in pairs)
        return self.calls.headers(texts, self.request_scope(self.scope, has_token=bool(token)))

    def request_scope(self, scope: Scope, *, has_token: bool) -> Scope:
        """Add what a header or a request can use besides the parameters."""
        inner = (with_token(scope, once=self.logs_in_once) if has_token else scope).inner()
        inner.has_cookies = self.has_jar
        return inner

    def basic(self) -> tuple[tuple[m.Expression, m.Expression], ...]:
        """Convert `auth USER PASSWORD` to an HTTP Basic authorization header (RFC 7617)."""
        auth_headers = []
        for line in self.body.settings("auth"):
            span = line.span
            user, password = (self.resolver.inserted(each, self.scope) for each in line.arguments)
            pair = m.Template(span=span, type="text", parts=(user, ":", password))
            encoded = m.Apply(span=span, type="text", function="base64", arguments=(pair,))
            value = m.Template(span=span, type="text", parts=("Basic ", encoded))
            auth_headers.append((m.Constant(span=span, type="text", value="Authorization"), value))
        return tuple(auth_headers)

    def python(self) -> str | None:
        if self.node.protocol == "sql":
            return sql_client_resolver.driver(self.body, self.symbol, self.library)
        reference = self.node.reference
        if self.node.protocol == "python" and reference is None:
            self.body.missing(
                "bad-python-reference",
                self.node.span,
                "a client over Python must name its class",
                'write `over python "module:Class"`',
            )
        if reference is None or self.node.protocol in ("grpc", "exec"):
            return None
        class_reference = self.body.python(reference, "the class of a client")
        if (
            ":" in class_reference
            and self.resolver.modules is not None
            and not self.unknown_protocol
        ):
            self.resolver.modules.check(class_reference, reference.span)
        return class_reference

    def program(self) -> m.ExecCall | None:
        """Resolve the long-lived program of a client over exec."""
        command = self.node.reference
        if self.protocol is not PROGRAM or command is None:
            return None
        for line in self.body.every(n.Operation):
            options = (line.returns, line.fails_when, line.unknown_when)
            if not line.action:
                for option in filter(None, options):
                    self.problems.report(
                        "foreign-setting",
                        option.span,
                        "the client's program decides the outcome and the value of "
                        f"`{line.name.id}`",
                        help="remove the clause, and let the program answer accordingly",
                    )
        return self.calls.exec(n.ExecCall(command.span, command), self.command_scope())

    def command_scope(self) -> Scope:
        return self.scope.inner({**_TARGET_NODE_LOCALS, **tls_words(self.symbol.file)})

    # --- operations -----------------------------------------------------------------------------

    def operations(self) -> tuple[m.Operation, ...]:
        lines = self.body.every(n.Operation)
        self.body.unique([line.name for line in lines], f"{self.body.what} declares the operation")
        if (
            not lines and not self.unknown_protocol and self.node.protocol != "sql"
        ):  # `play` needs none
            self.body.missing(
                "no-operations",
                self.node.name.span,
                f"{self.body.what} has no operations",
                f"add an operation, which is {self.protocol.operation}: {self.protocol.example}",
            )
        rules = self.outcome_rules(self.scope)
        resolved = [self.with_rules(self.operation(line), line, rules) for line in lines]
        check_verbs_and_roles(self.problems, lines)
        shapes = [
            shape(line, _positions(line, each.action))
            for line, each in zip(lines, resolved, strict=True)
        ]
        semantics = infer_semantics(shapes)
        return tuple(
            sql_client_resolver.with_rows(
                each.changed(means=str(means), unique=unique_parameters(line, means, lines))
            )
            for each, line, means in zip(resolved, lines, semantics, strict=True)
        )

    def operation(self, line: n.Operation) -> m.Operation:
        self.body.unique(line.parameters, f"`{line.name.id}` declares the parameter")
        names = _parameters(line)
        scope = self.scope.inner(names)
        if self.node.protocol == "exec":
            scope = self.command_scope().inner(names)
        action: m.Action | m.Flow | None
        if isinstance(line.action, n.Flow):
            action, response_scope = flow(
                self.body, self.node.name.id, self.protocol, line.action, scope
            )
        else:
            response_scope = self.response_scope(scope)
            scope = with_words(scope, ("resume",)) if line.resume else scope
            action = self.action(line, self.request_scope(scope, has_token=self.logs_in_once))
        is_subscription = self.protocol.name == "redis" and subscribes(action)
        if is_subscription:
            response_scope = with_words(scope, (*self.protocol.answer, CHANNEL_FIELD))
        self.check_stream_options(line, is_subscription=is_subscription)
        position, start = (line.resume.position, line.resume.start) if line.resume else (None, None)
        defaults = defaults_of(self.resolver, line, self.scope)
        check_constant(self.problems, defaults)
        return m.Operation(
            span=line.span,
            name=line.name.id,
            parameters=tuple(each.id for each in line.parameters),
            defaults=defaults,
            action=action,
            dialogue=dialogue(self.body, self.protocol, line, scope),
            only_when=self.when(line.only_when, response_scope),
            resume=self.resolver.analyse(position, response_scope) if position else None,
            resume_from=self.resolver.analyse(start, self.scope) if start else None,
            returns=self.resolver.analyse(line.returns, response_scope) if line.returns else None,
            fails_when=self.when(line.fails_when, response_scope),
            unknown_when=self.when(line.unknown_when, response_scope),
        )

    def response_scope(self, scope: Scope) -> Scope:
        return with_words(
            scope,
            self.protocol.answer,
            self.protocol.text_fields,
            is_http=self.protocol.name == "http",
        )

    def check_stream_options(self, line: n.Operation, *, is_subscription: bool) -> None:
        streams = self.protocol.streams and not isinstance(line.action, n.Flow)
        if is_subscription and line.resume is not None:
            message = "Redis keeps no published messages, so a subscription cannot resume"
            help = "remove `resume`"
            self.problems.report("bad-subscription", line.resume.span, message, help=help)
        for word, option in (("only when", line.only_when), ("resume", line.resume)):
            if option is not None and not (streams or is_subscription or self.unknown_protocol):
                self.problems.report(
                    "bad-subscription",
                    option.span,
                    f"`{word}` applies to the messages of a stream, and `{line.name.id}` has none",
                    help="declare streams over sse or websocket, or with Redis's SUBSCRIBE",
                )

    def when(self, node: n.Expr | None, scope: Scope) -> m.Expression | None:
        return condition(self.resolver, node, scope, "the condition after `when`") if node else None

    def action(self, line: n.Operation, scope: Scope) -> m.Action | None:
        action, protocol = line.action, self.node.protocol
        assert not isinstance(action, n.Flow)
        request_form = action.form if action is not None else ""
        if not self.unknown_protocol and request_form not in self.protocol.actions:
            self.problems.report(
                "wrong-action",
                line.span,
                f"an operation over {protocol} must be {self.protocol.operation}",
                help=f"for example, {self.protocol.example}"
                + ("" if self.node.has_over else "; for another protocol, add `over PROTOCOL`"),
            )
            return None
        if action is None:
            return None
        return module_for(action.form, protocol).resolve(
            action, RequestContext(self.body, line, scope, self.node.reference)
        )

    # --- classification of responses ------------------------------------------------------------

    def outcomes(self) -> tuple[tuple[str, ...], tuple[str, ...]]:
        fail, unknown = self.body.ids("fail on"), self.body.ids("unknown on")
        invalid_names = []
        for name in (*fail, *unknown):
            if name.id not in OUTCOME_WORDS and not re.fullmatch(
                self.protocol.error_codes, name.id
            ):
                invalid_names.append(name)
                self.problems.unknown(
                    "unknown-outcome",
                    name.span,
                    f"`{name.id}` is not a possible outcome of a request",
                    name.id,
                    (*OUTCOME_WORDS, *self.protocol.error_names),
                )
        if not invalid_names:
            check_overrides(self.problems, self.node, fail, unknown)
        both = {name.id for name in fail} & {name.id for name in unknown}
        for name in unknown:
            if name.id in both:
                self.problems.report(
                    "outcome-twice",
                    name.span,
                    f"`{name.id}` cannot be in both `fail on` and `unknown on`",
                    help="`unknown on` is the safe choice: checkers then assume neither "
                    "success nor failure",
                )
        return tuple(name.id for name in fail), tuple(name.id for name in unknown)

    def outcome_rules(self, scope: Scope) -> dict[str, m.Expression | None]:
        """Resolve the client's `fails when` and `unknown when`. Lines with one word add up."""
        rules: dict[str, m.Expression | None] = {"fails": None, "unknown": None}
        for line in self.body.every(n.OutcomeRule):
            if self.protocol.answers:
                found = self.when(line.condition, self.response_scope(scope))
                rules[line.word] = _joined("or", rules[line.word], found)
            else:
                message = f"this client has no response for `{line.word} when` to test"
                help = "remove the line, and let the client's code decide the outcome"
                self.problems.report("foreign-setting", line.span, message, help=help)
        return rules

    def with_rules(
        self, operation: m.Operation, line: n.Operation, rules: dict[str, m.Expression | None]
    ) -> m.Operation:
        """Add the client's conditions to an operation. Its own `fails when` goes before them."""
        if not any(rules.values()) or isinstance(operation.action, m.Flow):
            return operation
        if not set(operation.parameters).isdisjoint(self.protocol.answer):
            # A parameter hides the field of its name, which is reported if a condition reads it.
            rules = self.outcome_rules(self.scope.inner(_parameters(line)))
        unknown, fails = rules["unknown"], operation.fails_when
        if unknown is not None and fails is not None:
            is_open = m.Operator(span=fails.span, type="bool", op="not", operands=(fails,))
            unknown = _joined("and", unknown, is_open)
        return operation.changed(
            fails_when=_joined("or", fails, rules["fails"]),
            unknown_when=_joined("or", operation.unknown_when, unknown),
        )

    def absent_when(self) -> m.Expression | None:
        node = self.body.setting("absent")
        if node is not None and not self.protocol.answers:
            self.problems.report(
                "foreign-setting",
                node.span,
                f"a client over {self.node.protocol} has no response for `absent when` to test",
                help="let the program answer null for a key that does not exist"
                if self.protocol is PROGRAM
                else "return None from its method for a key that does not exist",
            )
            return None
        return self.when(node, self.response_scope(self.scope))

    def lease(self, operations: tuple[m.Operation, ...]) -> float | None:
        node = self.body.setting("lease")
        if node is None:
            return None
        if not self.body.broken and not any(o.means.startswith("acquire(") for o in operations):
            self.problems.report(
                "foreign-setting",
                node.span,
                f"`lease` sets the lifetime of a lock, but {self.body.what} acquires no lock",
                help="write `as acquire` after the operation that takes the lock",
            )
        return self.resolver.number(node, self.scope, "duration", "the lease", positive=True)

    def timeout(self) -> float | m.Expression | None:
        node = self.body.setting("timeout")
        if node is None:
            return None
        return self.resolver.seconds(node, self.scope, "the timeout")

    def route(self) -> str | None:
        node = self.body.setting("route")
        if not isinstance(node, n.Name):
            return None
        if node.id not in ROUTES:
            self.problems.unknown(
                "unknown-choice", node.span, f"there is no route `{node.id}`", node.id, ROUTES
            )
        return node.id
