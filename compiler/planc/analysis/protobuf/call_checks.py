"""Check of a gRPC call against the descriptors of its `.proto` file."""

from planc import model as m
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.loading.file_path_resolver import PathError
from planc.analysis.loading.file_path_resolver import resolve as resolve_path
from planc.analysis.protobuf import embedding, loader
from planc.analysis.protobuf.loader import ProtoFiles
from planc.analysis.protobuf.message_checks import check_request
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_formats.grpc import schema
from planc_vocabulary.grpc_statuses import HEALTH_CHECK

FieldPath = tuple[str | None, ...]


def checked_descriptors(
    resolver: ExpressionResolver,
    node: n.GrpcCall,
    name: str,
    file: n.Expr | None,
    message: m.Expression,
    paths: dict[FieldPath, Span],
) -> str | None:
    """Return the encoded descriptors of a call, or None if its file cannot be loaded."""
    proto = _load(resolver, None if name == HEALTH_CHECK else file)
    return _check(resolver, node, name, proto, message, paths) if proto else None


def _load(resolver: ExpressionResolver, file: n.Expr | None) -> ProtoFiles | None:
    """Load a `.proto` file, or the health protocol if there is none."""
    if file is None:
        return embedding.health_protocol()
    name, span = resolver.plain(file, "the path"), file.span
    if resolver.modules is None or span.path not in resolver.modules.project.files:
        return None  # The span is in an editor buffer that has no file.
    project = resolver.modules.project
    tried = project.files[span.path].tried
    found = resolve_path(project.root, span.path, name)
    tried.update(found.tried)
    if isinstance(found, PathError):
        help = "a path is relative to this file or to the project root, and must stay inside it"
        message = f"`{name}` is not a file in this project"
        resolver.problems.report("missing-file", span, message, help=help)
        return None
    try:
        return loader.load(project.root, found.path, tried)
    except schema.SchemaError as error:
        resolver.problems.report("bad-proto", span, error.message, help=error.help)
        return None


def _check(
    resolver: ExpressionResolver,
    node: n.GrpcCall,
    name: str,
    proto: ProtoFiles,
    message: m.Expression,
    paths: dict[FieldPath, Span],
) -> str:
    """Check a call against its descriptors, and return them encoded."""
    report = resolver.problems.report
    try:
        method = schema.find_method(name, proto.services)
    except schema.SchemaError as error:
        report("unknown-grpc-method", node.method.span, error.message, help=error.help)
        return ""
    check_request(resolver.problems, method, message)
    for path, span in paths.items():
        try:
            schema.check_path(method.output_type, path)
        except schema.SchemaError as error:
            report("unknown-grpc-field", span, error.message, help=error.help)
    if node.until is not None and not method.server_streaming:
        text = f"`until` ends a stream, but `{name}` returns one message"
        report("bad-grpc-value", node.until.span, text, help="remove `until`")
    return embedding.embed(method, proto)
