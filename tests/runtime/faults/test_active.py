"""Tests that evidence from healing a fault updates its injection status."""

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.handle import CallbackHandle
from planc_runtime.interfaces.fault_evidence import (
    Evidence,
    InjectionStatus,
    indeterminate,
    installed,
    skipped,
)

MET, UNMET, GONE = installed("3 met it"), indeterminate("none met it"), skipped("it was gone")


def lease(end: Evidence) -> CallbackHandle:
    async def heal() -> Evidence:
        return end

    return CallbackHandle(installed("laid"), heal)


@pytest.mark.parametrize(
    ("ends", "hold"),
    [
        ([MET], InjectionStatus.INSTALLED),
        ([UNMET], InjectionStatus.INDETERMINATE),
        ([UNMET, UNMET], InjectionStatus.INDETERMINATE),
        ([UNMET, MET], InjectionStatus.INSTALLED),
        ([GONE], InjectionStatus.INSTALLED),
        ([GONE, UNMET], InjectionStatus.INSTALLED),
    ],
)
def test_a_fault_whose_healing_is_indeterminate_is_indeterminate(
    ends: list[Evidence], hold: InjectionStatus
) -> None:
    fault: Any = SimpleNamespace(kind="slow_disk", location=None, describe=lambda: "slow disk")
    topology: Any = SimpleNamespace(world=SimpleNamespace(now=lambda: 1.0))
    line: Any = lambda location: "a.plan:1"  # noqa: E731
    faults = ActiveFaults(topology, line, lambda kind, **fields: None)
    fault = faults.enter(fault, [], [lease(end) for end in ends], 0.0)
    asyncio.run(faults.heal(fault))

    assert fault.record.hold is hold
    assert (fault.record.proof == "none met it") is (hold is InjectionStatus.INDETERMINATE)
