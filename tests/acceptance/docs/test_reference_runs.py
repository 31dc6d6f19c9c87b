"""Every statement of the language reference is executed on the simulator.

Each example becomes a scenario with five Raft nodes. Its expectations may fail, because an example
only shows the syntax, but every line must be reached and executed.
"""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from support.documents.blocks import ROOT, Block
from support.documents.page_runner import PageRunner
from support.documents.reference_plan import reference_plan, scenarios

pytestmark = pytest.mark.system

CHECKS = """def conserved_total(history):
    return True

def caught_up(store):
    return True
"""


@pytest.mark.nightly
def test_every_statement_of_the_reference_is_executed(tmp_path: Path) -> None:
    story = _project(tmp_path)

    story.run_block(Block("reference", 0, "console", "", "$ planc run --on sim -n 2 || true\n"))

    found = _summaries(tmp_path)
    # The title of a scenario with `cases` continues with its row.
    assert {each["title"].partition(" [")[0] for each in found} == set(scenarios())
    problems = {
        each["title"]: (each["verdict"], each["because"], each["not_reached"])
        for each in found
        if each["verdict"] in ("error", "interrupted") or each["skip"] or each["not_reached"]
    }
    assert problems == {}


def _project(folder: Path) -> PageRunner:
    systems = folder / "plans" / "systems"
    for suite in ("consensus", "machines"):
        shutil.copytree(ROOT / "plans" / suite / "systems", systems, dirs_exist_ok=True)
    (folder / "planc.yaml").write_text("backend: sim\n")
    (folder / "plans" / "reference.plan").write_text(reference_plan())
    (folder / "plans" / "checks.py").write_text(CHECKS)
    return PageRunner(folder)


def _summaries(folder: Path) -> list[dict[str, Any]]:
    files = (folder / "reports" / "reference" / "scenarios").glob("*/summary.json")
    return [json.loads(file.read_text("utf-8")) for file in files]
