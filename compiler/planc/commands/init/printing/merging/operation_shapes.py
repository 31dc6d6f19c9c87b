"""What makes two operations the same request, and what lets one replace the other."""

from __future__ import annotations

import re
from difflib import SequenceMatcher
from urllib.parse import parse_qsl

from planc.commands.init.printing.merging.plan_items import all_of
from planc.syntax import nodes as n

HOLE = "\0"
"""It replaces each interpolation in the shape of a text."""
_SELECTORS = frozenset(
    {"_method", "action", "controller", "intent", "method", "operationName", "query"}
)
"""The fields with which GraphQL, JSON-RPC and forms select one of the operations at a path."""
_SELECTED = re.compile(r"(?:[^{]*\{\s*)?(?:\w+\s*:\s*(?=\w))?([\w./]*)")


def shape(text: n.Text) -> str:
    return "".join(each if isinstance(each, str) else HOLE for each in text.parts)


def is_write(operation: n.Operation) -> bool:
    if isinstance(operation.action, n.HttpCall):
        is_link = operation.unknown_when is not None and any(operation.roles)
        return is_link or operation.action.method not in ("GET", "HEAD", "OPTIONS")
    return isinstance(operation.action, n.GrpcCall)


def is_same_request(first: n.Operation, second: n.Operation) -> bool:
    """Compare the method and the shape of the path, or else the whole action."""
    match first.action, second.action:
        case n.HttpCall() as one, n.HttpCall() as other:
            selected, rivals = _selectors(one), _selectors(other)
            is_rival = any(rivals.get(key, value) != value for key, value in selected.items())
            return one.method == other.method and _path(one) == _path(other) and not is_rival
        case n.GrpcCall() as one, n.GrpcCall() as other:
            return one.method == other.method
        case n.Flow(), _:
            return False
    return first.action == second.action


def _path(call: n.HttpCall) -> list[str]:
    """An id is the same part of a path, whether it is a variable or a constant."""
    parts = shape(call.url).partition("?")[0].rstrip("/").split("/")
    return [HOLE if HOLE in each or each.isdecimal() else each for each in parts]


def _selectors(call: n.HttpCall) -> dict[str, str]:
    fields = parse_qsl(shape(call.url).partition("?")[2])
    for body in (call.json, call.form_fields, call.multipart):
        pairs = body.fields if isinstance(body, n.Record) else ()
        fields += [(str(key), shape(value)) for key, value in pairs if isinstance(value, n.Text)]
    return {
        key: found[1]
        for key, value in fields
        if key in _SELECTORS and (found := _SELECTED.match(value))
    }


def is_interchangeable(first: n.Operation, second: n.Operation) -> bool:
    """Return whether the callers of one operation could call the other, once both return."""
    results = (each.returns for each in (first, second) if each.returns)
    fields = {frozenset(dict(e.fields) if isinstance(e, n.Record) else ()) for e in results}
    is_alike = type(first.action) is type(second.action)
    return is_alike and len(first.parameters) == len(second.parameters) and len(fields) <= 1


def loses_nothing(before: str, after: str) -> bool:
    """Return whether a text only has other or further words, so that no added clause goes away."""
    old, new = (re.findall(r"\w+|\S", each) for each in (before, after))
    edits = SequenceMatcher(None, old, new, autojunk=False).get_opcodes()
    return all(end - start <= new_end - new_start for _, start, end, new_start, new_end in edits)


def rewordings(learned: n.Operation, existing: n.Operation) -> dict[str, str]:
    """Return the shape that `existing` gives to each numbered field of `learned`."""
    ours, theirs = _numbered_fields(learned), _numbered_fields(existing)
    renamed = [text for key, text in theirs.items() if key not in ours]
    theirs |= zip([key for key in ours if key not in theirs], renamed, strict=False)
    return {
        text: theirs[key]
        for key, text in ours.items()
        if text.strip(HOLE) and text.count(HOLE) == theirs.get(key, "").count(HOLE)
    }


def _numbered_fields(operation: n.Operation) -> dict[object, str]:
    fields = (pair for each in all_of(n.Record, operation.action) for pair in each.fields)
    texts = ((key, shape(each)) for key, each in fields if isinstance(each, n.Text))
    return {key: text for key, text in texts if HOLE in text and key not in _SELECTORS}
