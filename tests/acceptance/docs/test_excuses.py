"""`planc explain` lists and describes each row of the table of excuses."""

import pytest

from planc.cli.output.word_help import explain_word
from planc_vocabulary.excuses import EXCUSES
from planc_vocabulary.recovery_exemptions import EXEMPTIONS


def test_the_page_on_excuses_is_printed_with_all_of_them():
    text = explain_word("excuses")

    assert text.startswith("# Excuses")
    assert [each.name for each in EXCUSES if f"**{each.name}.** {each.rule}" not in text] == []


def test_a_name_identifies_one_rule():
    names = [each.name for each in (*EXCUSES, *EXEMPTIONS)]

    assert len(names) == len(set(names))


@pytest.mark.parametrize("excuse", EXCUSES, ids=lambda each: each.name)
def test_explain_gives_the_rule(excuse):
    assert excuse.rule in " ".join(explain_word(excuse.name).split())
