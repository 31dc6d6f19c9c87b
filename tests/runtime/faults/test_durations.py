"""Tests that a fault lasts for its stated duration, however long its verification takes."""

import asyncio
from typing import Any

import pytest

from planc_runtime.backends.sim.faults.fault_injection import FaultMixin
from planc_runtime.interfaces.fault_evidence import Evidence, installed

pytestmark = pytest.mark.process

N2 = 'planc.node(store, "n2")'
PROOF, HEALED = 3.0, 0.2
"""The seconds that each verification takes, of the injection and of the healing."""


class SlowlyProved:
    """A link fault handle with slow verification."""

    def __init__(self, lease: Any) -> None:
        self._lease = lease
        self._loop = asyncio.get_running_loop()
        self.since = self._loop.time()
        self.until: float | None = None
        self._proof = self._loop.create_task(asyncio.sleep(PROOF))

    @property
    def evidence(self) -> Evidence:
        seen = self._proof.done() and not self._proof.cancelled()
        return installed("seen to hold" if seen else "laid")

    async def proven(self) -> Evidence:
        await self._proof
        return self.evidence

    async def heal(self) -> Evidence:
        healed = await self._lease.heal()
        self.until = self.until or self._loop.time()
        self._proof.cancel()
        await asyncio.sleep(HEALED)
        return healed


@pytest.fixture
def slowly(monkeypatch: pytest.MonkeyPatch) -> None:
    impair = FaultMixin.impair

    async def later(self: Any, pairs: Any, rule: Any) -> Any:
        return SlowlyProved(await impair(self, pairs, rule))

    monkeypatch.setattr(FaultMixin, "impair", later)


@pytest.mark.usefixtures("slowly")
@pytest.mark.parametrize(("seconds", "proof"), [(0.5, "laid"), (4.0, "seen to hold")])
def test_verification_is_not_part_of_the_duration(play: Any, seconds: float, proof: str) -> None:
    summary = play(
        f"""
        async with s.run(load, seconds=9.0) as run:
            run.at(1.0, planc.isolate({N2}, seconds={seconds}))
        """
    )
    (fault,) = summary.faults
    assert fault.end - fault.start == pytest.approx(seconds)
    assert fault.proof.startswith(proof)


@pytest.mark.usefixtures("slowly")
def test_each_node_of_a_rolling_fault_gets_the_full_duration(play: Any) -> None:
    summary = play(
        """
        async with s.run(load, seconds=9.0) as run:
            run.do(planc.isolate(planc.each(store), seconds=0.5, every=1.0))
        """
    )
    starts = [fault.start for fault in summary.faults]
    assert [round(start - starts[0], 3) for start in starts] == [0.0, 1.0, 2.0]
    assert all(fault.end - fault.start == pytest.approx(0.5) for fault in summary.faults)
