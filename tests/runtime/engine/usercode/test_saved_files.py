"""Tests of the files that user code saves, and of skips that it requests."""

import base64
from typing import Any

from planc_runtime.report.results_reader import read_plan
from planc_runtime.report.view_models import view

PICTURE = base64.b64decode(
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg=="
)
LEAVES = f"""
import os
from pathlib import Path

def draws():
    (Path(os.environ["PLANC_FILES"]) / "a page.png").write_bytes({PICTURE!r})
    (Path(os.environ["PLANC_FILES"]) / "notes.txt").write_text("well")
"""


def test_pictures_are_embedded_in_the_report_and_other_files_are_linked(
    play: Any, project: Any
) -> None:
    (project.plans / "artist.py").write_text(LEAVES)
    assert play('await s.python("artist:draws")').verdict == "passed"
    plan = project.folder.parent.parent
    [scenario] = view(read_plan(plan.parent, plan), None).scenarios
    [picture] = scenario.pictures
    assert picture.text == "a page"
    assert base64.b64decode(picture.href.partition(",")[2]) == PICTURE
    assert {"a page.png", "notes.txt"} <= {link.text for link in scenario.links}


def test_an_unused_files_folder_is_removed(play: Any, project: Any) -> None:
    play("await s.wait(0.1)")
    assert not (project.folder / "files").exists()


def test_python_may_skip_a_scenario(play: Any, project: Any) -> None:
    (project.plans / "browser.py").write_text(
        "from unittest import SkipTest\ndef opens():\n    raise SkipTest('a browser is needed')\n"
    )
    summary = play('await s.python("browser:opens")')
    assert (summary.verdict, summary.because) == ("inconclusive", "a browser is needed")
