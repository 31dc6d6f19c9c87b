"""A condition takes time only if it reads a status, and only then does its place matter."""

from pathlib import Path

import pytest
from tests.tools.diff.test_weaker_edits import PLAN, verdicts

from planc.tools.diff import Verdict

READ = 'expect call kv.read("a") on n1 has value == 1'
TERM = "n1.status.term > 0"
HIDDEN = "let it = { node: n1 }; expect"


@pytest.mark.parametrize(
    ("old", "new", "passes"),
    [
        (READ, f"expect n1.running; {READ}", True),
        (READ, f"expect {TERM}; {READ}", False),
        (
            f"{HIDDEN} n2.running; {READ}",
            f"{HIDDEN} n2.running and it.node.status.up; {READ}",
            False,
        ),
        ("expect n1.running and n2.running", "expect n1.running; expect n2.running", True),
        (f"expect {TERM} and n2.running", f"expect {TERM}; expect n2.running", False),
        (f"expect n2.running; expect {TERM}", f"expect n2.running and {TERM}", False),
        ("expect n1.running; expect n2.running", "expect n2.running; expect n1.running", True),
        (f"expect {TERM}; expect n2.running", f"expect n2.running; expect {TERM}", False),
    ],
)
def test_an_edit_in_a_plan_with_a_status(old: str, new: str, passes: bool, tmp_path: Path) -> None:
    declarations = PLAN.partition("scenario ")[0]
    plans = (f'{declarations}scenario "s" {{\n{e.replace("; ", "\n")}\n}}\n' for e in (old, new))

    assert (verdicts(tmp_path, *plans) <= {Verdict.STRONGER, Verdict.NEUTRAL}) is passes
