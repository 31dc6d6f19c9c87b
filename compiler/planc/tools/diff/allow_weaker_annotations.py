"""Matching of `allow weaker "reason"` annotations to the edits that they approve, which make a test
plan less strict.

An annotation applies only to the change that adds it. An annotation that existed before accepts
nothing, because it would otherwise accept every later weakening.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from planc import model as m
from planc.tools.diff.change import NEUTRAL, Change, ScenarioRef
from planc.tools.diff.entity_matching import Matches
from planc.tools.diff.revision_snapshot import Revision
from planc_vocabulary.phrases import plural

RULE = "weaker"


@dataclass
class _NewAllow:
    allow: m.Suppression
    plan: str
    scenario: str | None
    accepted: int = 0


@dataclass
class Allows:
    """The `allow weaker` annotations of both revisions."""

    plans: dict[str, list[_NewAllow]] = field(default_factory=dict)
    scenario_pairs: dict[ScenarioRef, list[_NewAllow]] = field(default_factory=dict)
    removed: list[tuple[m.Suppression, str, str | None]] = field(default_factory=list)
    stale: list[tuple[m.Suppression, m.Suppression, str, str | None]] = field(default_factory=list)
    """The annotations that existed before, each with its previous version."""

    @classmethod
    def between(cls, old: Revision, new: Revision, matches: Matches) -> Allows:
        found = cls()
        for before, after in matches.plans:
            path = after.path if after else before.path if before else ""
            found._enter(path, None, before.allows if before else (), after.allows if after else ())
        for one, other in matches.scenario_pairs:
            scenario_ref = other or one
            assert scenario_ref is not None
            found._enter(
                scenario_ref.plan.path,
                scenario_ref.scenario.name,
                one.scenario.allows if one else (),
                other.scenario.allows if other else (),
            )
        former = {matches.files.get(path, path): each for path, each in
                  old.snapshot.libraries.items()}  # fmt: skip
        for path, allows in new.snapshot.libraries.items():
            found._enter(path, None, former.get(path, ()), allows)
        return found

    def _enter(
        self,
        path: str,
        scenario: str | None,
        old: Iterable[m.Suppression],
        new: Iterable[m.Suppression],
    ) -> None:
        before = {each.reason: each for each in old if each.rule == RULE}
        after = {each.reason: each for each in new if each.rule == RULE}
        added = [_NewAllow(each, path, scenario) for reason, each in after.items()
                 if reason not in before]  # fmt: skip
        self.stale += [(before[reason], each, path, scenario) for reason, each in after.items()
                       if reason in before]  # fmt: skip
        if scenario is None:
            self.plans[path] = added
        else:
            self.scenario_pairs[ScenarioRef(path, scenario)] = added
        self.removed += [(each, path, scenario) for reason, each in before.items()
                      if reason not in after]  # fmt: skip

    def accept(self, change: Change) -> Change:
        """Attach the accepting annotation to a change, if the change needs one and one exists."""
        if not change.is_unproven:
            return change
        found = self._find_annotation(change)
        if found is None:
            return change
        found.accepted += 1
        return change.changed(allowed=found.allow)

    def _find_annotation(self, change: Change) -> _NewAllow | None:
        own: Mapping[ScenarioRef, list[_NewAllow]] = self.scenario_pairs
        if change.scenario is not None:
            for each in own.get(ScenarioRef(change.plan, change.scenario), ()):
                return each
        for each in self.plans.get(change.plan, ()):
            return each
        declared = [own.get(each, [])[:1] for each in change.reaches]
        return declared[0][0] if declared and all(declared) else None

    def listed(self, changes: Iterable[Change]) -> list[Change]:
        """Return the added and removed annotations as changes.

        Also return the old annotations that would accept one of `changes` if they were new.
        """
        found = []
        unaccepted = {(each.plan, each.scenario) for each in changes if each.is_unproven}
        for former, allow, plan, scenario in self.stale:
            if any(
                plan_path == plan and scenario in (None, scenario_ref)
                for plan_path, scenario_ref in unaccepted
            ):
                subject = "`allow weaker` existed before and accepts no new changes"
                reason = f'"{allow.reason}"'
                found.append(Change(NEUTRAL, "allow", subject, reason, reason, former.span,
                                    allow.span, plan, scenario))  # fmt: skip
        for added in (
            e for group in (*self.plans.values(), *self.scenario_pairs.values()) for e in group
        ):
            number = added.accepted
            effect = f"accepts {plural(number, 'change')}" if number else \
                "accepts nothing: nothing here is weaker"  # fmt: skip
            subject = f"`allow weaker` {effect}"
            found.append(Change(NEUTRAL, "allow", subject, "", f'"{added.allow.reason}"',
                                None, added.allow.span, added.plan, added.scenario))  # fmt: skip
        for allow, plan, scenario in self.removed:
            found.append(Change(NEUTRAL, "allow", "`allow weaker`", f'"{allow.reason}"', "",
                                allow.span, None, plan, scenario))  # fmt: skip
        return found
