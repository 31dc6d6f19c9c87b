"""The manual and `planc explain` describe each row of the table of excuses."""

import pytest

from planc.cli.output.word_help import explain_word
from planc_vocabulary.excuses import EXCUSES
from planc_vocabulary.recovery_exemptions import EXEMPTIONS
from support.documents.blocks import ROOT

PAGE = (ROOT / "docs/reference/excuses.md").read_text("utf-8")


def test_the_manual_has_the_rows_of_the_table():
    rows = "".join(f"| {e.name} | {e.rule} | {e.stricter} |\n" for e in EXCUSES)

    assert f"| --- | --- | --- |\n{rows}\n" in f"{PAGE}\n"


def test_a_name_identifies_one_rule():
    names = [each.name for each in (*EXCUSES, *EXEMPTIONS)]

    assert len(names) == len(set(names))


@pytest.mark.parametrize("excuse", EXCUSES, ids=lambda each: each.name)
def test_explain_gives_the_rule(excuse):
    assert excuse.rule in " ".join(explain_word(excuse.name).split())
