"""Reader of one entry of a HAR file, in the dialects of browsers, Playwright and mitmproxy."""

import base64
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote, urlencode

from planc.init.recording.bodies import (
    MAX_BODY,
    as_text,
    media_type,
    type_parameter,
    uncompressed,
)
from planc.init.recording.exchanges import Answer, Headers, SentRequest, header
from planc.init.recording.traffic_filter import (
    Captured,
    origin_of,
    reason_to_leave_out,
    target_of,
)

Attachment = Callable[[str], bytes | None]
_Object = dict[str, Any]
_URL_CHARACTERS = "!$%&'()*+,/:;=?@[]^|{}"
_ENCODED = re.compile(r"([\w.~*+-]|%[0-9A-Fa-f]{2})*", re.ASCII)
_LEADING_HEADERS = re.compile(rb"\AContent-Type: [^\n]+\n(Content-Length: \d+\r?\n)?\r?\n")
"""Firefox puts them into the text of a submitted form."""


class BadEntry(Exception):
    """Its text names the field that the entry lacks."""


@dataclass(frozen=True)
class HarEntry:
    seen: Captured
    started: datetime | None
    is_from_worker: bool
    """Whether a service worker answered. Its own request to the server is another entry."""


def read_entry(entry: object, attachment: Attachment) -> HarEntry | None:
    """Return None for a request that never left the browser. Raises BadEntry."""
    if not isinstance(entry, dict):
        raise BadEntry("request")
    request, response = _object(entry, "request"), _object(entry, "response")
    url, method = _string(request, "url").strip(), _string(request, "method").strip().upper()
    if not re.match(r"[A-Za-z][\w+.-]*:", url):
        raise BadEntry("request.url")
    if not re.fullmatch(r"[A-Z][A-Z_-]*", method):
        raise BadEntry("request.method")
    sent, received = _request_headers(request), _response_headers(response)
    origin = origin_of(url)
    if origin is None or method == "CONNECT" or header(received, "non-authoritative-reason"):
        return None
    status = _number(response, "status") or 0
    target = quote(target_of(url).partition("#")[0], _URL_CHARACTERS, errors="replace")
    seen = Captured(
        origin,
        SentRequest(method, target, sent),
        Answer(status if 100 <= status < 600 else 0, received, None),
        "websocket" if url.lower().startswith("ws") else _string(entry, "_resourceType").lower(),
    )
    if reason_to_leave_out(seen) is None:
        seen = _with_request_body(seen, request, attachment)
        text = _response_text(seen, _object(response, "content"), attachment)
        seen = replace(seen, answer=replace(seen.answer, text=text))
    return HarEntry(seen, _started(entry), response.get("_fetchedViaServiceWorker") is True)


def _started(entry: _Object) -> datetime | None:
    with suppress(ValueError):
        moment = datetime.fromisoformat(_string(entry, "startedDateTime"))
        return moment if moment.tzinfo else moment.replace(tzinfo=UTC)
    return None


def _request_headers(request: _Object) -> Headers:
    headers = list(_headers(request))
    # HTTP/2 sends each cookie in a header of its own.
    cookies = [value for name, value in headers if name == "cookie"] or _cookies(request)
    headers = [each for each in headers if each[0] != "cookie"]
    headers += [("cookie", "; ".join(cookies))] if cookies else []
    return _with_type(tuple(headers), _object(request, "postData"))


def _response_headers(response: _Object) -> Headers:
    headers = tuple(_headers(response))
    if not header(headers, "set-cookie"):
        headers += tuple(("set-cookie", each) for each in _cookies(response))
    if not header(headers, "location") and (location := _string(response, "redirectURL")):
        headers += (("location", location),)
    return _with_type(headers, _object(response, "content"))


def _headers(message: _Object) -> Iterator[tuple[str, str]]:
    for each in _objects(message, "headers"):
        if (name := _string(each, "name").strip().lower()) and not name.startswith(":"):
            # Firefox joins the values of a repeated header with line breaks.
            lines = re.split(r"\r?\n", _string(each, "value").strip())
            yield from ((name, line.strip()) for line in lines)


def _cookies(message: _Object) -> list[str]:
    return [f"{_string(e, 'name')}={_string(e, 'value')}" for e in _objects(message, "cookies")]


def _with_type(headers: Headers, content: _Object) -> Headers:
    kind = _string(content, "mimeType")
    is_given = header(headers, "content-type") or "/" not in kind or _number(content, "size") == 0
    return headers if is_given else (*headers, ("content-type", kind))


def _with_request_body(seen: Captured, request: _Object, attachment: Attachment) -> Captured:
    posted, headers = _object(request, "postData"), seen.request.headers
    body = _stored_bytes(posted, headers, attachment)
    if body is None and (text := _string(posted, "text")):
        body = _LEADING_HEADERS.sub(b"", _encoded(text, type_parameter(headers, "charset")))
        if header(headers, "content-encoding") and "\ufffd" in text:
            body = None  # Compressed data does not survive as text.
    if not body and (fields := _objects(posted, "params")):
        body, headers = _form(fields, headers)
    length = header(headers, "content-length")
    had_body = length.strip("0") or (not length and (_number(request, "bodySize") or 0) > 0)
    had_body = had_body or header(headers, "transfer-encoding") or _string(posted, "_file")
    if len(body or b"") > MAX_BODY or (had_body and not body):
        return replace(seen, lacks_body=True)
    return replace(seen, request=replace(seen.request, headers=headers, body=body or b""))


