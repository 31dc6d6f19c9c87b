"""Reader for the code blocks of the manual and their annotations.

A page is plain Markdown. These annotations say how a block runs:

    ```plan title="plans/first.plan"     the block is a file of the page's project
    <!-- status: 1 -->                   the exit status of the next console block's commands
    <!-- needs: go -->                   the page is skipped if this program is missing
    <!-- digits: any -->                 the numbers in the next block vary between runs
    <!-- brings: plans/x as y -->        a folder of the repository to copy into the project
    <!-- before: COMMAND -->             a command that the page does not show, and that runs first
    <!-- appends: plans/first.plan -->   the next block is added to the end of this file
    <!-- not run: REASON -->             the next block is not run, for this reason
"""

import re
import runpy
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from markdown_it import MarkdownIt
from markdown_it.token import Token

from planc_grammar.reference import read_pages

ROOT = Path(__file__).parents[3]
GENERATED = re.compile("<!-- Made from |This page is made from")
"""The marker of a generated page, whose examples its generator's tests run."""
_WITH_A_RUN = {"docs/reference/backends.md"}
"""Generated pages that begin with a run, which is tested like that of any other page."""

_FOR_LOOK_UP = ("Look up a message", "For contributors")
"""The parts of the index that are outside the reading order."""
_WITH_FIGURES = "docs/internals/"
_REMARK = re.compile(
    r"<!--\s*(status|needs|brings|before|appends|digits|not run):\s*(.+?)\s*-->", re.DOTALL
)
_TITLE = re.compile(r'title="([^"]+)"')


@dataclass(frozen=True, slots=True)
class Block:
    page: str
    line: int
    language: str
    title: str
    """The block's file path, relative to the page's project, or empty if it is not a file."""
    text: str
    remarks: dict[str, str] = field(default_factory=dict)

    @property
    def place(self) -> str:
        return f"{self.page}:{self.line}"

    @property
    def is_figure(self) -> bool:
        """Return whether the block is an indented text diagram in the internals."""
        return not self.language and self.page.startswith(_WITH_FIGURES)

    @property
    def is_run(self) -> bool:
        return "not run" not in self.remarks


@cache
def pages() -> dict[str, list[Block]]:
    """Return the blocks of every page that was written by hand, by the page's path."""
    files = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
    texts = {str(file.relative_to(ROOT)): file.read_text("utf-8") for file in files}
    # The grammar's examples have their own tests, which know the context of each.
    examples = {"\n".join(entry.example) + "\n" for each in read_pages() for entry in each.entries}
    return {
        page: [block for block in read(page, text) if block.text not in examples]
        for page, text in texts.items()
        if page in _WITH_A_RUN or not GENERATED.search(text)
    }


def reading_order() -> list[str]:
    """Return the paths of the pages that the index lists for reading, and not for look-up."""
    contents = runpy.run_path(str(ROOT / "docs/conf.py"))["contents"]
    parts = contents((ROOT / "docs/index.md").read_text("utf-8"))
    return [f"docs/{page}.md" for part in parts if part not in _FOR_LOOK_UP for page in parts[part]]


def read(page: str, text: str) -> list[Block]:
    """Return the code blocks of a page in their order, fenced and indented ones."""
    blocks = []
    remarks: dict[str, str] = {}
    for token in MarkdownIt().parse(text):
        if token.type == "html_block":
            remarks.update(_REMARK.findall(token.content))
        elif token.type in ("fence", "code_block"):
            blocks.append(_block(page, token, remarks))
            remarks = {}
    return blocks


def _block(page: str, token: Token, remarks: dict[str, str]) -> Block:
    language = (token.info.split() or [""])[0]
    title = _TITLE.search(token.info)
    line = (token.map or [0])[0] + 1
    return Block(page, line, language, title[1] if title else "", token.content, remarks)
