"""The values inside a text that is a document itself: GraphQL, JSON, XML or CSV.

A parser would lose the spelling of the rest, which a replay must send as it was. A value keeps its
escapes too, so a plan can put it back without knowing the language.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from planc.init.binding.shapes import is_plain

_RECORD = re.compile(r'\s*(\[\s*["\d{\[]|\{\s*"|(query|mutation)\s*\w*\s*[({])')
_RECORD_TOKEN = re.compile(
    r'(?s)(?P<comment>#[^\n]*)|"""(?P<block>.*?)"""|(?P<name>"(?:[^"\\]|\\.)*"|\w+)\s*:'
    r'|"(?P<text>(?:[^"\\]|\\.)*)"|(?P<number>\d{1,4300}(?:\.\d+)?)(?![\w.])|[\w.]+'
)
"""Python refuses to convert a longer number, so that remains a part of the syntax."""
_XML_TOKEN = re.compile(
    r"(?s)(?P<comment><!--.*?-->)|<!\[CDATA\[(?P<block>.*?)\]\]>|<[?!][^>]*>"
    r"|<(?:[\w.-]+:)?(?P<name>[\w.-]+)|(?<=>)\s*(?P<text>[^<\s](?:[^<]*[^<\s])?)"
    r"""|(?P<attribute>[\w:.-]+)\s*=\s*(?P<quote>["'])(?P<quoted>.*?)(?P=quote)"""
)
_XML_SYNTAX = re.compile(r"xmlns(:.*)?|xsi:.*|.*:encodingStyle")
_VALUE_GROUPS = ("block", "text", "number", "quoted")


class Embedded(NamedTuple):
    name: str
    value: str | int | float
    is_heading: bool = False


def split_document(text: str, name: str, *, is_body: bool) -> list[str | Embedded]:
    """Return the syntax and the values of a field's text, or nothing if it is no document.

    `{ user(pin: 12) }` becomes `["{ user(pin: ", Embedded("pin", 12), ") }"]`. Comments are
    dropped. Markup in a field is a typed text, unless it says that it is XML.
    """
    start, end = text.lstrip(), text.rstrip()
    if (name == "query" and "{" in text) or (_RECORD.match(text) and end.endswith(("}", "]"))):
        return list(_pieces(text, name, _RECORD_TOKEN))
    if start.startswith("<" if is_body else "<?xml") and end.endswith(">"):
        return list(_pieces(text, name, _XML_TOKEN))
    return next(filter(None, (_cells(text, name, each) for each in ",;\t")), [])


def _cells(text: str, name: str, separator: str) -> list[str | Embedded]:
    """Return the pieces of a table. In prose, the lines differ, or a space follows a comma."""
    cell = re.compile(rf'"((?:[^"]|"")*)"|([^{separator}\r\n\ufeff]+)')
    widths = [each.count(separator) for each in cell.sub("x", text).splitlines() if each]
    if len(widths) < 2 or set(widths) != {max(widths[0], 1)}:
        return []
    pieces: list[str | Embedded] = []
    first = [each.strip('"\ufeff') for each in text.splitlines()[0].split(separator)]
    if any(each.startswith(" ") for each in first):
        return []
    headings = dict(enumerate(first)) if all(e[:1].isalpha() and is_plain(e) for e in first) else {}
    position, column, is_heading = 0, 0, bool(headings)
    for found in cell.finditer(text):
        start, end = found.span(found.lastindex or 0)
        _, line_end, gap = text[position:start].rpartition("\n")
        if line_end:
            column, is_heading = 0, False
        column += gap.count(separator)
        pieces += (
            text[position:start],
            Embedded(headings.get(column, name), text[start:end], is_heading),
        )
        position = end
    return [*pieces, text[position:]]


def _pieces(text: str, name: str, tokens: re.Pattern[str]) -> Iterator[str | Embedded]:
    position = 0
    for token in tokens.finditer(text):
        groups = token.groupdict()
        name = (groups["name"] or name).strip('"')
        attribute = groups.get("attribute") or ""
        kind = next((each for each in ("comment", *_VALUE_GROUPS) if groups.get(each)), None)
        if kind is None or _XML_SYNTAX.fullmatch(attribute):
            continue
        yield text[position : token.start(kind)]
        position, value = token.end(kind), token[kind]
        if kind == "number":
            yield Embedded(name, int(value) if value.isdigit() else float(value))
        elif kind != "comment":
            yield Embedded(attribute or name, value)
    yield text[position:]
