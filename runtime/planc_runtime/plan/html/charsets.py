"""The charsets of browsers, in which `ISO-8859-1` means windows-1252, and a page's choice of one.

Import this module only for a text that may not be UTF-8, because it loads the standard's table.
"""

import codecs
import re
from collections.abc import Iterable, Iterator
from functools import cache

import webencodings

from planc_runtime.plan.html.page_text import UTF_8
lazy from planc_runtime.plan.html.elements import Document

_MARKS = {codecs.BOM_UTF8: UTF_8, codecs.BOM_UTF16_LE: "utf-16le", codecs.BOM_UTF16_BE: "utf-16be"}
_DEFAULT = "windows-1252"
_PRESCAN = 1024
"""The bytes in which a `meta` counts even outside the `head`."""
_END_OF_HEAD = re.compile(rb"</head[\s>]|<body[\s>]", re.IGNORECASE)
_IN_CONTENT = re.compile(r"""charset\s*=\s*["']?([^\s;"']+)""", re.IGNORECASE)
_XML_DECLARATION = re.compile(rb"""<\?xml[^>]*?encoding\s*=\s*["']([\w:.-]+)["']""")
_UPPER_CASE = ("utf", "iso", "koi", "euc", "ibm", "gbk")


def first_known(labels: Iterable[str]) -> str | None:
    """Return the standard's name for the first label that it knows."""
    found = (webencodings.lookup(each) for each in labels if each.isascii())
    return next((each.name for each in found if each is not None), None)


def charset_of_page(content: bytes, header: str, *, is_xml: bool) -> str:
    """A byte order mark comes first, then the header, and then the page's own declaration."""
    marked = (name for mark, name in _MARKS.items() if content.startswith(mark))
    if outer := first_known((*marked, header)):
        return outer
    if own := first_known(_declarations(content, is_xml=is_xml)):
        # A declaration that can be read as ASCII is not in UTF-16.
        return _DEFAULT if own == "x-user-defined" else for_forms(own)
    try:
        content.decode()
    except UnicodeError:
        return UTF_8 if is_xml else _DEFAULT
    return UTF_8


def _declarations(content: bytes, *, is_xml: bool) -> Iterator[str]:
    if not is_xml:
        end = _END_OF_HEAD.search(content)
        head = content[: max(_PRESCAN, end.start() if end else 0)]
        for meta in Document(head.decode("latin-1"), scripting=False).find("meta"):
            if "charset" in meta.attributes:
                yield meta.attributes["charset"]
            elif meta.attributes.get("http-equiv", "").lower() == "content-type":
                yield from _IN_CONTENT.findall(meta.attributes.get("content", ""))[:1]
    if declaration := _XML_DECLARATION.match(content):
        yield declaration[1].decode()


def for_forms(charset: str) -> str:
    """Return the charset in which a browser submits the forms of a page."""
    return UTF_8 if charset.startswith(("utf-16", "replacement")) else charset


def official_name(charset: str) -> str:
    special = {"shift_jis": "Shift_JIS", "big5": "Big5"}
    return charset.upper() if charset.startswith(_UPPER_CASE) else special.get(charset, charset)


def decoded(content: bytes, charset: str, errors: str) -> str:
    if charset.startswith("windows-"):
        return codecs.charmap_decode(content, errors, _table(charset))[0]
    # The standard reads GBK as its superset.
    return _codec("gb18030" if charset == "gbk" else charset).decode(content, errors)[0]


def encoded(text: str, charset: str) -> bytes:
    """A character that the charset lacks becomes a reference such as `&#321;`, as in a browser."""
    if charset.startswith("windows-"):
        table = codecs.charmap_build(_table(charset))
        return codecs.charmap_encode(text, "xmlcharrefreplace", table)[0]
    # Python's GBK lacks the byte of the euro sign.
    parts = text.split("€") if charset == "gbk" else [text]
    return b"\x80".join(_codec(charset).encode(each, "xmlcharrefreplace")[0] for each in parts)


def _codec(charset: str) -> codecs.CodecInfo:
    found = webencodings.lookup(charset)
    assert found is not None
    return found.codec_info


@cache
def _table(charset: str) -> str:
    """Where Python leaves one of the bytes 0x80 to 0x9f undefined, a browser has a control code."""
    known = (_codec(charset).decode(bytes([byte]), "ignore")[0] for byte in range(256))
    return "".join(each or chr(at if at < 0xA0 else 0xFFFE) for at, each in enumerate(known))
