"""`planc diff` reports every change of the step that triggers a fault."""

from pathlib import Path

import pytest
from tests.tools.diff.test_weaker_edits import PLAN as WITHOUT
from tests.tools.diff.test_weaker_edits import verdicts

from planc.tools.diff import Verdict

STEP = ' before it sends "XADD" to n1'
PLAN = WITHOUT.replace("crash n2 for 5s", f"crash n2{STEP} for 5s")


@pytest.mark.parametrize(
    ("old", "new", "found"),
    [
        (STEP, "", {Verdict.DIFFERENT}),
        ("before it", "after it", {Verdict.DIFFERENT}),
        ("before it", "before n3", {Verdict.DIFFERENT}),
        ("it sends", "it answers", {Verdict.DIFFERENT}),
        ("XADD", "SET", {Verdict.DIFFERENT}),
        ('" to n1', '" to n3', {Verdict.DIFFERENT}),
        (STEP, f"{STEP} occurrence 2", {Verdict.DIFFERENT}),
        (STEP, f"{STEP} occurrence 1", set()),
        (f"{STEP} for 5s", f" for 5s{STEP}", set()),
        (f"{STEP} for 5s", f"{STEP} for 1s", {Verdict.WEAKER}),
        (f"{STEP} for 5s", " for 1s", {Verdict.WEAKER, Verdict.DIFFERENT}),
    ],
)
def test_an_edit_of_a_trigger(old: str, new: str, found: set[Verdict], tmp_path: Path) -> None:
    assert verdicts(tmp_path, PLAN, PLAN.replace(old, new)) == found
