"""Golden tests of `planc diff`. Each folder in cases/ is a case, as revisions.py describes.

PLANC_UPDATE_GOLDEN=1 rewrites each `changes` file. Review the difference before committing it.
"""

import os
import tempfile
from collections import Counter
from functools import cache
from pathlib import Path

import pytest
from tests.tools.diff.revisions import CASES, NAMES, SIDES, revision, write

from planc.pipeline.diff_snapshots import snapshots
from planc.tools.diff import Comparison, Snapshot, Verdict, compare
from planc.tools.diff.render import RenderContext, render
from support.selection.sampling import stable_hash

UPDATE = bool(os.environ.get("PLANC_UPDATE_GOLDEN"))
MEANT_TO_BE_EQUAL = [name for name in NAMES if name.startswith("same-")]


@cache
def sides(name: str) -> tuple[Snapshot, Snapshot]:
    with tempfile.TemporaryDirectory() as folder:
        for side in SIDES:
            write(revision(name, side), Path(folder, side))
        return snapshots(str(Path(folder, "previous")), str(Path(folder, "current")))


def shown(comparison: Comparison, old: Snapshot, new: Snapshot) -> str:
    context = RenderContext(against="previous", sources=new.sources, former=old.sources)
    return render(comparison, "text", context)


@pytest.mark.parametrize("name", NAMES)
def test_case(name: str) -> None:
    old, new = sides(name)
    text = shown(compare(old, new), old, new)
    expected = CASES / name / "changes"
    if UPDATE:
        expected.write_text(text, "utf-8")

    assert text == expected.read_text("utf-8")


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.sampled(30)
def test_the_reverse_diff_swaps_weaker_and_stronger(name: str) -> None:
    old, new = sides(name)
    forwards, backwards = compare(old, new), compare(new, old)

    def changes(comparison: Comparison, *, mirrored: bool) -> Counter[tuple[str, str]]:
        return Counter(
            (str(verdict.mirrored if mirrored else verdict), each.kind)
            for each in comparison.changes
            for verdict in [Verdict.STRONGER if each.caveat else each.verdict]
            if each.kind != "allow"
        )

    assert changes(forwards, mirrored=True) == changes(backwards, mirrored=False)


@pytest.mark.sampled(30)
@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("side", SIDES)
def test_nothing_differs_from_itself(name: str, side: str, tmp_path: Path) -> None:
    files = revision(name, side)
    write(files, tmp_path)
    plans = sorted(path for path in files if path.endswith(".plan"))
    # Load every plan, because the diff would skip files that are unchanged.
    one = snapshots(str(CASES), str(tmp_path), files=([], plans))[1]

    assert compare(one, one).changes == ()


@pytest.mark.parametrize("name", MEANT_TO_BE_EQUAL)
def test_equivalent_plans_have_no_changes(name: str) -> None:
    assert compare(*sides(name)).changes == ()


def test_there_are_enough_cases_of_every_verdict() -> None:
    counts: Counter[Verdict] = Counter()
    kinds = set()
    # Neighbouring names have similar changes, so this order reaches the counts sooner.
    for name in sorted(NAMES, key=stable_hash):
        changes = compare(*sides(name)).changes
        counts.update({each.verdict for each in changes})
        kinds |= {each.kind for each in changes}
        if all(counts[verdict] >= 4 for verdict in Verdict) and len(kinds) >= 25:
            break
    else:
        pytest.fail(f"too few cases: {counts}, {kinds}")

    assert len(NAMES) >= 100
