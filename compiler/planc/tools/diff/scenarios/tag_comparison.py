"""Comparison of the tags of a plan, a scenario or a row, and of other lists of names."""

import re

from planc import model as m
from planc.tools.diff.change import (
    DIFFERENT,
    NEUTRAL,
    STRONGER,
    WEAKER,
    Verdict,
)
from planc.tools.diff.change_collector import Differ
from planc.tools.diff.revisions.revision_snapshot import Snapshot
from planc_vocabulary.hunt_faults import HUNT_ADVISORY
from planc_vocabulary.verdict_tags import verdict_tags_among

OUT_OF_CI = frozenset(
    {
        *("broken", "disabled", "experimental", "flaky", "ignore", "manual", "nightly"),
        *("quarantine", "quarantined", "skip", "skipif", "slow", "weekly", "wip", "xfail"),
        HUNT_ADVISORY,
    }
)
"""Tags that usually exclude a scenario from the runs that guard a merge."""
INTO_CI = frozenset(
    {
        *("blocking", "ci", "commit", "fast", "gate", "gating", "merge"),
        *("pr", "presubmit", "quick", "smoke"),
    }
)
"""Tags that usually include a scenario in those runs."""


def report_names(
    differ: Differ,
    kind: str,
    subject: str,
    removed: set[str],
    added: set[str],
    items: tuple[m.Item | None, m.Item | None],
    lost: Verdict,
) -> None:
    """Report the names that were removed from a list or added to it."""
    for each in sorted(removed):
        differ.add(lost, kind, subject, *items, texts=(f"`{each}`", ""))
    for each in sorted(added):
        differ.add(lost.mirrored, kind, subject, *items, texts=("", f"`{each}`"))


def compare_tags(
    differ: Differ,
    old: tuple[str, ...],
    new: tuple[str, ...],
    items: tuple[m.Item | None, m.Item | None],
    subject: str = "the tags",
) -> None:
    """Compare tags. Some add a check, or decide whether a scenario guards a merge."""
    deciding = verdict_tags_among((*old, *new))
    demanding = INTO_CI | {name for name, tag in deciding.items() if tag.is_demanding}
    lenient = OUT_OF_CI | (deciding.keys() - demanding)
    selecting = _selecting_words(differ.new.snapshot) - lenient - demanding
    others = {*old, *new} - lenient - demanding - selecting
    groups = ((STRONGER, lenient), (WEAKER, demanding), (DIFFERENT, selecting), (NEUTRAL, others))
    for lost, known in groups:
        before, after = {*old} & known, {*new} & known
        report_names(differ, "tags", subject, before - after, after - before, items, lost)


def _selecting_words(snapshot: Snapshot) -> set[str]:
    """Return the words by which the profiles and pytest's `addopts` may select scenarios."""
    texts = [str(e) for name, e in snapshot.settings.values.items() if name.endswith(".tags")]
    texts += snapshot.pytest.settings.values.get("addopts", []) if snapshot.pytest else []
    words = re.findall(r"[\w-]+", " ".join(texts))
    return {*words, *(each.replace("_", "-") for each in words)}
