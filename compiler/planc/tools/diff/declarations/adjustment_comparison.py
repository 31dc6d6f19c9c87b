"""Comparison of the workloads and clients that a scenario or a `run` adjusts.

An adjustment has the identity of its original, so the statements that use it are unchanged. What it
sets is compared here, with the other revision's adjustment or else with the original.
"""

from collections import defaultdict
from dataclasses import replace

from planc import model as m
from planc.tools.diff.change_collector import Differ, Scope
from planc.tools.diff.declarations import declaration_comparison
from planc.tools.diff.revisions.revision_snapshot import Revision

_Uses = dict[object, list[m.AnyDeclaration]]


def identify_adjustments(old: Revision, new: Revision) -> None:
    """Give each adjustment the identity of its original, or else one that its name decides."""
    numbers: dict[tuple[str, str], int] = {}
    for side in (old, new):
        for key, each in side.declarations.items():
            if each.is_own:
                root = _original(side, each)
                # Those of scenarios' clusters count down from -2.
                own = numbers.setdefault((root.kind, root.name), -(2**32) - len(numbers))
                side.ids[key] = own if root.is_own else side.ids[root.key]


def compare_adjustments(differ: Differ, old: m.Scenario, new: m.Scenario) -> None:
    before, after = _uses(differ.old, old), _uses(differ.new, new)
    compared = set()
    for identity, ones in before.items():
        others = after.get(identity, [])
        if len(ones) != len(others):
            # A run was added or removed, which is reported as a statement.
            for one in [*ones]:
                if twin := next((e for e in others if differ.same(one, e, Scope())), None):
                    ones.remove(one)
                    others.remove(twin)
        for one, other in zip(ones, others, strict=False):
            if (one.is_own or other.is_own) and (one.key, other.key) not in compared:
                compared.add((one.key, other.key))
                _compare_adjusted(differ, one, other)


def _compare_adjusted(differ: Differ, old: m.AnyDeclaration, new: m.AnyDeclaration) -> None:
    """A change that the originals have too is located there, because that is what was edited."""
    adjusted, originals = differ.part(), differ.part()
    declaration_comparison.compare(adjusted, old, new)
    if adjusted.found:
        roots = _original(differ.old, old), _original(differ.new, new)
        declaration_comparison.compare(originals, *roots)
    inherited = {each.change.text: each.change for each in originals.found}
    for each in adjusted.found:
        source = inherited.get(each.change.text, each.change)
        change = each.change.changed(old_span=source.old_span, new_span=source.new_span)
        differ.found.append(replace(each, change=change))


def _original(side: Revision, declared: m.AnyDeclaration) -> m.AnyDeclaration:
    while declared.adjusts in side.declarations:
        declared = side.declarations[declared.adjusts]
    return declared


def _uses(side: Revision, scenario: m.Scenario) -> _Uses:
    """Return the workload of each run and the clients, in order and by their identity."""
    found: _Uses = defaultdict(list)
    seen: set[str] = set()

    def visit(root: m.Part) -> None:
        for part in m.walk(root):
            for load in part.workloads if isinstance(part, m.Run) else ():
                found[side.identity(load.key)].append(side.declarations[load.key])
            key = part.key if isinstance(part, m.Reference | m.FaultUse) else ""
            used = side.declarations.get(key)
            if used and key not in seen and not isinstance(used, m.Cluster | m.Service):
                seen.add(key)
                if isinstance(used, m.Client):
                    found[side.identity(key)].append(used)
                visit(used)

    visit(scenario)
    return found
