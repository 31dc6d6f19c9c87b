"""Decoding of HTTP response bodies: content codings, charsets and JSON."""

import codecs
import zlib
from collections.abc import Callable, Mapping
from email.message import Message
from functools import lru_cache
from typing import Any

from planc_runtime.clients.errors import MAX_REPLY
from planc_runtime.clients.http.parser import CutResponse, HttpResponse
from planc_runtime.clients.issued_tokens import tokens_in, tokens_in_headers
from planc_runtime.interfaces.exact_json import DECODER, parse_json
from planc_runtime.interfaces.http_headers import Headers
from planc_runtime.plan.expressions.undecodable_body import CUT_BY_FAULT, Undecodable
from planc_runtime.plan.html.page_text import UTF_8, in_charset
from planc_runtime.plan.values.evaluation_errors import BodyTruncated
from planc_runtime.results.known_secrets import SECRETS
lazy from planc_runtime.plan.html.charsets import charset_of_page, decoded, first_known

MAX_DECODED = MAX_REPLY
"""The largest size in bytes to which a compressed body may expand."""
MAX_CODINGS = 4
TRUNCATED = "the connection ended without a TLS close_notify, so the body may be incomplete"
scan_json: Callable[[str, int], tuple[Any, int]] = vars(DECODER)["scan_once"]
"""Equivalent to `parse_json`, but does not skip whitespace around the value."""

_BODY_FIELDS = frozenset({"text", "json"})
_GZIP, _ZLIB, _RAW = 16 + zlib.MAX_WBITS, zlib.MAX_WBITS, -zlib.MAX_WBITS
_CHUNK = 1 << 14
_WIDE_MARKS = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_ANY_WIDE_MARK = tuple(mark for mark, _ in _WIDE_MARKS)


def fields_of(response: HttpResponse, used_names: frozenset[str] | None = None) -> dict[str, Any]:
    """Return the fields that a plan can use: status, code, headers, text and json.

    `json` is None for a body that is not JSON. Both `text` and `json` are `Undecodable` if the
    content is unknown. If `used_names` is given, only those fields are computed.
    """
    content = content_of(response)
    note_response_tokens(response.headers, content)
    fields: dict[str, Any] = {"status": response.status, "code": response.status}
    if used_names is None or "headers" in used_names:
        headers = fields["headers"] = Headers(response.headers)
        if (cookies := headers.get("set-cookie")) is not None:
            headers["set-cookie"] = str(cookies)  # The values of a plan have exact types.
    wanted = _BODY_FIELDS if used_names is None else _BODY_FIELDS & used_names
    if not wanted:
        return fields
    if isinstance(content, Undecodable):
        fields |= dict.fromkeys(sorted(wanted), content)
        return fields | _whole_json(response) if "json" in wanted else fields
    if "text" in wanted:
        fields["text"] = _text(response.headers, content)
    if "json" in wanted:
        try:
            fields["json"] = _parsed(content, response.headers)
        except ValueError, RecursionError:
            fields["json"] = None
    return fields


def note_response_tokens(headers: Mapping[str, str], content: bytes | Undecodable) -> bool:
    """Have the tokens in the headers and the body masked, and return whether there are any."""
    tokens = [*tokens_in_headers(headers), *tokens_in(content)]
    SECRETS.add_issued(tokens)
    return bool(tokens)


def _whole_json(response: HttpResponse) -> dict[str, Any]:
    """Return the `json` of a cut response if it is an object or an array, whose end is visible."""
    if not isinstance(response, CutResponse):
        return {}
    value = fields_of(HttpResponse(response.status, response.headers, response.body))["json"]
    return {"json": value} if isinstance(value, dict | list) else {}


def lossy_fields(
    response: HttpResponse, fields: Mapping[str, Any], *, is_data: bool
) -> dict[str, Any]:
    """Return `Undecodable` for each field whose value only substitutes for what the body holds.

    A condition may use such a field, but an operation must not return it as its value. `is_data`
    says that checkers read the value; then any body that is not JSON has no `json`.
    """
    text = fields.get("text")
    has_replacements = isinstance(text, str) and "\ufffd" in text
    lacks_json = fields.get("json", False) is None
    if not (has_replacements or lacks_json) or not 200 <= response.status < 300:
        return {}
    content = content_of(response)
    assert isinstance(content, bytes)
    lossy = {}
    if has_replacements and (charset := _charset(response.headers, content)):
        try:
            _decoded(content, charset)
        except UnicodeError:
            lossy["text"] = Undecodable(f"it is not valid {charset}")
    if lacks_json and content.strip() and (is_data or _claims_json(response.headers, content)):
        try:
            _parsed(content, response.headers)
        except ValueError, RecursionError:
            lossy["json"] = Undecodable("it is not JSON")
    return lossy


