"""Semantic analysis of `form`, `multipart` and `query`, which encode records in a request."""

import base64
from pathlib import PurePosixPath

from planc import model as m
from planc.analysis.expressions import constant_folding
from planc.analysis.expressions.expression_resolver import ExpressionResolver
from planc.analysis.names.scope import Scope
from planc.analysis.services.node_file_resolver import find_source
from planc.source.span import Span
from planc.syntax import nodes as n
from planc_vocabulary.form_bodies import MEDIA_TYPES

MAX_UPLOAD = 1 << 20
"""The size in bytes of the largest project file that a generated module embeds."""
_FILE_FIELDS = ("content", "file", "filename", "type")


def with_form(
    resolver: ExpressionResolver, node: n.HttpCall, call: m.HttpCall, scope: Scope
) -> m.HttpCall:
    """Return a request with the body that its `form` or `multipart` describes."""
    kind, fields = ("form", node.form_fields) if node.form_fields else ("multipart", node.multipart)
    if fields is None:
        return call
    span = fields.span
    if node.json or node.body or (node.form_fields and node.multipart):
        resolver.problems.report(
            "bad-form",
            span,
            f"the request has another body besides `{kind}`",
            help="keep one of `json`, `body`, `form` and `multipart`",
        )
    argument = _records(resolver, fields, scope, kind)
    body = m.Apply(span=span, type="text", function=f"{kind}_body", arguments=(argument,))
    content_type = (_text("Content-Type", span), _text(MEDIA_TYPES[kind], span))
    return call.changed(body=body, headers=(content_type, *call.headers))


def with_query(
    resolver: ExpressionResolver, node: n.HttpCall, url: m.Expression, scope: Scope
) -> m.Expression:
    """Append the fields of `query` to a path or a URL, encoded as those of a form."""
    if node.query is None:
        return url
    fields = _records(resolver, node.query, scope, "query")
    encoded = m.Apply(span=fields.span, type="text", function="form_body", arguments=(fields,))
    parts = url.parts if isinstance(url, m.Template) else (str(constant_folding.value_of(url)),)
    has_query = any(isinstance(each, str) and "?" in each for each in parts)
    return m.Template(
        span=url.span, type="text", parts=(*parts, "&" if has_query else "?", encoded)
    )


def _records(resolver: ExpressionResolver, node: n.Expr, scope: Scope, kind: str) -> m.Expression:
    if isinstance(node, n.SplicedList):
        listed = resolver.analyse(node, scope)
        return _with_files(resolver, listed) if kind == "multipart" else listed
    if not isinstance(node, n.ListLiteral):
        return _record(resolver, node, scope, kind)
    records = tuple(_record(resolver, each, scope, kind) for each in node.items)
    return m.ListOf(span=node.span, type="list", items=records)


def _record(resolver: ExpressionResolver, node: n.Expr, scope: Scope, kind: str) -> m.Expression:
    record = resolver.folded(resolver.typed(node, scope, "record", f"the fields of `{kind}`"))
    return _with_files(resolver, record) if kind == "multipart" else record


def _with_files(resolver: ExpressionResolver, value: m.Expression) -> m.Expression:
    """Resolve the files in a record of a multipart form, or in each written record of a list."""
    match known := resolver.folded(value):
        case m.RecordOf(fields=fields):
            return known.changed(fields=tuple((name, _part(resolver, e)) for name, e in fields))
        case m.ListOf(items=items):
            return known.changed(items=tuple(_with_files(resolver, each) for each in items))
        case m.Operator(op="+", operands=lists):
            return known.changed(operands=tuple(_with_files(resolver, each) for each in lists))
    return value


def _text(value: str, span: Span) -> m.Constant:
    return m.Constant(span=span, type="text", value=value)


def _part(resolver: ExpressionResolver, value: m.Expression) -> m.Expression:
    """Check the description of a file, and embed the content of a project file."""
    if isinstance(value, m.ListOf):
        return value.changed(items=tuple(_part(resolver, each) for each in value.items))
    if not isinstance(value, m.RecordOf):
        return value
    fields = value.named_fields()
    has_others = value.computed_names() or not fields.keys() <= set(_FILE_FIELDS)
    if has_others or ("content" in fields) == ("file" in fields):
        resolver.problems.report(
            "bad-form",
            value.span,
            "a record in `multipart` describes a file, by its `content` or by a project `file`",
            help='write { filename: "a.txt", type: "text/plain", content: v } or { file: "a.png" }',
        )
        return value
    if (path := fields.pop("file", None)) is None:
        return value
    path = resolver.folded(path)
    name = constant_folding.value_of(path) if constant_folding.known(path) else None
    if not isinstance(name, str):
        message = "the path of an uploaded file must be known at compile time"
        help = "for a computed file, write `{ filename: NAME, content: TEXT }`"
        resolver.problems.report("not-constant", path.span, message, help=help)
        return value
    encoded = _text(base64.b64encode(_content(resolver, name, path.span)).decode(), path.span)
    fields["content"] = m.Apply(
        span=path.span, type="text", function="unbase64", arguments=(encoded,)
    )
    fields.setdefault("filename", _text(PurePosixPath(name).name, path.span))
    return value.changed(fields=tuple(fields.items()))


def _content(resolver: ExpressionResolver, written: str, span: Span) -> bytes:
    path = find_source(resolver, written, span)
    if path is None or resolver.modules is None:
        return b""
    try:
        with (resolver.modules.project.root / path).open("rb") as file:
            content = file.read(MAX_UPLOAD + 1)
    except OSError as error:
        message = f"`{written}` cannot be read: {error.strerror}"
        resolver.problems.report("missing-file", span, message, help="check its permissions")
        return b""
    if len(content) > MAX_UPLOAD:
        resolver.problems.report(
            "bad-form",
            span,
            f"`{written}` is larger than {MAX_UPLOAD >> 20} MiB",
            help="upload generated data instead: `content: v` and the workload's `values size`",
        )
        return b""
    return content
