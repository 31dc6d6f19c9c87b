"""Decoding of recorded bodies as the client of plans does it, within a limit of size."""

from email.message import Message

from planc.init.recording.exchanges import Headers, header
from planc_runtime.clients.http.body import content_of, fields_of
from planc_runtime.clients.http.parser import HttpResponse

MAX_BODY = 4 * 10**6
READABLE_CODINGS = ("gzip", "deflate")


def media_type(headers: Headers) -> str:
    return header(headers, "content-type").partition(";")[0].strip().lower()


def type_parameter(headers: Headers, name: str) -> str:
    """Return a parameter of the content type, such as `charset`, or an empty string."""
    message = Message()
    message["content-type"] = header(headers, "content-type")
    found = message.get_param(name)
    return found if isinstance(found, str) else ""


def uncompressed(data: bytes, headers: Headers) -> bytes | None:
    """Remove the content codings of a body. Return None if it is unreadable or too large."""
    codings = ",".join(value for name, value in headers if name == "content-encoding")
    content = content_of(HttpResponse(200, {"content-encoding": codings}, data))
    return content if isinstance(content, bytes) and len(content) <= MAX_BODY else None


def as_text(data: bytes, headers: Headers) -> str:
    response = HttpResponse(200, {"content-type": header(headers, "content-type")}, data)
    return str(fields_of(response, frozenset({"text"}))["text"]).removeprefix("\ufeff")
