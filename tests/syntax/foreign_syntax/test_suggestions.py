"""What people write who come from elsewhere is mended from the message alone."""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

from planc.diagnostics import Diagnostic
from planc.lint.fixes import apply
from planc.pipeline import check
from planc.source.load import from_text
from planc.syntax.suggestions import block_kind_at, line_at, suggest_rewrite
from planc_grammar.reference import read_pages

HERE = Path(__file__).parent
SAMPLE = (HERE / "sample.plan.txt").read_text("utf-8")
GROUPS = tomllib.loads((HERE / "cases.toml").read_text("utf-8"))["said"]
ROWS = [(group["inside"], *row) for group in GROUPS for row in group["lines"]]
RIGHT = [each.plan for page in read_pages() for each in page.entries if each.place != "expression"]


def with_line(inside: str, said: str, meant: str) -> str:
    """Put a line into the sample: where `meant` stands, or before the last line of its block."""
    lines = SAMPLE.split("\n")
    start = next(i for i, line in enumerate(lines) if line.split()[:1] == [inside])
    indent = " " * (len(lines[start]) - len(lines[start].lstrip()))
    end = lines.index(f"{indent}}}", start)
    word = meant.partition("(")[0].split()[0]
    same = [i for i in range(start + 1, end) if lines[i].strip().startswith(word)]
    if same and inside not in ("scenario", "run"):
        lines[same[0]] = f"{indent}  {said}"
    else:
        lines.insert(end - 1, f"{indent}  {said}")
    return "\n".join(lines)


def told(text: str, folder: Path) -> list[Diagnostic]:
    (folder / "sample.plan").write_text(text, "utf-8")
    return list(check([folder / "sample.plan"], root=folder, cache=False).diagnostics)


def test_the_sample_is_right(tmp_path: Path) -> None:
    assert told(SAMPLE, tmp_path) == []


@pytest.mark.parametrize(("inside", "said", "meant"), ROWS, ids=[row[1] for row in ROWS])
def test_one_message_holds_what_was_meant(
    inside: str, said: str, meant: str, tmp_path: Path
) -> None:
    text = with_line(inside, said, meant)

    found = told(text, tmp_path)

    shown = [(each.span.line, each.message, each.help) for each in found]
    assert len(found) == 1, shown
    mended = apply(text, found[0].fix)
    assert set(meant.split("\n")) <= {line.strip() for line in mended.split("\n")}, shown
    assert all(edit.replacement.split("\n")[0] in found[0].help for edit in found[0].fix)
    assert told(mended, tmp_path) == []


@pytest.mark.parametrize("text", RIGHT)
def test_what_is_right_is_not_said_otherwise(text: str) -> None:
    source = from_text(text)
    for start in source.line_starts:
        line = line_at(source, start)
        assert suggest_rewrite(line, block_kind_at(source, line.start)) is None, line.text
