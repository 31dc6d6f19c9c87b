"""`planc diff` compares the advisories that each scenario accepts, wherever the `allow` is."""

from pathlib import Path

import pytest

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Change, Verdict, compare

ALLOW = 'allow power-cut "the disks have batteries"'
USE = 'use "lib.plan"'


def changes(folder: Path, *sides: tuple[str, str]) -> tuple[Change, ...]:
    """Each side has the lines at the top level, and those in the scenario."""
    for name, (top, own) in zip(("old", "new"), sides, strict=True):
        (folder / name / "plans").mkdir(parents=True, exist_ok=True)
        (folder / name / "plans/lib.plan").write_text(f'library "l"\n{ALLOW}\n')
        (folder / name / "plans/p.plan").write_text(
            f'plan "p"\n{top}\nscenario "s" {{\n  {own}\n  expect 1 == 1\n}}\n'
        )
    comparison = compare(*snapshots(str(folder / "old"), str(folder / "new")))
    assert not comparison.broken
    return comparison.changes


@pytest.mark.parametrize("lines", [(ALLOW, ""), ("", ALLOW), (USE, "")])
def test_to_accept_is_weaker_and_to_stop_is_stronger(
    lines: tuple[str, str], tmp_path: Path
) -> None:
    [added] = changes(tmp_path, ("", ""), lines)
    assert (added.verdict, added.plan) == (Verdict.WEAKER, "plans/p.plan")
    assert added.text == f"a hunt now accepts a failure that needs a power cut: added `{ALLOW}`"
    [removed] = changes(tmp_path, lines, ("", ""))
    assert removed.verdict is Verdict.STRONGER


@pytest.mark.parametrize("lines", [("", ALLOW), (USE, ""), (ALLOW.replace("the", "our"), "")])
def test_to_move_or_reword_it_is_no_change(lines: tuple[str, str], tmp_path: Path) -> None:
    assert changes(tmp_path, (ALLOW, ""), lines) == ()
