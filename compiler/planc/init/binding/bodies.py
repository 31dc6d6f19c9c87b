"""Decoding of a recorded request's body into the values from which a plan encodes it again."""

import json
import re
from collections.abc import Iterable
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import parse_qsl

from planc.init.binding.steps import Encoding
from planc.init.recording.bodies import media_type, type_parameter
from planc.init.recording.exchanges import GRPC, SentRequest
from planc.syntax.printer.generated_nodes import MAX_DEPTH
from planc_runtime.plan.expressions.form_encoding import multipart, urlencoded
from planc_vocabulary.form_bodies import BOUNDARY, MEDIA_TYPES

MAX_TEXT = 16 * 1024
"""The most bytes of a body or an uploaded text that a plan spells out."""
MAX_BINARY = 64 * 1024
"""The most bytes of other content. In Base64, they fit into a variable of the environment."""
MADE_UP_BYTES = b"\0planc\xff\0\0"
CONTENT_TYPES = {
    Encoding.JSON: "application/json",
    Encoding.FORM: MEDIA_TYPES["form"],
    Encoding.MULTIPART: MEDIA_TYPES["multipart"],
}
_CONTROL = re.compile(rb"[\0-\x08\x0e-\x1a]")
_spelling = partial(json.loads, object_pairs_hook=list, parse_float=str, parse_int=str)


class Body(NamedTuple):
    encoding: Encoding
    values: Any
    """JSON, a text, or the fields of a form. Binary content is `bytes`.

    A byte of a text that is not UTF-8, as in a Latin-1 form, is a surrogate escape. The plan's
    client sends it as that byte again, so nobody has to know the encoding of the page.
    """
    difference: str = ""
    """How the plan's body differs from the recorded one, as a clause."""


_TOO_LARGE = Body(Encoding.NONE, None, "its body is empty, because the recorded one is too large")


def decoded(request: SentRequest) -> Body:
    """Return the values of a body, such as `{"a": "1"}` for `a=1`."""
    kind = media_type(request.headers)
    if not request.body:
        return Body(Encoding.NONE, None)
    if kind == "multipart/form-data":
        return _multipart(request.body, type_parameter(request.headers, "boundary").encode())
    if isinstance(text := _content(request.body), bytes):
        return Body(Encoding.TEXT, text) if len(text) <= MAX_BINARY else _TOO_LARGE
    # `curl -d` calls any body a form.
    if request.method == GRPC or "json" in kind or text.lstrip().startswith(("{", "[")):
        try:
            values = json.loads(request.body.decode())
            # A plan's records are not that deep, and its client would send 1e400 as `Infinity`.
            if _depth(values) > MAX_DEPTH:
                return Body(Encoding.TEXT, text)
            if _spelling(text) == _spelling(json.dumps(values, allow_nan=False)):
                return Body(Encoding.JSON, values)
        except ValueError, RecursionError:
            return Body(Encoding.TEXT, text)
        return Body(Encoding.JSON, values, "its JSON repeats no field and shortens the numbers")
    if kind == MEDIA_TYPES["form"] and "=" in text and not text.startswith("<"):
        fields = _records(parse_qsl(text, keep_blank_values=True, errors="surrogateescape"))
        if urlencoded(fields) == text:
            return Body(Encoding.FORM, fields)
        return Body(Encoding.FORM, fields, "its form is percent-encoded in the usual way")
    return Body(Encoding.TEXT, text)


def _depth(value: object) -> int:
    items = list(value.values()) if isinstance(value, dict) else value
    return 1 + max(map(_depth, items), default=0) if isinstance(items, list) else 0


def _content(data: bytes) -> str | bytes:
    if len(data) > MAX_TEXT or _CONTROL.search(data):
        return data
    return data.decode(errors="surrogateescape")


def _records(pairs: Iterable[tuple[str, Any]]) -> dict[str, Any] | list[dict[str, Any]]:
    """Return fields in their order: `a=1&a=2&b=3&a=4` is `[{a: [1, 2], b: 3}, {a: 4}]`."""
    groups: list[dict[str, list[Any]]] = [{}]
    for name, value in pairs:
        if name in groups[-1] and name != next(reversed(groups[-1])):
            groups.append({})
        groups[-1].setdefault(name, []).append(value)
    records = [{k: v if v[1:] else v[0] for k, v in each.items()} for each in groups]
    return records if records[1:] else records[0]


def _multipart(body: bytes, boundary: bytes) -> Body:
    """The parser of `email` would decode names and content, which must remain as they were sent."""
    pairs: list[tuple[str, Any]] = []
    difference = ""
    for part in (b"\r\n" + body).split(b"\r\n--" + boundary)[1:-1]:
        lines, _, data = part.partition(b"\r\n\r\n")
        head = lines.decode(errors="surrogateescape")
        if len(data) > MAX_BINARY:
            data = MADE_UP_BYTES
            difference = f"its upload is made up, because the file has over {MAX_BINARY >> 10} KiB"
        name, filename = _parameter(head, "name") or "", _parameter(head, "filename")
        kind = re.search(r"(?i)\ncontent-type: *([ -~]*)", head)
        file = {"filename": filename, "type": kind and kind[1], "content": _content(data)}
        pairs.append((name, file if kind or filename is not None else file["content"]))
        usual = multipart({name: {**file, "content": ""}})
        if not usual.lower().startswith(f"--{BOUNDARY}{head}\r\n\r\n".lower()):
            difference = difference or "its parts have only the usual headers"
    return Body(Encoding.MULTIPART, _records(pairs), difference)


def _parameter(head: str, name: str) -> str | None:
    found = re.search(rf'(?i); *{name}=(?:"(.*?)"(?= *(?:;|\r|$))|([^;\r]*))', head)
    return found and (found[1] or found[2] or "")
