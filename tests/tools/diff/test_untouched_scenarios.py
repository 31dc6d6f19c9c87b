"""`diff` analyses an untouched scenario in only one configuration, and finds the same changes."""

from pathlib import Path

import pytest

from planc.pipeline import diff_snapshots
from planc.tools.diff import compare

PLAN = """plan "Levels" for level in 1..4
let limit = 5
scenario "first" { expect int(env.SIZE) <= limit }
scenario "second" { expect int(env.SIZE) + level < 9 }
scenario "third" { expect level > 0 }
"""


@pytest.mark.parametrize(
    ("old", "new", "analysed"),
    [
        ("< 9", "< 10", 2 + 4),
        ('scenario "second"', 'scenario "new" { wait 1s }\nscenario "second"', 3 + 4),
        ('scenario "third" { expect level > 0 }\n', "", 2),
        ("limit = 5", "limit = 6", 3 * 4),
        ("1..4", "1..3", 3 * 3),
    ],
)
def test_the_changes_stay_the_same(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, old: str, new: str, analysed: int
) -> None:
    for side, text in (("old", PLAN), ("new", PLAN.replace(old, new))):
        (tmp_path / side / "plans").mkdir(parents=True)
        (tmp_path / side / "plans/levels.plan").write_text(text)
    roots = str(tmp_path / "old"), str(tmp_path / "new")
    reduced = diff_snapshots.snapshots(*roots)
    monkeypatch.setattr(diff_snapshots, "untouched_scenarios", lambda *_: (set(), set()))
    whole = compare(*diff_snapshots.snapshots(*roots))
    assert whole.changes
    assert compare(*reduced) == whole
    assert len(reduced[1].plans["plans/levels.plan"].scenarios) == analysed
