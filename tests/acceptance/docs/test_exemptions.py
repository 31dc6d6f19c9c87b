"""The manual shows the common exemptions from recovery, and `planc explain` describes them all."""

import pytest

from planc.cli.output.word_help import explain_word
from planc_vocabulary.recovery_exemptions import EXEMPTIONS, NEVER_HEALED, Exemption
from support.documents.blocks import ROOT


@pytest.mark.parametrize("exemption", EXEMPTIONS, ids=lambda each: each.name)
def test_explain_gives_the_condition_and_the_scope(exemption: Exemption) -> None:
    text = " ".join(explain_word(exemption.name).split())

    assert exemption.condition in text
    assert exemption.scope in text


def test_the_manual_quotes_the_note_of_a_node_that_stays_down() -> None:
    page = (ROOT / "docs/reference/recovery.md").read_text("utf-8")

    assert NEVER_HEALED.reason.format(line="locking.plan:21", node="n1") in page
    assert f"`planc explain {NEVER_HEALED.name}`" in page
