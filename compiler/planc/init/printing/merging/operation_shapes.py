"""What makes two operations the same write, and what one may have to take from the other."""

import re
from urllib.parse import parse_qsl

from planc.init.printing.merging.plan_items import Item, all_of
from planc.syntax import nodes as n

HOLE = "\0"
"""It replaces each interpolation in the shape of a text."""
_SELECTORS = frozenset(
    {"_method", "action", "controller", "intent", "method", "operationName", "query"}
)
"""The fields with which GraphQL, JSON-RPC and forms select one of the operations at a path."""
_SELECTED = re.compile(r"(?:[^{]*\{\s*)?(?:\w+\s*:\s*(?=\w))?([\w./]*)")


def shape(text: n.Expr) -> str:
    parts = text.parts if isinstance(text, n.Text) else (text,)
    return "".join(each if isinstance(each, str) else HOLE for each in parts)


def is_write(operation: n.Operation) -> bool:
    if isinstance(operation.action, n.HttpCall):
        is_link = operation.unknown_when is not None and any(operation.roles)
        return is_link or operation.action.method not in ("GET", "HEAD", "OPTIONS")
    return isinstance(operation.action, n.GrpcCall)


def is_same_write(first: n.Operation, second: n.Operation) -> bool:
    """Requests with no field in common are two, such as the updates of a name and of a price."""
    fields, others = _fields(first).keys(), _fields(second).keys()
    return _is_same_route(first, second) and bool(fields & others or not (fields and others))


def _is_same_route(first: n.Operation, second: n.Operation) -> bool:
    match first.action, second.action:
        case n.HttpCall() as one, n.HttpCall() as other:
            selected, rivals = _selectors(one), _selectors(other)
            is_rival = any(rivals.get(key, value) != value for key, value in selected.items())
            return one.method == other.method and _path(one) == _path(other) and not is_rival
        case n.GrpcCall() as one, n.GrpcCall() as other:
            return one.method == other.method
    return False


def _path(call: n.HttpCall) -> list[str]:
    """An id is the same part of a path, whether it is a variable or a constant."""
    parts = shape(call.url).partition("?")[0].rstrip("/").split("/")
    return [HOLE if HOLE in each or each.isdecimal() else each for each in parts]


def _selectors(call: n.HttpCall) -> dict[str, str]:
    fields = parse_qsl(shape(call.url).partition("?")[2])
    form = call.form_fields or call.multipart
    for body in (call.json, *(form.items if isinstance(form, n.ListLiteral) else [form])):
        pairs = body.fields if isinstance(body, n.Record) else ()
        fields += [(str(key), shape(value)) for key, value in pairs if isinstance(value, n.Text)]
    return {
        key: found[1]
        for key, value in fields
        if key in _SELECTORS and (found := _SELECTED.match(value))
    }


def _fields(operation: n.Operation) -> dict[object, n.Expr]:
    records = all_of(n.Record, operation.action)
    return {key: value for record in records for key, value in record.fields}


def numbered_fields(operation: n.Operation) -> dict[object, str]:
    """Return the shape of each field whose text differs from call to call."""
    fields = _fields(operation).items()
    texts = ((key, shape(value)) for key, value in fields if isinstance(value, n.Text))
    return {key: text for key, text in texts if HOLE in text and key not in _SELECTORS}


def with_result_of(own: Item, item: Item) -> str:
    """Return the head of `item`, with the `returns` that the callers of `own` may need."""
    match own.node, item.node:
        case n.Operation(returns=n.Node() as result), n.Operation(
            returns=None, action=n.HttpCall() | n.GrpcCall() as action
        ):
            start, at = own.node.span.start, action.span.end - item.node.span.start
            text = own.head[result.span.start - start : result.span.end - start]
            return f"{item.head[:at]} returns {text}{item.head[at:]}"
    return item.head
