"""The periods in which a fault can explain that the system did not respond as usual."""

from collections.abc import Iterable
from math import inf
from typing import NamedTuple

from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFault, ActiveFaults
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.fault_evidence import InjectionStatus


class Period(NamedTuple):
    start: float
    end: float


def fault_periods(faults: ActiveFaults, *, only_at_steps: bool = False) -> list[Period]:
    """Return the period of each applied fault, including the time to settle after it."""
    return periods_of(each for each in faults.all if each.is_at_step or not only_at_steps)


def periods_of(faults: Iterable[ActiveFault]) -> list[Period]:
    return [
        Period(each.record.start, end_of(each) + SETTLE)
        for each in faults
        if each.record.hold is not InjectionStatus.SKIPPED
    ]


def end_of(fault: ActiveFault) -> float:
    if fault.record.end is not None:
        return fault.record.end
    return fault.record.start if fault.kind in INSTANT_FAULTS else inf


def overlaps_any(start: float, end: float, periods: Iterable[Period]) -> bool:
    return any(each.start <= end and start <= each.end for each in periods)
