"""Sections of the manual for a terminal, where a link becomes an argument of `planc explain`."""

import posixpath
import re
from collections.abc import Iterator

from planc.manual.pages import Section, lines_outside_code, section_at

_LINK = re.compile(r"!?\[([^\]]+)\]\(([^)\s]*)\)")
_COMMENT = re.compile(r"<!--.*-->")
"""The manual's comments are directions for its tests."""


def without_markup(text: str) -> str:
    """Return Markdown without its comments and the targets of its links."""
    lines = []
    for line, is_prose in lines_outside_code(text):
        if not is_prose:
            lines.append(line)
        elif not _COMMENT.fullmatch(line):
            lines.append(_LINK.sub(r"\1", line))
    return "\n".join(lines).strip("\n")


def render(section: Section) -> str:
    return f"{'#' * section.level} {section.heading}\n\n{without_markup(section.body)}".rstrip()


def sections_linked_in(text: str, page: str) -> Iterator[Section]:
    for _, target in _LINK.findall(text):
        path, mark, anchor = target.partition("#")
        linked_page = posixpath.normpath(posixpath.join(page, "..", path)) if path else page
        if section := section_at(f"{linked_page}{mark}{anchor}"):
            yield section
