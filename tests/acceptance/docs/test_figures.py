"""The README's figures are those of the evidence, which has one figure for each question."""

import re

from support.documents.blocks import ROOT

HEADER = "| question | trial | release | result |"


def tables(page: str) -> list[list[list[str]]]:
    """Return the first four cells of each row, for each table of trials on a page."""
    found = re.findall(r"(?m)(?:^\|.*\n)+", (ROOT / page).read_text("utf-8"))
    return [
        [[cell.strip() for cell in row.split("|")[1:5]] for row in table.splitlines()[2:]]
        for table in found
        if table.startswith(HEADER)
    ]


def test_each_row_of_the_readme_is_a_row_of_the_evidence() -> None:
    [shown] = tables("README.md")
    evidence = [row for table in tables("docs/evidence.md") for row in table]

    assert [row for row in shown if row not in evidence] == []


def test_the_readme_shows_a_blind_trial_of_the_newest_release_for_each_use() -> None:
    [shown] = tables("README.md")

    for table in tables("docs/evidence.md"):
        blind = [row for row in table if row[1].startswith("blind")]
        newest = max((row[2] for row in blind), key=lambda text: [*map(int, text.split("."))])
        assert any(row in shown and row[2] == newest for row in blind), table[0][0]


def test_the_evidence_answers_each_question_once() -> None:
    questions = [row[0] for table in tables("docs/evidence.md") for row in table]

    assert questions
    assert len(questions) == len(set(questions))
