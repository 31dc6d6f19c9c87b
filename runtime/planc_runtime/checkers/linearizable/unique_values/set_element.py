"""Exact linear-time linearizability check of the add, remove and contains operations on one set
element.

A set that is never read as a whole splits into its elements, which are checked separately. An
element that is added and removed at most once has two possible histories. It is present from the
add to the remove, or it stays present because the remove came first. A contains that returned true
requires the add before its end and the remove after its start. A contains that returned false
favours the latest add and the earliest remove that this allows, so only those need to be tried.

An element that is never removed may be added any number of times. It is present from the first add
on.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

from planc_runtime.checkers.linearizable.call_record import Call
from planc_runtime.checkers.linearizable.result import CheckResult, Linearizable, Violation
from planc_runtime.checkers.operation_formatting import value_text
from planc_runtime.checkers.realtime_order import BEGINNING, NEVER, Moment


@dataclass(slots=True)
class _Element:
    adds: list[Call] = field(default_factory=list)
    removes: list[Call] = field(default_factory=list)
    found: list[Call] = field(default_factory=list)
    missed: list[Call] = field(default_factory=list)


def check_element(name: str, calls: Sequence[Call]) -> CheckResult | None:
    """Check one element. Return None if it is removed and either added or removed more than
    once.
    """
    element = _Element()
    for call in calls:
        match call.f:
            case "add":
                element.adds.append(call)
            case "remove":
                element.removes.append(call)
            case "contains":
                (element.found if call.value == "true" else element.missed).append(call)
            case _:
                return None
    if element.removes and (len(element.removes) > 1 or len(element.adds) > 1):
        return None
    label = value_text(calls[0].args[0])
    return _check(element, label, name) or Linearizable()


def _check(element: _Element, label: str, name: str) -> Violation | None:
    adds, found = element.adds, element.found
    first = min(found, key=lambda call: call.end, default=None)
    if first is not None and not adds:
        return Violation(
            f"{label} was found in {name}, but it was never added", [first], unwritten=first.args[0]
        )
    if first is not None and first.end < min(add.start for add in adds):
        earliest = min(adds, key=lambda call: call.start)
        reason = f"{label} was found in {name} before it was added"
        return Violation(reason, [first, earliest], first)
    shown = min((*found, *adds), key=lambda call: call.end, default=None)
    if shown is None or shown.end == NEVER:
        return None
    if not element.removes:
        return _missed_for_ever(element.missed, shown, adds, label, name)
    return _removed(element, shown, label, name)


def _missed_for_ever(
    missed: Sequence[Call], shown: Call, adds: Sequence[Call], label: str, name: str
) -> Violation | None:
    """Find a contains that missed an element which was already present and never removed."""
    late = next((empty_take for empty_take in missed if empty_take.start > shown.end), None)
    if late is None:
        return None
    phrase = "had been added to" if shown in adds else "had been found in"
    reason = f"{label} {phrase} {name} and was never removed, but it was missing later"
    return Violation(reason, [shown, late], late)


def _removed(element: _Element, shown: Call, label: str, name: str) -> Violation | None:
    """Try to linearize one add, which takes effect by the end of `shown`, and one remove."""
    added, removal = shown.end, element.removes[0]
    late = next((empty_take for empty_take in element.missed if empty_take.start > added), None)
    if late is None and (not removal.certain or removal.start <= added):
        return None
    last = max(element.found, key=lambda call: call.start, default=None)
    seen_from: Moment = last.start if last is not None else BEGINNING
    involved = [*element.adds, shown, removal]
    if last is not None and seen_from > removal.end:
        reason = f"{label} was found in {name} after it had been removed"
        if late is not None:
            reason = f"{label} was found in {name} after its removal, but it was missing later"
        proof = [*involved, last, *([late] if late is not None else [])]
        return Violation(reason, _unique(proof), late or last)
    if late is not None and element.adds[0].start > removal.end:
        reason = f"{label} was added to {name} after its removal, but it was missing later"
        return Violation(reason, _unique([*involved, late]), late)
    removed = max(removal.start, seen_from)
    inside = next((m for m in element.missed if m.start > added and m.end < removed), None)
    if inside is None:
        return None
    if last is not None and removed == seen_from:
        involved.append(last)
    reason = f"{label} was not found in {name} although it was present during the whole lookup"
    return Violation(reason, _unique([*involved, inside]), inside)


def _unique(calls: Sequence[Call]) -> list[Call]:
    return list({id(call): call for call in calls}.values())