def content_of(response: HttpResponse) -> bytes | Undecodable:
    """Return the body with its content codings removed."""
    if not response.complete:
        is_cut = isinstance(response, CutResponse)
        return CUT_BY_FAULT if is_cut else Undecodable(TRUNCATED, error=BodyTruncated)
    content, header = response.body, response.headers.get("content-encoding")
    if not header or not content:
        return content
    names = (name.strip().lower() for name in header.split(","))
    # Some servers put a charset or "none" here. Other clients ignore such names, too.
    codings = [name for name in names if name not in ("", "identity", "none", "utf-8", "utf8")]
    if len(codings) > MAX_CODINGS:
        return Undecodable(f"it has more than {MAX_CODINGS} content codings")
    for coding in reversed(codings):
        if coding not in ("gzip", "x-gzip", "deflate"):
            reason = f"its content coding {coding!r} is not supported; accept gzip or deflate"
            return Undecodable(reason, damaged=False)
        try:
            content = _inflated(content, _deflate_format(content) if coding == "deflate" else _GZIP)
        except zlib.error:
            return Undecodable(f"it is not valid {coding}")
        except OverflowError:
            return Undecodable(f"it expands to more than {MAX_DECODED >> 20} MiB")
    return content


def _deflate_format(data: bytes) -> int:
    """RFC 9110 asks for a zlib header before deflate data, and some servers omit it."""
    has_header = len(data) > 1 and data[0] & 0x0F == 8 and int.from_bytes(data[:2]) % 31 == 0
    return _ZLIB if has_header else _RAW


def _inflated(data: bytes, window: int) -> bytes:
    """Decompress all members; raises zlib.error, and OverflowError beyond MAX_DECODED."""
    result = bytearray()
    stream = zlib.decompressobj(window)
    # Each member copies the rest of its input, so small pieces keep many members linear.
    for start in range(0, len(data), _CHUNK):
        piece = data[start : start + _CHUNK]
        while piece:
            if stream.eof:
                stream = zlib.decompressobj(window)
            result += stream.decompress(piece, MAX_DECODED + 1 - len(result))
            if len(result) > MAX_DECODED:
                raise OverflowError
            piece = stream.unused_data
    if not stream.eof:
        raise zlib.error("the stream is truncated")
    return bytes(result)


def _text(headers: Mapping[str, str], content: bytes) -> str:
    charset = _charset(headers, content) or UTF_8
    text = _decoded(content, charset, "replace")
    return in_charset(text.removeprefix("\ufeff"), charset) if _is_page(headers, content) else text


def _decoded(content: bytes, charset: str, errors: str = "strict") -> str:
    # Only Python's codec for UTF-16 follows a byte order mark.
    if charset not in (UTF_8, "utf-16") and (known := first_known([charset])):
        return decoded(content, known, errors)
    return content.decode(charset, errors)


def _is_page(headers: Mapping[str, str], content: bytes) -> bool:
    """Without a type, a browser takes markup for HTML."""
    kind = _media_type(headers)
    return kind.endswith(("html", "/xml", "+xml")) if kind else content.lstrip().startswith(b"<")


def _charset(headers: Mapping[str, str], content: bytes) -> str | None:
    """Return the charset of a page, or that which a header or a byte order mark declares."""
    label = _label(headers.get("content-type", ""))
    if _is_page(headers, content):
        if label == UTF_8 and not content.startswith(_ANY_WIDE_MARK):
            return label
        return charset_of_page(content, label, is_xml=_media_type(headers).endswith("xml"))
    if _is_charset(label):
        return label
    return next((name for mark, name in _WIDE_MARKS if content.startswith(mark)), None)


@lru_cache(maxsize=256)
def _label(content_type: str) -> str:
    message = Message()
    message["content-type"] = content_type
    try:
        return message.get_content_charset("")
    except ValueError:
        return ""


@lru_cache(maxsize=256)
def _is_charset(label: str) -> bool:
    try:
        # Python also has codecs that are not charsets, such as hex and idna.
        return bool(label and _decoded(b"\xff", label, "replace"))
    except LookupError, ValueError:
        return False


def _media_type(headers: Mapping[str, str]) -> str:
    return headers.get("content-type", "").partition(";")[0].strip().lower()


def _parsed(content: bytes, headers: Mapping[str, str]) -> Any:
    """Parse JSON; raises ValueError and RecursionError.

    JSON is Unicode whatever the header says (RFC 8259, 8.1), so the charset is the last resort.
    """
    try:
        text = content.decode()
        value, end = scan_json(text, 0)
        if end == len(text):
            return value
    except StopIteration, ValueError:
        pass
    try:
        return parse_json(content)
    except ValueError:
        if (charset := _charset(headers, content)) is None:
            raise
    return parse_json(_decoded(content, charset))


def _claims_json(headers: Mapping[str, str], content: bytes) -> bool:
    media_type = _media_type(headers)
    return media_type.endswith(("/json", "+json")) or content.lstrip()[:1] in (b"{", b"[")