def _encoded(text: str, charset: str) -> bytes:
    try:
        return text.encode(charset or "utf-8", "surrogateescape")
    except LookupError, ValueError:
        return text.encode("utf-8", "replace")


def _form(fields: list[_Object], headers: Headers) -> tuple[bytes, Headers]:
    """Encode the fields of a form whose text the entry lacks. Return it with its headers."""
    others = tuple(each for each in headers if each[0] != "content-type")
    if media_type(headers) != "multipart/form-data":
        pairs = [(_string(each, "name"), _string(each, "value")) for each in fields]
        kind = header(headers, "content-type") or "application/x-www-form-urlencoded"
        # Some tools decode the fields, and others do not.
        joined, length = "&".join(map("=".join, pairs)), header(headers, "content-length")
        is_encoded = all(_ENCODED.fullmatch(each) for pair in pairs for each in pair)
        is_encoded &= length == str(len(joined)) if length else "%" in joined
        body = joined if is_encoded else urlencode(pairs, errors="replace")
        return body.encode(), (*others, ("content-type", kind))
    boundary, text = type_parameter(headers, "boundary") or "recorded-form-boundary", ""
    for each in fields:
        text += f"--{boundary}\r\nContent-Disposition: form-data; name={_quoted(each, 'name')}"
        if "fileName" in each:
            text += f"; filename={_quoted(each, 'fileName')}"
        if kind := _string(each, "contentType"):
            text += f"\r\nContent-Type: {kind}"
        text += f"\r\n\r\n{_part_content(each)}\r\n"
    kind = f"multipart/form-data; boundary={boundary}"
    return _encoded(f"{text}--{boundary}--\r\n", ""), (*others, ("content-type", kind))


def _part_content(field: _Object) -> str:
    """Charles saves a binary file in Base64, without saying so."""
    value, kind = _string(field, "value"), _string(field, "contentType")
    if "fileName" in field and kind and not kind.startswith("text/"):
        with suppress(ValueError):
            return base64.b64decode(value, validate=True).decode(errors="surrogateescape")
    return value


def _quoted(field: _Object, key: str) -> str:
    return '"' + re.sub(r'["\r\n]', lambda found: quote(found[0]), _string(field, key)) + '"'


def _response_text(seen: Captured, content: _Object, attachment: Attachment) -> str | None:
    status, headers = seen.answer.status, seen.answer.headers
    if data := _stored_bytes(content, headers, attachment):
        return as_text(data, headers)
    if _string(content, "encoding") != "base64" and (text := _string(content, "text")):
        is_garbled = header(headers, "content-encoding") and text.startswith("\x1f")
        if is_garbled:
            plain = uncompressed(_encoded(text, "latin-1"), headers)
            return None if plain is None else as_text(plain, headers)
        return as_text(_encoded(text, ""), ()) if len(text) <= MAX_BODY else None
    if status in (0, 304):
        return None
    is_empty = header(headers, "content-length") == "0" or seen.request.method == "HEAD"
    is_empty |= _number(content, "size") == 0 and ("text" in content or not media_type(headers))
    # No browser keeps the body of a redirect.
    return "" if is_empty or status == 204 or 300 <= status < 400 else None


def _stored_bytes(content: _Object, headers: Headers, attachment: Attachment) -> bytes | None:
    """Return a body that is attached or in base64, or an empty one if that is unreadable."""
    if name := _string(content, "_file") or _string(content, "_sha1"):
        data = attachment(name) or b""
    elif "base64" in (_string(content, "encoding"), _string(content, "_encoding")):
        try:
            data = base64.b64decode(_string(content, "text") + "==")
        except ValueError:
            return b""
    else:
        return None
    if (plain := uncompressed(data, headers)) is not None:
        return plain
    # Most tools decompress a body, and keep the header that names its coding.
    is_binary = re.search("[\0-\x08\ufffd]", as_text(data[:4096], headers)[:1000])
    return b"" if is_binary or len(data) > MAX_BODY else data


def _object(parent: _Object, key: str) -> _Object:
    return value if isinstance(value := parent.get(key), dict) else {}


def _objects(parent: _Object, key: str) -> list[_Object]:
    values = parent.get(key)
    return [each for each in values if isinstance(each, dict)] if isinstance(values, list) else []


def _string(parent: _Object, key: str) -> str:
    return str(value) if isinstance(value := parent.get(key), str | int | float) else ""


def _number(parent: _Object, key: str) -> int | None:
    with suppress(ValueError, OverflowError):
        return int(float(_string(parent, key)))
    return None
