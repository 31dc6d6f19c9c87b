"""The first example of a generated page runs, as those of the other pages do."""

from pathlib import Path

import pytest

from support.documents.blocks import ROOT, read
from support.documents.page_runner import PageRunner


@pytest.mark.process
@pytest.mark.parametrize("name", ["functions.md", "limits.md"])
def test_the_first_example_has_the_shown_output(name: str, tmp_path: Path) -> None:
    plan, console, *_ = read(name, (ROOT / "docs/reference" / name).read_text("utf-8"))
    runner = PageRunner(tmp_path)

    assert (plan.language, console.language) == ("plan", "console")
    runner.run_block(plan)
    runner.run_block(console)
