"""The user's pages and the example plans use only the preferred spelling of each thing."""

import re

import pytest

from planc.lint import Selection
from planc.pipeline.lint_driver import lint_files
from planc_vocabulary.spellings import PREFERRED
from support.documents.blocks import ROOT

PAGE = ROOT / "docs/reference/README.md"
SECTION = PAGE.read_text("utf-8").split("\n## Other spellings\n")[1].split("\n## ")[0]
FOR_CONTRIBUTORS = ROOT / "docs/internals"
IN_PYTHON = r"\b(?:node|peer|endpoint|placement)\.address6?\b"
ACCEPTED = re.compile(
    "|".join(
        (
            r"`(?:hang up|move name)`|tolerates\b.*\b(?:hang up|move name)\b",
            r"\b(?:has|when|until|if) status [<>=!]|\breply\.status(?:`| [<>=!])",
            r'-> *\d{3} .*\btext "',
            r"(?:^ *|`)(?:invariant )?eventually (?!within)[^`]* within \d|wait until within\b",
            r"\bPLANC_\w+_HOST\b|`_HOST`",
            IN_PYTHON,
        )
    )
)
"""The accepted spellings, as they look in prose and in examples that are no whole plans."""
CANDIDATE = re.compile(r'(?m)^[^#\n]*\S *\bstatus\b(?![.(])|\btext +"|hang up|move name')
"""What a plan must contain to be worth the time of an analysis."""


def test_the_page_lists_every_spelling() -> None:
    rows = (f"| `{a}` | `{b}` |" for words in PREFERRED.values() for a, b in words.items())

    assert [each for each in rows if each not in SECTION] == []


def test_the_other_pages_use_only_preferred_spellings() -> None:
    pages = [
        ROOT / "README.md",
        *ROOT.glob("grammar/planc_grammar/*.md"),
        *ROOT.glob("docs/**/*.md"),
    ]
    found = [
        f"{page.relative_to(ROOT)}:{number}: {line}"
        for page in pages
        if not page.is_relative_to(FOR_CONTRIBUTORS)
        for number, line in enumerate(page.read_text("utf-8").splitlines(), 1)
        if ACCEPTED.search(line) and not (page == PAGE and line in SECTION)
    ]

    assert found == []


@pytest.mark.parametrize("folder", ["plans", "runtime/planc_libraries", "compiler/planc/init/demo"])
def test_the_examples_use_only_preferred_spellings(folder: str) -> None:
    root = ROOT / folder if (ROOT / folder / "planc.yaml").exists() else ROOT
    plans = [
        each.relative_to(root).as_posix()
        for each in (ROOT / folder).rglob("*.plan")
        if CANDIDATE.search(each.read_text("utf-8"))
    ]
    linted = lint_files(str(root), plans, Selection(("other-spelling",)))
    programs = (ROOT / folder).rglob("*.py")

    assert [each.message for each in linted.errors] == []
    assert [f"{each.span.path}:{each.span.line}" for each in linted.found] == []
    assert [each for each in programs if re.search(IN_PYTHON, each.read_text("utf-8"))] == []
