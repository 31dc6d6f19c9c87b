"""Tests that the diff orders isolation levels by strength."""

import pytest
from tests.tools.diff.test_properties import PLAN, resolve

from planc.tools.diff import compare


@pytest.mark.parametrize(
    ("old", "new", "verdict"),
    [
        ("strict-serializable", "read-committed", "weaker"),
        ("snapshot-isolated", "serializable", "stronger"),
        ("strong-snapshot-isolated", "snapshot-isolated", "weaker"),
        ("strong-snapshot-isolated", "serializable", "different"),
        ("watch-complete", "watch-ordered", "weaker"),
    ],
)
def test_levels_are_compared(old: str, new: str, verdict: str) -> None:
    before, after = (resolve(PLAN.replace("is linearizable", f"is {word}")) for word in (old, new))
    found = [change.verdict.value for change in compare(before, after).changes]
    assert found == [verdict]
