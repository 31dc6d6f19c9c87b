"""A stack without a group begins with the incidents, and nothing else depends on that."""

import asyncio

import pytest

from planc_runtime.optional.overlaps.division import Batch, BatchResult, Division, StackLost
from planc_runtime.optional.overlaps.trials import Round

OVERLAPS = [Batch(number, number, (Round.FIRST,)) for number in range(3)]
INCIDENTS = [Batch(100 + turn, 9, (Round.INCIDENTS,), turn=turn) for turn in range(2)]


class Stack:
    def __init__(self, turns, is_lost=False):
        self.batches, self._turns, self._is_lost = [], turns, is_lost

    async def run(self, batch):
        for _ in range(self._turns):
            await asyncio.sleep(0)
        if self._is_lost:
            raise StackLost
        self.batches.append(batch)
        return BatchResult([], [])


@pytest.mark.parametrize("is_lost", [False, True])
def test_no_stack_runs_an_overlap_after_an_incident(is_lost):
    first, further = Stack(turns=50), Stack(turns=1, is_lost=is_lost)

    async def run():
        division = Division(first, lambda: None)
        division.add(further)
        division.announce_last(INCIDENTS)
        await division.run(OVERLAPS[:1])
        assert further.batches == ([] if is_lost else INCIDENTS)
        assert list(division.results) == OVERLAPS[:1]
        await division.run(OVERLAPS[1:])
        await division.run(INCIDENTS)
        return list(division.results)

    assert asyncio.run(run()) == OVERLAPS + INCIDENTS
    assert first.batches + further.batches == OVERLAPS + INCIDENTS
