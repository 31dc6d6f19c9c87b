"""Encoding of records as the bodies of HTML forms, as a browser submits them."""

from collections.abc import Callable, Iterator, Mapping
from typing import Any
from urllib.parse import quote_plus

from planc_runtime.plan.expressions.compound_expr import Call, Record
from planc_runtime.plan.expressions.expr import Expr
from planc_runtime.plan.html.page_text import FieldValue
from planc_runtime.plan.values.value_formatting import as_text
lazy from planc_runtime.plan.html.charsets import encoded
lazy from planc_vocabulary.form_bodies import BOUNDARY

_IN_QUOTES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A"})


def form_body(fields: Any) -> Expr:
    """Encode a record as `application/x-www-form-urlencoded`."""
    return _encoded("form", urlencoded, fields)


def multipart_body(fields: Any) -> Expr:
    """Encode a record as `multipart/form-data`. A record with `content` is a file."""
    return _encoded("multipart", multipart, fields)


def _encoded(name: str, encode: Callable[[Any], str], fields: Any) -> Expr:
    literal = fields.fields if isinstance(fields, Record) else fields
    if not isinstance(literal, dict):
        return Call(name, encode, (fields,))
    if any(isinstance(value, dict | list | tuple) for value in literal.values()):
        return Call(name, encode, (Record(literal),))
    # A call with one argument for each field can be compiled for the fast path.
    return Call(
        name, lambda *values: encode(dict(zip(literal, values, strict=True))), (*literal.values(),)
    )


def _entries(fields: Any) -> list[tuple[str, Any]]:
    """A form with a field from a page is sent in that page's charset."""
    entries = list(_pairs(fields))
    for _, each in entries:
        if type(each) is FieldValue:
            return [(_as_bytes(k, each.charset), _as_bytes(v, each.charset)) for k, v in entries]
    return entries


def _as_bytes(value: Any, charset: str) -> Any:
    """Return a text whose UTF-8, with surrogate escapes, is its encoding in a charset."""
    # A text with such escapes already stands for bytes, as one from a recording does.
    if not isinstance(value, str) or any("\udc80" <= each <= "\udcff" for each in value):
        return value
    return encoded(value, charset).decode(errors="surrogateescape")


def _pairs(fields: Any) -> Iterator[tuple[str, Any]]:
    """Yield the fields of one record or several. A list repeats its name, and none omits it."""
    for record in fields if isinstance(fields, list | tuple) else [fields]:
        if not isinstance(record, Mapping):
            raise TypeError("the fields of a form must be a record")
        for name, given in record.items():
            for value in given if isinstance(given, list | tuple) else (given,):
                if value is not None:
                    yield name, value


def urlencoded(fields: Any) -> str:
    return "&".join(
        [f"{_quoted(name)}={_quoted(as_text(value))}" for name, value in _entries(fields)]
    )


def _quoted(text: str) -> str:
    return text if text.isalnum() and text.isascii() else quote_plus(text, errors="surrogateescape")


def multipart(fields: Any) -> str:
    parts = [_part(name, value) for name, value in _entries(fields)]
    if any(BOUNDARY in part for part in parts):
        raise ValueError("a field contains the boundary that separates the parts")
    return "".join(f"--{BOUNDARY}\r\n{part}\r\n" for part in parts) + f"--{BOUNDARY}--\r\n"


def _part(name: str, value: Any) -> str:
    head = f'Content-Disposition: form-data; name="{name.translate(_IN_QUOTES)}"'
    if not (isinstance(value, Mapping) and "content" in value):
        return f"{head}\r\n\r\n{as_text(value)}"
    if (filename := value.get("filename", name)) is not None:
        head += f'; filename="{as_text(filename).translate(_IN_QUOTES)}"'
    if (media_type := value.get("type", "application/octet-stream")) is not None:
        if not as_text(media_type).isprintable():
            raise ValueError("the type of a file contains a control character")
        head += f"\r\nContent-Type: {as_text(media_type)}"
    return f"{head}\r\n\r\n{as_text(value['content'])}"
