"""A stack that is free takes the next batch of any round, and keeps to the order of the rounds."""

import asyncio
from unittest.mock import Mock

import pytest

from planc_runtime.plan.statements.overlaps import KnownHarm
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.record.entries import NoRecovery
from planc_runtime.races.record.trials import Rank, Round
from planc_runtime.races.search.division import BatchResult, Division, StackLost
from planc_runtime.races.search.fixed_set import FixedSet, PlannedTrials
from planc_vocabulary.overlaps import Harm

QUICK_PAIR, SLOW_PAIR, INCIDENTS, LIMIT = range(4)
PLANNED = PlannedTrials(
    ranks=[
        [Rank(Round.FIRST)],
        [Rank(Round.FIRST, turn=1)],
        [Rank(Round.INCIDENTS, turn=turn) for turn in range(3)],
    ],
    own_pairs={0: [QUICK_PAIR]},
    needless={},
)
OFFER = (Round.FURTHER, False, Rank(Round.FURTHER))
BROKEN = frozenset([NoRecovery("db1")])


class Stack:
    """Its slow pair lasts until no other stack can do anything."""

    def __init__(self, log, *, offers=False, lost_at=None):
        self.log, self.rounds, self.known = log, [], []
        self._offers, self._lost_at = offers, lost_at

    async def run(self, batch, precedents):
        for _ in range(500 if batch.group == SLOW_PAIR else 1):
            await asyncio.sleep(0)
        if batch.round is self._lost_at:
            raise StackLost
        self.rounds.append(batch.round)
        self.known.append(precedents)
        self.log.append(batch.group)
        has_offer = self._offers and batch.round is Round.FIRST
        return BatchResult([], [OFFER] * has_offer, BROKEN if batch.turn == 1 else frozenset())

    async def finish(self, _groups):
        self.log.append(self)


def divide(first, *further):
    """Run all batches. The stacks take their first ones in the given order."""

    async def run():
        division = Division(first, lambda: None)
        for each in (*further, first):
            division.add(each)
        await division.run(FixedSet((), PLANNED))

    asyncio.run(run())


def test_a_limit_and_the_incidents_do_not_wait_for_another_pair():
    log = []

    divide(Stack(log), further := Stack(log))

    assert log == [QUICK_PAIR, LIMIT, *[INCIDENTS] * 3, SLOW_PAIR, further]


def test_a_stack_has_no_limit_and_no_incident_before_the_further_trials_of_its_pair():
    divide(Stack([]), further := Stack([], offers=True))

    assert further.rounds[:2] == [Round.FIRST, Round.FURTHER]
    assert further.rounds == sorted(further.rounds)


@pytest.mark.parametrize("lost_at", [Round.FIRST, Round.LIMITS, Round.INCIDENTS])
def test_the_first_stack_repeats_all_batches_of_a_lost_one(lost_at):
    divide(first := Stack([]), Stack([], lost_at=lost_at))

    assert first.log == [SLOW_PAIR, QUICK_PAIR, LIMIT, *[INCIDENTS] * 3]


def test_further_stacks_work_before_the_first_joins_and_finish_only_afterwards():
    first, further = Stack([]), Stack([])

    async def run():
        all_done = asyncio.Event()
        division = Division(first, lambda: len(division.results) == 6 and all_done.set())
        division.add(further)
        trials = asyncio.create_task(division.run(FixedSet((), PLANNED)))
        await all_done.wait()
        assert further not in further.log
        division.add(first)
        await trials

    asyncio.run(run())

    assert (first.log, further.log[-1]) == ([], further)


def test_a_batch_learns_what_earlier_ones_have_awaited_in_vain():
    divide(first := Stack([]))

    assert first.known[-3:] == [frozenset(), frozenset(), BROKEN]


def test_a_stop_awaits_the_first_stack_and_no_other():
    first, further = Stack([]), Stack([])

    async def run(*stacks):
        division = Division(first, lambda: division.stop())
        for each in stacks:
            division.add(each)
        await division.run(FixedSet((), PLANNED))
        return [batch.group for batch in division.results]

    assert asyncio.run(run(first, further)) == [QUICK_PAIR]
    assert asyncio.run(run(further, first)) == [QUICK_PAIR, SLOW_PAIR]


@pytest.mark.parametrize(
    ("harm", "known", "must_fail"),
    [
        (Harm.LOST_UPDATE, [], True),
        (Harm.NOT_SERIAL, [], True),
        (Harm.LOST_UPDATE, [Harm.DUPLICATE], True),
        (Harm.LOST_UPDATE, [Harm.LOST_UPDATE], False),
        (Harm.NOT_SERIAL, [Harm.DUPLICATE], False),
        (Harm.LOST_JOB, [], False),
    ],
)
def test_only_a_failure_that_nothing_can_excuse_stops_the_trials(harm, known, must_fail):
    alarm = Alarm(harm, Mock(), Mock(), Mock(), (), {})

    assert alarm.must_fail([Mock(KnownHarm, harm=each) for each in known]) is must_fail
