"""Comparison of the `xfail` marks of two versions of a scenario or of a check."""

from planc import model as m
from planc.tools.diff.change import NEUTRAL, WEAKER, by_size
from planc.tools.diff.change_collector import Differ

_Marked = m.Scenario | m.Markable | m.RowDetails


def compare_known_bugs(
    differ: Differ, old: _Marked, new: _Marked, subject: str = "the expected result"
) -> None:
    """Compare two marks. A reworded reason is neutral."""
    if old.xfail != new.xfail:
        verdict = by_size(bool(old.xfail), bool(new.xfail), WEAKER) or NEUTRAL
        texts = [f'xfail "{each.xfail}"' if each.xfail else "must pass" for each in (old, new)]
        differ.add(verdict, "xfail", subject, old, new, texts=(texts[0], texts[1]))
