"""A fault lasts as long as it is written, whatever time it takes to prove it."""

from __future__ import annotations

import asyncio
from typing import Any

import pytest

from planc_runtime.backends.sim.fault_injection import FaultMixin
from planc_runtime.interfaces.fault_evidence import Evidence, installed

N2 = 'planc.node(store, "n2")'
PROOF, HEALED = 3.0, 0.2
"""Seconds that each proof takes: that it holds over links that delay it, and that it is gone."""


class SlowlyProved:
    """A lease of links whose proofs lag behind."""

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
def test_neither_proof_is_part_of_it(play: Any, seconds: float, proof: str) -> None:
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
def test_each_node_in_turn_has_its_time(play: Any) -> None:
    summary = play(
        """
        async with s.run(load, seconds=9.0) as run:
            run.do(planc.isolate(planc.each(store), seconds=0.5, every=1.0))
        """
    )
    starts = [fault.start for fault in summary.faults]
    assert [round(start - starts[0], 3) for start in starts] == [0.0, 1.0, 2.0]
    assert all(fault.end - fault.start == pytest.approx(0.5) for fault in summary.faults)
