"""The text of a response in every protocol, beside that of its request. Headers are never shown."""

import html
import re
from collections.abc import Mapping
from typing import Any

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.exact_json import json_text
from planc_runtime.interfaces.exchange import Exchange
from planc_runtime.interfaces.text_conversion import bytes_text
from planc_runtime.plan.expressions.undecodable_body import Undecodable
from planc_runtime.plan.values.excerpts import EXAMINED, WIDTH, excerpt, long_excerpt

_CONTENT = ("text", "details", "reply", "rows", "message")
"""The fields that hold the content of a response. The first one that is set is quoted."""
_PAGE = re.compile(r"\s*<(!doctype html|html)", re.I)
_MARKUP = re.compile(r"<(style|script)\b.*?(</\1>|\Z)|<[^<>]*>", re.I | re.S)


def exchange_of(reply: Reply) -> Exchange:
    """Quote the reply of a client."""
    reply = reply.last_step or reply
    status, error, content = _status(reply.fields), reply.error or "", content_of(reply.fields)
    if not content and reply.fields.get("reply", "") is None and not error:
        content = "(nil)"
    elif not content and reply.value is not None:
        content = value_text(reply.value)
    response = _joined(status, content) if content else error or status or "ok"
    request = reply.request() if reply.request else ""
    return _exchange(request, response, reply.display_node or "", reply.fields)


def error_text(reply: Reply) -> str:
    """Return the error of a reply with the start of its response, for use inside a sentence."""
    error, content = reply.error or "", excerpt(content_of(reply.fields))
    return error if content in error else f"{error}: {content}"


def exchange_of_fields(request: str, node: str, fields: Mapping[str, Any]) -> Exchange:
    """Quote a response that is no reply of a client."""
    return _exchange(request, _joined(_status(fields), content_of(fields)), node, fields)


def _exchange(request: str, response: str, node: str, fields: Mapping[str, Any]) -> Exchange:
    streams = _streams(fields) if "exit" in fields else []
    is_cut = len(response) > WIDTH or any(len(each) > WIDTH // len(streams) for each in streams)
    output = "\n".join(map(long_excerpt, streams)) if is_cut else ""
    return Exchange(excerpt(request, is_request=True), excerpt(response), node, output=output)


def _streams(fields: Mapping[str, Any]) -> list[str]:
    return [each for name in ("errors", "output") if (each := fields[name].strip())]


def _status(fields: Mapping[str, Any]) -> str:
    return f"exit {fields['exit']}" if "exit" in fields else str(fields.get("status", ""))


def _joined(status: str, content: str) -> str:
    return content if content.startswith(status) else f"{status} {content}"


def content_of(fields: Mapping[str, Any]) -> str:
    if "exit" in fields:
        streams = _streams(fields)
        return " | ".join(_first_and_last_line(each, WIDTH // len(streams)) for each in streams)
    for name in _CONTENT:
        # An undecodable body raises an error if it is compared.
        if (value := fields.get(name)) is not None and (text := value_text(value)):
            is_page = _PAGE.match(text)
            return (
                html.unescape(_MARKUP.sub(" ", text[: 8 * EXAMINED])).strip() if is_page else text
            )
    return ""


def _first_and_last_line(output: str, width: int) -> str:
    """A program states its error before its usage, or after its traceback."""
    if len(output) <= width or output.count("\n") < 2:
        return output
    return " … ".join((output.partition("\n")[0], output.rpartition("\n")[2]))


def value_text(value: Any) -> str:
    if isinstance(value, Undecodable):
        return f"({value.describe()})"
    if isinstance(value, bytes):
        return bytes_text(value)
    return value if isinstance(value, str) else value_json(value)


def value_json(value: Any) -> str:
    try:
        return json_text(value, ensure_ascii=False, default=str)
    except TypeError, ValueError, RecursionError:
        return f"({type(value).__name__})"
