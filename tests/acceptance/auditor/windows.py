"""The operations that belong to a window, as docs/reference/expectations.md defines them."""

from __future__ import annotations

import re
from math import inf

from .outcomes import ROUNDING, CannotAudit

WINDOW = (
    r'(?: (?P<window>(?:during|outside|before) faults|after heal|between "[^"]*" and "[^"]*"))?'
)
_SETTLING = 1.0


def within(window, operations, passed, *, settles=True):
    faults = [each for each in passed.record.faults if each.start <= passed.at]

    def meets_fault(operation, settling=0.0):
        return any(
            each.start <= operation.completed and operation.intended <= each.end + settling
            for each in faults
        )

    match window:
        case None:
            return operations
        case "during faults":
            return [each for each in operations if meets_fault(each)]
        case "outside faults":
            return [each for each in operations if not meets_fault(each, _SETTLING * settles)]
        case "before faults":
            first = min((each.start for each in faults), default=inf)
            return [each for each in operations if each.completed < first]
        case "after heal":
            healed = max((each.end for each in faults), default=inf)
            return [each for each in operations if each.intended >= healed]
    first, last = (_mark(name, passed) for name in re.findall('"([^"]*)"', window))
    return [each for each in operations if first <= each.intended + ROUNDING < last]


def _mark(name, passed):
    marks = passed.record.events_of("mark", name=name)
    if not (times := [each["t"] for each in marks if each["t"] <= passed.at]):
        raise CannotAudit("the name of its mark is computed")
    return times[-1]
