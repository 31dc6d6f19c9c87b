"""What is known of a trouble when it is over counts for what it was."""

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

from planc_runtime.faults.active import ActiveFaults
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
    async def mend() -> Evidence:
        return end

    return CallbackHandle(installed("laid"), mend)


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
def test_a_trouble_that_nobody_met_is_not_known_to_have_been(
    ends: list[Evidence], hold: InjectionStatus
) -> None:
    fault: Any = SimpleNamespace(kind="slow_disk", location=None, describe=lambda: "slow disk")
    topology: Any = SimpleNamespace(world=SimpleNamespace(now=lambda: 1.0))
    line: Any = lambda location: "a.plan:1"  # noqa: E731
    ledger = ActiveFaults(topology, line, lambda kind, **fields: None)
    trouble = ledger.enter(fault, [], [lease(end) for end in ends], 0.0)
    asyncio.run(ledger.heal(trouble))

    assert trouble.record.hold is hold
    assert (trouble.record.proof == "none met it") is (hold is InjectionStatus.INDETERMINATE)
