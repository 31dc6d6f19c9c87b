"""Merging of the changes that one edit causes in several configurations or adjustments."""

from collections.abc import Iterable, Iterator

from planc.tools.diff.change import NEUTRAL, Change, ScenarioRef
from planc.tools.diff.digests import digest


def merged(changes: Iterable[Change]) -> Iterator[Change]:
    """Yield one change for those that say the same about the same lines."""
    edits: dict[object, list[Change]] = {}
    for each in changes:
        edit = each.plan, each.kind, each.subject, each.old, each.new, each.old_span, each.new_span
        edits.setdefault(edit, []).append(each)
    for group in edits.values():
        effective = [each for each in group if each.verdict is not NEUTRAL] or group
        for label in dict.fromkeys(each.label for each in effective):
            yield _joined([each for each in effective if each.label == label])


def _joined(group: list[Change]) -> Change:
    first = group[0]
    if len(group) == 1:
        return first
    caveat = next((each.caveat for each in group if each.caveat), "")
    joined = first.changed(caveat=caveat, content=digest(sorted({e.content for e in group})))
    if all((each.scenario, each.reaches) == (first.scenario, first.reaches) for each in group):
        return joined
    reaches = {ScenarioRef(e.plan, e.scenario) for e in group if e.scenario is not None}
    reaches.update(*(each.reaches for each in group))
    in_order = sorted(reaches, key=lambda each: (each.plan, each.scenario))
    return joined.changed(scenario=None, reaches=tuple(in_order))
