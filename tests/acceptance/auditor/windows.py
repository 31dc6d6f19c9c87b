"""The operations that belong to a window, as docs/reference/expectations.md defines them."""

import re
from math import inf

from .outcomes import ROUNDING, CannotAudit

_MOMENT = r'(?:"[^"]*"|[\d.]+m?s|faults|heal)'
WINDOW = (
    rf"(?: (?P<window>(?:during|outside) faults|(?:before|after) {_MOMENT}"
    rf"|between {_MOMENT} and {_MOMENT}))?"
)
_SETTLING = 1.0


def within(window, operations, passed):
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
            return [each for each in operations if not meets_fault(each, _SETTLING)]
        case "before faults":
            first = min((each.start for each in faults), default=inf)
            return [each for each in operations if each.completed < first]
        case "after heal":
            healed = max((each.end for each in faults), default=inf)
            return [each for each in operations if each.intended >= healed]
    times = [_time_of(each, faults, passed) for each in re.findall(_MOMENT, window)]
    if window.startswith("before"):
        times.insert(0, -inf if window.endswith(('"', "heal")) else _time_of("0s", faults, passed))
    first, last, *_ = *times, inf
    return [each for each in operations if first <= each.intended + ROUNDING < last]


def _time_of(moment, faults, passed):
    if moment.startswith('"'):
        return _mark(moment.strip('"'), passed)
    if moment == "faults":
        return min((each.start for each in faults), default=inf)
    if moment == "heal":
        return max((each.end for each in faults), default=inf)
    loads = [
        e["t"] for e in passed.record.events_of("workload", phase="start") if e["t"] < passed.at
    ]
    return max(loads, default=0.0) + passed.record.plan.number(moment)


def _mark(name, passed):
    marks = passed.record.events_of("mark", name=name)
    if not (times := [each["t"] for each in marks if each["t"] <= passed.at]):
        raise CannotAudit("the name of its mark is computed")
    return times[-1]
