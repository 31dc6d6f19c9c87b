"""Comparison of the advisories of `planc hunt` that plans accept with `allow NAME`.

It compares what applies to each scenario. A line that only moves is therefore no change, and a new
`use` of a library with such a line is one.
"""

from collections.abc import Iterator

from planc import model as m
from planc.tools.diff.change import STRONGER, WEAKER, Change, ScenarioRef
from planc.tools.diff.declarations.entity_matching import LocatedScenario, Matches
from planc.tools.diff.revisions.revision_snapshot import Snapshot
from planc.vocabulary.advisories import ADVISORY_NAMES, AdvisoryKind


def compare_accepted_advisories(old: Snapshot, new: Snapshot, matches: Matches) -> list[Change]:
    """Return one change for each line, with the scenarios that it affects."""
    reaches: dict[Change, list[ScenarioRef]] = {}
    for before, after in matches.scenario_pairs:
        if before and after:
            ref = ScenarioRef(after.plan.path, after.scenario.name)
            for change in _changes(old, new, before, after):
                reaches.setdefault(change, []).append(ref)
    return [
        change if change.scenario else change.changed(reaches=tuple(refs))
        for change, refs in reaches.items()
    ]


def _changes(
    old: Snapshot, new: Snapshot, before: LocatedScenario, after: LocatedScenario
) -> Iterator[Change]:
    previous, current = _accepted(old, before), _accepted(new, after)
    for name in sorted(previous.keys() ^ current.keys()):
        is_added = name in current
        line = (current if is_added else previous)[name]
        owner, other = (after, before) if is_added else (before, after)
        effect = "now accepts" if is_added else "no longer accepts"
        subject = f"a hunt {effect} {AdvisoryKind(name).description}"
        text = f'`allow {name} "{line.reason}"`'
        # If only one revision uses the library, the plan's `use` is what has changed.
        path = line.span.path if line.span.path in other.plan.uses else after.plan.path
        in_scenario = any(each is line for each in owner.scenario.allows)
        scenario = after.scenario.name if in_scenario else None
        if is_added:
            yield Change(WEAKER, "advisory", subject, "", text, None, line.span, path, scenario)
        else:
            yield Change(STRONGER, "advisory", subject, text, "", line.span, None, path, scenario)


def _accepted(snapshot: Snapshot, located: LocatedScenario) -> dict[str, m.Suppression]:
    """Return the outermost line for each name. One without a reason accepts nothing."""
    of_libraries = (e for path in located.plan.uses for e in snapshot.libraries.get(path, ()))
    lines = (*located.scenario.allows, *located.plan.allows, *of_libraries)
    return {e.rule: e for e in lines if e.rule in ADVISORY_NAMES and e.reason.strip()}
