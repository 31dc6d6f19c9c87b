"""Semantic analysis of gRPC calls in clients and probes, such as `grpc KV.Range { key: k }`.

The arguments of the resolved request are the method, the message, the metadata and the schema. The
schema is the method's descriptors or, for server reflection, the response fields that the plan
reads.
"""

import re
from collections.abc import Iterator

from planc import model as m
from planc.analysis.calls.call_resolver import CallResolver, with_words
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.expressions.operator_type_rules import condition
from planc.analysis.names.hidden_field_checks import FieldScope
from planc.analysis.names.scope import Scope
from planc.analysis.protocols.base import ParameterPositions, RequestContext, parameters_in
from planc.source.span import Span
from planc.syntax import nodes as n
from planc.syntax.traversal import walk
from planc_host import program_lookup
from planc_vocabulary.grpc_statuses import HEALTH, HEALTH_CHECK
from planc_vocabulary.protocols import PROTOCOLS
lazy from planc.analysis.protobuf import embedding
lazy from planc.analysis.protobuf.call_checks import FieldPath, checked_descriptors

_MODULES = ("h2", "grpc_tools")
_METADATA_NAME = re.compile(r":authority|(?!grpc-)[0-9a-z_.-]+", re.IGNORECASE)


def resolve(node: n.GrpcCall, context: RequestContext) -> m.ProtocolRequest:
    return resolve_call(context.expressions, node, context.scope, context.operation, context.schema)


def parameter_positions(request: m.ProtocolRequest) -> ParameterPositions:
    """Treat all fields as content, because a message does not show which one is the address."""
    return ParameterPositions(content=parameters_in(request.arguments))


def may_stream(request: m.ProtocolRequest) -> bool:
    """Return whether a method returns a stream. With reflection, only the run can tell."""
    schema = request.arguments[-1]
    if not isinstance(schema, m.Constant) or not schema.value:
        return True
    return embedding.is_streaming(str(schema.value))


def response_scope(scope: Scope) -> FieldScope:
    return with_words(scope, PROTOCOLS["grpc"].answer, PROTOCOLS["grpc"].text_fields)


def resolve_probe(
    calls: CallResolver, node: n.GrpcCall, line: n.Node, scope: Scope, ports: tuple[str, ...]
) -> m.ProtocolRequest:
    """Resolve the call of a `ready` or `status` line."""
    calls.needs_port(node, ports)
    if node.port is not None:
        calls.check_port(node.port, ports)
    if node.until is not None:
        message = "a probe reads one response, so it cannot have `until`"
        calls.problems.report("bad-grpc-value", node.until.span, message, help="remove `until`")
    return resolve_call(calls.resolver, node, scope, line, node.file)


def resolve_call(
    resolver: ExpressionResolver, node: n.GrpcCall, scope: Scope, line: n.Node, file: n.Expr | None
) -> m.ProtocolRequest:
    """Resolve a call. `line` contains the expressions that read its response."""
    span, name = node.method.span, "".join(map(str, node.method.parts))
    message: m.Expression = m.RecordOf(span=span, type="record", fields=())
    if node.message is not None:
        message = resolver.analyse(node.message, scope)
    paths = dict(_response_paths(line, scope))
    schema: m.Expression = _list(span, [_list(span, [*_texts(span, p)]) for p in paths])
    if "." not in name and name != HEALTH:
        text = f"`{name}` does not name a service and a method"
        resolver.problems.report("unknown-grpc-method", span, text, help="write `SERVICE.METHOD`")
    elif (file is not None or name == HEALTH) and _has_extra(resolver, span):
        name = HEALTH_CHECK if name == HEALTH else name
        descriptors = checked_descriptors(resolver, node, name, file, message, paths)
        if descriptors is not None:
            schema = m.Constant(span=span, type="text", value=descriptors)
    until = None
    if node.until is not None:
        what = "the condition after `until`"
        until = condition(resolver, node.until, response_scope(scope), what)
    return m.ProtocolRequest(
        span=node.span,
        form="grpc",
        arguments=(*_texts(span, (name,)), message, _metadata(resolver, node, scope), schema),
        until=until,
        port=node.port.id if node.port else None,
    )


def _metadata(resolver: ExpressionResolver, node: n.GrpcCall, scope: Scope) -> m.RecordOf:
    fields: dict[str, m.Expression] = {}
    computed: list[tuple[m.Expression, m.Expression]] = []
    for written, value in node.headers:
        given = resolver.text(written, scope, "the name of a header")
        if not isinstance(given, m.Constant):
            lower = m.Apply(span=given.span, type="text", function="lower", arguments=(given,))
            computed.append((lower, resolver.inserted(value, scope)))
            continue
        name = str(given.value)
        if not _METADATA_NAME.fullmatch(name):
            resolver.problems.report(
                "bad-grpc-value",
                written.span,
                f"`{name}` is not a valid name for gRPC metadata",
                help="use letters, digits, `-`, `_` and `.`, and do not begin with `grpc-`",
            )
        fields[name.lower()] = resolver.inserted(value, scope)
    return m.RecordOf(span=node.method.span, type="record", fields=(*fields.items(), *computed))


def _has_extra(resolver: ExpressionResolver, span: Span) -> bool:
    missing = [each for each in _MODULES if program_lookup.find_module(each) is None]
    if missing:
        message = f"gRPC needs the Python package `{missing[0]}`, which is not installed"
        fix = program_lookup.install_extra("grpc")
        resolver.problems.report("missing-extra", span, message, help=fix)
    return not missing


def _response_paths(line: n.Node, scope: Scope) -> Iterator[tuple[FieldPath, Span]]:
    """Yield the longest chains of fields that a line reads from `message` and `messages`."""
    inner: set[int] = set()
    for node in walk(line):
        steps: list[str | None] = []
        root: n.Node = node
        while isinstance(root, n.Attribute | n.Index) and id(root) not in inner:
            inner.add(id(root))
            steps.insert(0, _step(root))
            root = root.value
        if not steps or not isinstance(root, n.Name) or root.id not in ("message", "messages"):
            continue
        if scope.find(root.id) is None:
            is_indexed = root.id == "messages" and steps[0] is None
            yield tuple(steps[is_indexed:]), node.span


def _step(node: n.Attribute | n.Index) -> str | None:
    match node:
        case n.Attribute(name=name) | n.Index(index=n.Text(parts=(str() as name,))):
            return name
    return None


def _texts(span: Span, values: FieldPath) -> Iterator[m.Expression]:
    return (m.Constant(span=span, type="text" if v else "none", value=v) for v in values)


def _list(span: Span, items: list[m.Expression]) -> m.Expression:
    return m.ListOf(span=span, type="list", items=tuple(items))
