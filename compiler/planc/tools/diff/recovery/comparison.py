"""Comparison of the exemptions from recovery that two revisions of a scenario can trigger."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import product

from planc import model as m
from planc.source.span import Span
from planc.tools.diff.change import NEUTRAL, STRONGER, Change, ScenarioRef
from planc.tools.diff.conditions.boundary_values import items
from planc.tools.diff.declarations.entity_matching import LocatedScenario
from planc.tools.diff.normalization.canonical_form import (
    Canonicalizer,
    Env,
    Form,
    ordered,
    similarity,
)
from planc.tools.diff.recovery.exemption_rules import RULES, Cause, TracedTest
from planc.tools.diff.recovery.scenario_trace import trace
from planc.tools.diff.revisions.revision_snapshot import Revision
from planc_vocabulary.recovery_exemptions import Exemption

Sides = tuple[Revision, Revision]
_PREFIX = "it adds an exemption from recovery"


def with_new_exemptions(
    changes: Sequence[Change], sides: Sides, old: LocatedScenario, new: LocatedScenario
) -> list[Change]:
    """Return the changes, with a caveat on those that can exempt this scenario from a check."""
    found = list(changes)
    scenario = ScenarioRef(new.plan.path, new.scenario.name)
    related = [i for i, each in enumerate(found) if _affects(each, scenario)]
    if related:
        for exemption, cause in _new_causes(sides, old, new):
            suspects = _responsible({i: found[i] for i in related}, exemption, cause)
            for i in suspects:
                found[i] = _explained(found[i], caveat_of(exemption), is_certain=len(suspects) == 1)
    return found


def _explained(change: Change, reason: str, *, is_certain: bool) -> Change:
    """Add the reason. A change that a reviewer sees anyway gets it only if it is no guess."""
    if _PREFIX in change.caveat or _PREFIX in change.subject:
        return change
    if change.verdict in (STRONGER, NEUTRAL) and not change.caveat:
        return change.changed(caveat=reason)
    if not is_certain:
        return change
    if change.caveat:
        return change.changed(caveat=f"{change.caveat}, and {reason}")
    return change.changed(subject=f"{change.subject} ({reason})")


def caveat_of(exemption: Exemption) -> str:
    condition = exemption.condition.partition(". ")[0].removesuffix(".")
    return f"{_PREFIX}: {condition[0].lower()}{condition[1:]}"


def _affects(change: Change, scenario: ScenarioRef) -> bool:
    if change.reaches:
        return scenario in change.reaches
    is_plan_tag = change.scenario is None and change.kind == "tags"
    return change.plan == scenario.plan and (is_plan_tag or change.scenario == scenario.scenario)


def _responsible(related: dict[int, Change], exemption: Exemption, cause: Cause) -> list[int]:
    """Return the changes that most probably introduce a cause. A removal has no line to match."""
    effective = [i for i, each in related.items() if each.verdict is not NEUTRAL]
    fitting = [i for i in effective if related[i].kind in RULES[exemption].kinds]
    located = [i for i in fitting if any(_overlap(related[i].new_span, e) for e in cause.lines)]
    return located or fitting or effective or list(related)


def _overlap(one: Span | None, other: Span) -> bool:
    return bool(one and one.path == other.path and one.start < other.end and other.start < one.end)


def _new_causes(
    sides: Sides, old: LocatedScenario, new: LocatedScenario
) -> Iterator[tuple[Exemption, Cause]]:
    for rows in _paired_rows(rows_of(sides[0], old.scenario), rows_of(sides[1], new.scenario)):
        before, after = (
            TracedTest(side, each.plan, each.scenario, trace(side, each.scenario, row))
            for side, each, row in zip(sides, (old, new), rows, strict=True)
        )
        # What only the new revision checks cannot have been switched off.
        kept = after.checked & before.checked
        for exemption, rule in RULES.items():
            if kept & exemption.covers:
                found = _unmatched(rule.find(before, exemption), rule.find(after, exemption))
                yield from ((exemption, each) for each in found if each.needs in before.contents)


def _unmatched(old: Iterable[Cause], new: Iterable[Cause]) -> Iterator[Cause]:
    """Yield the new causes of each subject that is exempt more often."""
    before = _by_subject(old)
    for subject, after in _by_subject(new).items():
        if _count(after) > _count(before[subject]):
            yield from after


def _by_subject(found: Iterable[Cause]) -> dict[Form, list[Cause]]:
    groups = defaultdict(list)
    for each in found:
        groups[each.subject].append(each)
    return groups


def _count(group: list[Cause]) -> int:
    return sum(each.adds_up for each in group) + any(not each.adds_up for each in group)


def rows_of(side: Revision, scenario: m.Scenario) -> list[Env]:
    """Return the values of the table and the loops for each test of a scenario."""
    canon, cases = Canonicalizer(side), scenario.cases
    choices: list[list[dict[str, Form]]] = []
    for loop in scenario.loops:
        values = canon.of(loop.values, {})
        listed = items(values) if values[0] == "ListOf" else [("one of", values)]
        choices.append([{loop.name: each} for each in listed])
    if cases is not None:
        rows = canon.of(cases.rows, {})
        choices.append([dict(zip(cases.columns, row, strict=False)) for row in rows])
    return [{k: v for part in parts for k, v in part.items()} for parts in product(*choices)]


def _paired_rows(old: list[Env], new: list[Env]) -> Iterator[tuple[Env, Env]]:
    """Pair each test with the one that it replaces. An added test switches nothing off."""
    before, after = ({ordered(tuple(row.items())): row for row in rows} for rows in (old, new))
    added = [key for key in after if key not in before]
    for key, row in before.items():
        if key in after:
            yield row, after[key]
        elif added:
            yield row, after[max(added, key=lambda each: similarity(key, each))]
