"""The rules for a write that has failed half-way, after it has changed an amount."""

from decimal import Decimal

from planc_runtime.races.judge.oracle import RunOutcome, exceeds
from planc_runtime.races.record.changes import Aspect, Facts, Place, is_amount


def taken_amounts(part: RunOutcome, whole: RunOutcome) -> list[Place]:
    """Return the amounts that a part of a write has changed, unless it can be resumed.

    Whatever the whole write does not leave, such as a pending row, may be there for that purpose.
    """
    if any(whole.all_facts.get(place) != fact for place, fact in part.all_facts.items()):
        return []
    return [place for place in sorted(part.facts) if is_amount(place, part.facts)]


def is_unbalanced(part: RunOutcome, whole: RunOutcome) -> bool:
    """Return whether only one side of a transfer between two numbers is stored."""
    stored, wanted = _differences(part.facts), _differences(whole.facts)
    missing = {fact for place, fact in wanted.items() if place not in stored}
    return any(-fact in missing for fact in stored.values())


def taken_again(part: RunOutcome, retried: RunOutcome, whole: RunOutcome) -> list[Place]:
    """Return the amounts that a write and its retry have both changed, for one record."""
    if any(place.aspect is Aspect.ADDED for place in part.facts):
        return []
    amounts = taken_amounts(part, whole)
    return [place for place in amounts if exceeds(place, retried.facts, whole.facts)]


def _differences(facts: Facts) -> dict[Place, Decimal]:
    return {place: fact for place, fact in facts.items() if isinstance(fact, Decimal)}
