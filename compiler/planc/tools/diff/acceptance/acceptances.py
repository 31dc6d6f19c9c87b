"""Acceptance of single changes by their names, as in `allow change-3fa9c2d1e0 "REASON"`.

A name is a digest of the change, so it accepts no other one, wherever it is written. Like `allow
weaker`, it counts only on the branch that adds it. One line can join the digests of several
changes, as in `change-3fa9c2d1e0-77b01c5e92`.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import count

from planc import model as m
from planc.model.plan import ACCEPTED_CHANGE
from planc.tools.diff.change import DIFFERENT, NEUTRAL, WEAKER, Change
from planc.tools.diff.digests import digest
from planc.tools.diff.revisions.revision_snapshot import Snapshot

_PREFIX = "change"
_DIGITS = 10


def with_acceptances(changes: Sequence[Change], old: Snapshot, new: Snapshot) -> Iterator[Change]:
    """Yield the changes with their names and acceptances, and then the idle acceptances."""
    earlier = {each.rule for each in _acceptances(old)}
    added = {
        each.rule: each
        for each in _acceptances(new)
        if each.rule not in earlier and each.reason.strip()
    }
    taken = set(earlier)
    for change in changes:
        if change.label not in (WEAKER, DIFFERENT):
            yield change
            continue
        # A change that is made twice, or made again after a merge, gets the next name.
        name = next(each for each in _names(change) if each not in taken)
        taken.add(name)
        yield change.changed(name=name, allowed=added.pop(name, change.allowed))
    for name, line in added.items():
        subject = f"`{name}` accepts nothing: its change was undone or edited again"
        yield Change(
            NEUTRAL, "allow", subject, "", f'"{line.reason}"', None, line.span, line.span.path
        )


def joined_name(names: Iterable[str]) -> str:
    """Return one name that accepts the changes of all the given names."""
    return _PREFIX + "".join(name.removeprefix(_PREFIX) for name in names)


def _names(change: Change) -> Iterator[str]:
    text = change.stable_text or change.text
    facts = (change.plan, change.scenario, change.kind, text, change.content)
    return (f"{_PREFIX}-{digest(facts, attempt)[:_DIGITS]}" for attempt in count())


def _acceptances(snapshot: Snapshot) -> Iterator[m.Suppression]:
    """Yield one acceptance for each digest in the plans and in planc.yaml."""
    lines = [*allows for allows in snapshot.libraries.values()]
    for plan in snapshot.plans.values():
        lines += [*plan.allows, *(e for scenario in plan.scenarios for e in scenario.allows)]
    settings = snapshot.settings
    for name, reason in settings.weaker.items():
        lines.append(m.Suppression(span=settings.span(f"weaker.{name}"), rule=name, reason=reason))
    for line in lines:
        if ACCEPTED_CHANGE.fullmatch(line.rule):
            for digits in line.rule.split("-")[1:]:
                yield line.changed(rule=f"{_PREFIX}-{digits}")
