"""Language server support for document, range and on-type formatting, which returns minimal text
edits.

Each chunk caches its layout, so a keystroke reformats one chunk. An edit is sent only for a chunk
that changes, and covers its first to its last changed line.
"""

import re
from collections.abc import Iterator
from difflib import SequenceMatcher

from planc.diagnostics import Diagnostic
from planc.syntax.complete_tree_builder import TreeBuilder
from planc.syntax.top_level_checks import check_order
from planc.tools.format import join_chunks
from planc.tools.lsp.document import Document
from planc_vocabulary.common_prefix import common_prefix_length

_LINE = re.compile(r"[^\n]*\n|[^\n]+")
Change = tuple[int, int, str]
"""A start offset, an end offset and the replacement text."""


def changes(document: Document, within: tuple[int, int] | None = None) -> Iterator[Change]:
    """Yield the edits, in order, that format a file or the lines that overlap `within`.

    A file with syntax errors yields no edits.
    """
    if not is_valid(document):
        return
    formatted = join_chunks([each.chunk.layout for each in document.positioned])
    for positioned, new in zip(document.positioned, formatted, strict=True):
        old = positioned.chunk.text
        if old == new or (within and (positioned.end < within[0] or positioned.start > within[1])):
            continue
        if within is None:
            yield _minimal_edit(positioned.start, old, new)
        else:
            yield from _by_line(positioned.start, old, new, within)


def while_typing(document: Document, offset: int, typed: str) -> Iterator[Change]:
    """Yield the edits for the line above a new line, or for a block that was just closed.

    The line that is being typed is not changed, and no lines are added or removed.
    """
    text = document.source.text
    line = text.rfind("\n", 0, offset) + 1
    if typed == "\n":
        first, end = text.rfind("\n", 0, max(line - 1, 0)) + 1, line
    else:
        chunk = next(
            (each for each in document.positioned if each.start <= offset <= each.end), None
        )
        first, end = chunk.start if chunk else line, len(text)
    for start, until, new in changes(document, (min(first + 1, offset), max(first, offset - 1))):
        for old, formatted in zip(_lines(text[start:until]), _lines(new), strict=False):
            same = "".join(old.split()) == "".join(formatted.split())
            if old != formatted and same and first <= start and start + len(old) <= end:
                yield start, start + len(old), formatted
            start += len(old)


def is_valid(document: Document) -> bool:
    """Return whether a file has no syntax errors."""
    if document.source.problems or not all(each.chunk.is_valid for each in document.positioned):
        return False
    found: list[Diagnostic] = []
    items = [*each.chunk.items for each in document.positioned]
    check_order(items, TreeBuilder(document.source, found))
    return not found


def _minimal_edit(start: int, old: str, new: str) -> Change:
    """Return an edit that omits the unchanged lines at both ends."""
    before, after = _lines(old), _lines(new)
    head = common_prefix_length(before, after)
    tail = common_prefix_length(before[head:][::-1], after[head:][::-1])
    first = sum(map(len, before[:head]))
    last = sum(map(len, before[len(before) - tail :]))
    return start + first, start + len(old) - last, new[first : len(new) - last]


def _by_line(start: int, old: str, new: str, within: tuple[int, int]) -> Iterator[Change]:
    before, after = _lines(old), _lines(new)
    positions = [start]
    for line in before:
        positions.append(positions[-1] + len(line))
    for tag, first, last, begin, end in SequenceMatcher(None, before, after).get_opcodes():
        touches = positions[first] <= within[1] and positions[last] >= within[0]
        if tag != "equal" and touches:
            yield positions[first], positions[last], "".join(after[begin:end])


def _lines(text: str) -> list[str]:
    return _LINE.findall(text)
