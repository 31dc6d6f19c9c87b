"""Suggestions for the syntax of other languages, which must be enough to fix the plan."""

import tomllib
from pathlib import Path

import pytest

from planc.diagnostics import Diagnostic
from planc.lint.fixes import apply
from planc.pipeline import check
from planc.source.load import from_text
from planc.syntax.foreign_syntax_rewrites import block_kind_at, line_at, suggest_rewrite
from planc_grammar.reference import read_pages
from support.example_plans import plan_of_entry

HERE = Path(__file__).parent
SAMPLE = (HERE / "sample.plan.txt").read_text("utf-8")
GROUPS = tomllib.loads((HERE / "cases.toml").read_text("utf-8"))["group"]
ROWS = [(group["inside"], *row) for group in GROUPS for row in group["lines"]]
VALID = [
    plan_of_entry(each)
    for page in read_pages()
    for each in page.entries
    if each.place != "expression"
]


def with_line(inside: str, foreign: str, rewrite: str) -> str:
    """Insert a line into the sample, in place of a similar line or near the end of its block."""
    lines = SAMPLE.split("\n")
    start = next(i for i, line in enumerate(lines) if line.split()[:1] == [inside])
    indent = " " * (len(lines[start]) - len(lines[start].lstrip()))
    end = lines.index(f"{indent}}}", start)
    word = rewrite.partition("(")[0].split()[0]
    same = [i for i in range(start + 1, end) if lines[i].strip().startswith(word)]
    if same and inside not in ("scenario", "run"):
        lines[same[0]] = f"{indent}  {foreign}"
    else:
        lines.insert(end - 1, f"{indent}  {foreign}")
    return "\n".join(lines)


def diagnose(text: str, folder: Path) -> list[Diagnostic]:
    (folder / "sample.plan").write_text(text, "utf-8")
    return list(check([folder / "sample.plan"], root=folder, cache=False).diagnostics)


def test_the_sample_is_valid(tmp_path: Path) -> None:
    assert diagnose(SAMPLE, tmp_path) == []


@pytest.mark.parametrize(("inside", "foreign", "rewrite"), ROWS, ids=[row[1] for row in ROWS])
def test_one_diagnostic_suggests_the_rewrite(
    inside: str, foreign: str, rewrite: str, tmp_path: Path
) -> None:
    text = with_line(inside, foreign, rewrite)

    found = diagnose(text, tmp_path)

    shown = [(each.span.line, each.message, each.help) for each in found]
    assert len(found) == 1, shown
    fixed = apply(text, found[0].fix)
    assert set(rewrite.split("\n")) <= {line.strip() for line in fixed.split("\n")}, shown
    assert all(edit.replacement.split("\n")[0] in found[0].help for edit in found[0].fix)
    assert diagnose(fixed, tmp_path) == []


@pytest.mark.parametrize("text", VALID)
def test_valid_lines_are_not_rewritten(text: str) -> None:
    source = from_text(text)
    for start in source.line_starts:
        line = line_at(source, start)
        assert suggest_rewrite(line, block_kind_at(source, line.start)) is None, line.text


def test_a_count_in_a_pattern_needs_double_braces(tmp_path: Path) -> None:
    line = 'expect n1.ip matches "^[0-9]{2}[.]"'
    text = with_line("scenario", line, line)

    (found,) = diagnose(text, tmp_path)

    fixed = apply(text, found.fix)
    assert '"^[0-9]{{2}}[.]"' in fixed
    assert diagnose(fixed, tmp_path) == []
