"""The user's pages teach by example, and need none of the pages for contributors."""

import re
from pathlib import Path

import pytest
from markdown_it import MarkdownIt

from support.documents.blocks import ROOT, Block, pages
from support.documents.page_runner import commands

DOCS = ROOT / "docs"
INTERNALS = DOCS / "internals"
FOR_USERS = [
    file
    for file in sorted(DOCS.rglob("*.md"))
    if not file.is_relative_to(INTERNALS) and file != DOCS / "index.md"
]
REFERENCE = [page for page in pages() if page.startswith("docs/reference/")]
"""The pages that are written by hand. The tests of a generator run the examples of its page."""


@pytest.mark.parametrize("file", FOR_USERS, ids=lambda file: file.relative_to(DOCS).as_posix())
def test_a_page_for_users_does_not_link_into_the_internals(file: Path) -> None:
    targets = re.findall(r"\]\(([^)#]+)", file.read_text("utf-8"))

    assert [to for to in targets if (file.parent / to).resolve().is_relative_to(INTERNALS)] == []


@pytest.mark.parametrize("page", REFERENCE)
def test_a_page_of_the_reference_begins_with_an_executed_example(page: str) -> None:
    end = _end_of_introduction((ROOT / page).read_text("utf-8"))

    assert any(_shows_output(block) for block in pages()[page] if block.line < end), (
        f"before the first section of {page}, show a command and its output in a `console` block"
    )


def _end_of_introduction(text: str) -> int:
    """Return the line of the first heading below the title, or the line after the last."""
    headings = (each for each in MarkdownIt().parse(text) if each.type == "heading_open")
    lines = (each.map[0] + 1 for each in headings if each.tag != "h1" and each.map)
    return next(lines, text.count("\n") + 1)


def _shows_output(block: Block) -> bool:
    """Return whether CI runs the block, and compares more than an ellipsis with its output."""
    if block.language != "console" or not block.is_run:
        return False
    return any(line.strip(" .…") for _, shown in commands(block) for line in shown)
