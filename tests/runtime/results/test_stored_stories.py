"""The terminal's text of stored failures. `PLANC_UPDATE_GOLDEN=1` rewrites the expected files."""

import os
from pathlib import Path

import pytest

from planc_runtime.results.summary import ScenarioSummary
from support.stored_stories import FOLDER, rendered


@pytest.mark.parametrize("stored", sorted(FOLDER.glob("*.json")), ids=lambda each: each.stem)
def test_the_text_at_80_columns(stored: Path) -> None:
    text = rendered(ScenarioSummary.model_validate_json(stored.read_bytes()))
    if os.environ.get("PLANC_UPDATE_GOLDEN"):
        stored.with_suffix(".txt").write_text(text, encoding="utf-8")
    assert text == stored.with_suffix(".txt").read_text(encoding="utf-8")
