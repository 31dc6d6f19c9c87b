"""The terminal's text of stored failures. `PLANC_UPDATE_GOLDEN=1` rewrites the expected files."""

import json
import os
from pathlib import Path

import pytest

from planc_formats.migrations import SUMMARIES, upgrade
from planc_runtime.interfaces.reply_class import DECLARED_UNKNOWN
from planc_runtime.results.summary import ScenarioSummary
from support.stored_stories import FOLDER, rendered


@pytest.mark.parametrize("stored", sorted(FOLDER.glob("*.json")), ids=lambda each: each.stem)
def test_the_text_at_80_columns(stored: Path) -> None:
    text = rendered(ScenarioSummary.model_validate_json(stored.read_bytes()))
    if os.environ.get("PLANC_UPDATE_GOLDEN"):
        stored.with_suffix(".txt").write_text(text, encoding="utf-8")
    assert text == stored.with_suffix(".txt").read_text(encoding="utf-8")


def test_a_story_of_an_earlier_release_gets_the_wording_of_today() -> None:
    today = (FOLDER / "missed_deadline.json").read_text(encoding="utf-8")
    old = today.replace(DECLARED_UNKNOWN, "the plan calls it unknown")
    assert old != today
    documents = [json.loads(each) for each in (old, today)]

    for each in documents:
        upgrade(each, SUMMARIES)

    assert documents[0] == documents[1]
