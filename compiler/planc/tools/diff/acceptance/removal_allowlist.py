"""Allowlist of intentionally deleted plans (`removed:` in planc.yaml), whose removal `planc diff`
accepts.

A deleted plan has no line left for an `allow`, so the reason is given in planc.yaml. An entry
applies only to the change that adds it. An entry that existed before accepts nothing, and is
reported if it would otherwise have applied.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field

from planc import model as m
from planc.tools.diff.change import NEUTRAL, Change
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_host.path_containment import is_below
from planc_vocabulary.phrases import plural


@dataclass
class Removals:
    """The plans and folders that `removed:` lists in both revisions."""

    added: dict[str, m.Suppression]
    stale: dict[str, m.Suppression]
    dropped: dict[str, m.Suppression]
    """Entries that were deleted."""
    present: frozenset[str]
    accepted: dict[str, list[str]] = field(default_factory=dict)
    """For each entry, the plans whose removal it accepted, repeated for each scenario."""

    @classmethod
    def between(cls, old: Revision, new: Revision) -> Removals:
        before, after = old.snapshot.removed, new.snapshot.removed
        same = {path for path, entry in after.items()
                if path in before and before[path].reason == entry.reason}  # fmt: skip
        return cls(
            {path: entry for path, entry in after.items() if path not in same},
            {path: entry for path, entry in after.items() if path in same},
            {path: entry for path, entry in before.items() if path not in after},
            frozenset({*new.snapshot.plans, *new.snapshot.broken}),
        )

    def accept(self, change: Change) -> m.Suppression | None:
        """Return the entry that accepts the removal of a scenario together with its plan."""
        plan = self._gone(change)
        if plan:
            for path, entry in self.added.items():
                if _within(plan, path):
                    self.accepted.setdefault(path, []).append(plan)
                    return entry
        return None

    def listed(self, changes: Iterable[Change]) -> Iterator[Change]:
        """Yield the added and deleted entries, and the old entries that no longer apply."""
        unaccepted = {self._gone(each) for each in changes if each.is_unaccepted} - {""}
        for path, entry in self.added.items():
            plans = self.accepted.get(path, [])
            subject = f"`removed: {path}` of planc.yaml {self._describe_effect(path, plans)}"
            # An entry that accepts a single plan is listed under that plan.
            plan = plans[0] if len(set(plans)) == 1 else entry.span.path
            yield Change(NEUTRAL, "allow", subject, "", f'"{entry.reason}"', None, entry.span, plan)
        for path, entry in self.stale.items():
            for plan in sorted(each for each in unaccepted if _within(each, path)):
                subject = (
                    f"`removed: {path}` of planc.yaml existed before and accepts no new changes"
                )
                reason = f'"{entry.reason}"'
                yield Change(NEUTRAL, "allow", subject, reason, reason, None, entry.span, plan)
        for path, entry in self.dropped.items():
            yield Change(NEUTRAL, "allow", f"`removed: {path}`", f'"{entry.reason}"', "",
                         entry.span, None, entry.span.path)  # fmt: skip

    def _describe_effect(self, path: str, plans: list[str]) -> str:
        if plans:
            return f"accepts {plural(len(plans), 'change')}"
        if any(_within(each, path) for each in self.present):
            return "accepts nothing: it still exists"
        return "accepts nothing: no scenario was removed there"

    def _gone(self, change: Change) -> str:
        """Return the plan whose removal removed a scenario, or "" for any other change."""
        if change.kind != "scenario" or change.new_span is not None or change.old_span is None:
            return ""
        path = change.old_span.path
        return "" if path in self.present else path


def _within(plan: str, path: str) -> bool:
    return is_below(plan, path, or_same=True)
