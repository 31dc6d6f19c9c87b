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
    groups_of_calls={"api.quick": {QUICK_PAIR, LIMIT}, "api.slow": {SLOW_PAIR}},
)
SLOW_FIRST = PLANNED._replace(ranks=[[Rank(Round.FIRST, turn=2)], *PLANNED.ranks[1:]])
BROKEN = frozenset([NoRecovery("db1")])


class Stack:
    """Its slow pair lasts until no other stack can do anything."""

    def __init__(self, log, *, lost_at=None):
        self.log, self.rounds, self.known = log, [], []
        self._lost_at = lost_at

    async def run(self, batch, precedents):
        for _ in range(500 if batch.group == SLOW_PAIR else 1):
            await asyncio.sleep(0)
        if batch.round is self._lost_at:
            raise StackLost
        self.rounds.append(batch.round)
        self.known.append(precedents)
        self.log.append(batch.group)
        return BatchResult([], BROKEN if batch.turn == 1 else frozenset())

    async def finish(self, _groups):
        self.log.append(self)


def divide(first, *further, known=()):
    """Run all batches. The further stacks are the first to take one."""

    async def run():
        division = Division(first, lambda: None)
        for each in further:
            division.add(each)
        division._stacks.reverse()
        await division.run(FixedSet(known, PLANNED))

    asyncio.run(run())


def test_a_limit_and_the_incidents_do_not_wait_for_another_pair():
    log = []

    divide(Stack(log), further := Stack(log))

    assert log == [QUICK_PAIR, LIMIT, *[INCIDENTS] * 3, SLOW_PAIR, further]


@pytest.mark.parametrize(
    ("call", "groups"),
    [
        ("api.slow", [SLOW_PAIR]),
        ("api.quick", [QUICK_PAIR, LIMIT]),
        ("api.read", [QUICK_PAIR, SLOW_PAIR, INCIDENTS]),
    ],
)
def test_a_known_harm_that_has_not_shown_gets_the_variations_of_its_call(call, groups):
    divide(first := Stack([]), known=[Mock(KnownHarm, call=call)])

    assert first.log == [QUICK_PAIR, SLOW_PAIR, LIMIT, *[INCIDENTS] * 3, *groups]


@pytest.mark.parametrize("lost_at", [Round.FIRST, Round.LIMITS, Round.INCIDENTS])
def test_the_first_stack_repeats_all_batches_of_a_lost_one(lost_at):
    divide(first := Stack([]), Stack([], lost_at=lost_at))

    assert first.log == [SLOW_PAIR, QUICK_PAIR, LIMIT, *[INCIDENTS] * 3]


def test_a_batch_learns_what_earlier_ones_have_awaited_in_vain():
    divide(first := Stack([]))

    assert first.known[-3:] == [frozenset(), frozenset(), BROKEN]


@pytest.mark.parametrize(
    ("planned", "groups"), [(PLANNED, [QUICK_PAIR]), (SLOW_FIRST, [SLOW_PAIR, QUICK_PAIR])]
)
def test_a_stop_awaits_the_first_stack_and_no_other(planned, groups):
    async def run():
        division = Division(Stack([]), lambda: division.stop())
        division.add(Stack([]))
        await division.run(FixedSet((), planned))
        return [batch.group for batch in division.results]

    assert asyncio.run(run()) == groups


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
