"""`planc explain` lists and describes each row of the table of excuses."""

import pytest

from planc.cli.output.word_help import explain_word
from planc.manual.pages import section_at
from planc_vocabulary.definitions import DEFINITIONS
from planc_vocabulary.excuses import EXCUSES
from planc_vocabulary.recovery_exemptions import EXEMPTIONS


def test_the_page_on_excuses_lists_each_rule_that_is_no_definition():
    text = explain_word("excuses")

    assert text.startswith("# Excuses")
    names = {each.name for each in (*EXCUSES, *EXEMPTIONS)}
    assert {each for each in names if f"**{each}.** " in text} == names - DEFINITIONS.keys()
    assert len(names - DEFINITIONS.keys()) <= 20


@pytest.mark.parametrize("name", DEFINITIONS)
def test_explain_leads_from_a_rule_to_its_definition(name):
    section = section_at(f"reference/{DEFINITIONS[name].section}")

    assert f"See `planc explain {section.address}`" in " ".join(explain_word(name).split())


def test_a_name_identifies_one_rule():
    names = [each.name for each in (*EXCUSES, *EXEMPTIONS)]

    assert len(names) == len(set(names))


@pytest.mark.parametrize("excuse", EXCUSES, ids=lambda each: each.name)
def test_explain_gives_the_rule(excuse):
    assert excuse.rule in " ".join(explain_word(excuse.name).split())
