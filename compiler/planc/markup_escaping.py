"""Escaping of user text for XML and Markdown."""

import re

_NOT_XML = re.compile("[^\t\n\r\x20-\x7e\x85\xa0-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")
_MARKDOWN = re.compile(r"([\\`*_{}\[\]<>()#+\-.!|~&])")


def xml_text(text: str) -> str:
    """Replace the characters that XML does not allow."""
    return _NOT_XML.sub("\N{REPLACEMENT CHARACTER}", text)


def markdown_text(text: str) -> str:
    """Escape text so that Markdown shows it literally on one line, even in a table."""
    return _MARKDOWN.sub(r"\\\1", " ".join(xml_text(text).split()))
