"""The fixed set of trials gives the same results on any number of stacks, even if some are lost."""

import asyncio
from contextlib import closing
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from unittest.mock import AsyncMock, Mock

import pytest

from planc_runtime.engine.stack_pool import StackPool
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.rulings import Ruling
from planc_runtime.races.judge.stack_results import Tally, summed
from planc_runtime.races.record.changes import Aspect, Place
from planc_runtime.races.record.entries import BlockFacts
from planc_runtime.races.record.trials import (
    Ending,
    Method,
    Rank,
    Round,
    Subject,
    SubjectKind,
    Trial,
)
from planc_runtime.races.search.division import Division, StackLost
from planc_runtime.races.search.fixed_set import FixedSet, OwnStack, merged_alarms
from planc_runtime.races.search.further_stacks import FirstStack
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.series import SearchContext
from planc_runtime.races.stack.journal import Journal
from planc_vocabulary.overlaps import Harm
from support.scripted_trials import studied

ROUNDS = [Round.SECOND, *[Round.FURTHER] * 4, Round.INCIDENTS, Round.CRASHES, Round.RESTARTS]


class Harmful:
    """Its trials and their harms depend on the seed, and their durations on the stack."""

    def __init__(self, seed, number, log, pace):
        random = Random(f"{seed} {number}")
        name = f"api.write{number % 3}"
        self.entries = (studied(name),)
        self.subject = Subject(number, SubjectKind.PAIR, self.entries)
        rounds = [Round.FIRST, *random.choices(ROUNDS, k=8)]
        self.pending = [Trial(Method.HOLD, Rank(each, turn=at)) for at, each in enumerate(rounds)]
        self._harms = {each: random.choice("ab") for each in self.pending if random.random() < 0.1}
        self._number, self._log, self._pace = number, log, pace

    async def run_references(self):
        return True

    def note_ending(self, _):
        pass

    async def ruling_on(self, trial, results):
        for _ in range(self._pace.randrange(20)):
            await asyncio.sleep(0)
        self._log.add((self._number, trial.rank))
        if trial not in self._harms:
            return Ruling(Ending.NO_DIFFERENCE)
        run = SimpleNamespace(number=self._number, writes=[])
        places = [Place(Aspect.ADDED, self._harms[trial])]
        results.report(alarm := Alarm(Harm.DUPLICATE, self.entries[0], trial, run, places, {}))
        return Ruling(Ending.ALARMING, [alarm])


class Stack(OwnStack):
    def __init__(self, seed, number, batches):
        journal = Journal()
        context = SearchContext(Mock(observer=Mock(now=float, journal=journal)), None)
        gatherer = Mock(
            ruling_on=lambda series, trial: series.ruling_on(trial, journal.judge.results)
        )
        search = Search(context, gatherer, BlockFacts(None))
        self.log, self._batches, pace = set(), batches, Random(f"{seed} pace {number}")
        search.subjects = [Harmful(seed, each, self.log, pace) for each in range(12)]
        super().__init__(search)

    async def run(self, batch, precedents):
        if not self._batches:
            self.log.clear()
            raise StackLost
        self._batches -= 1
        return await super().run(batch, precedents)


def explore(seed, lives):
    """Return the trials and the alarms. Each further stack is lost after its number of batches."""
    stacks = [Stack(seed, number, each) for number, each in enumerate([1000, *lives])]

    async def run():
        division = Division(stacks[0], lambda: None)
        for each in stacks[1:]:
            division.add(each)
        await division.run(FixedSet((), await stacks[0].plan()))
        alarms = merged_alarms((), division.results.values())
        return [(each.run.number, each.trial.rank) for each in alarms]

    alarms = asyncio.run(run())
    assert all(stack.log for stack, life in zip(stacks[1:], lives, strict=True) if life == 1000)
    return sorted(trial for each in stacks for trial in each.log), alarms


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("lives", [[1000], [1000] * 3, [1000] * 14, [0], [2, 1000], [9]])
def test_the_trials_and_the_alarms_are_those_of_one_stack(seed, lives, monkeypatch):
    monkeypatch.setattr(Search, "skip_needless_trials", AsyncMock())
    monkeypatch.setattr(Search, "count_left_out", Mock())
    trials, alarms = explore(seed, [])

    assert alarms
    assert {rank.round for _, rank in trials} == {Round.FIRST, *ROUNDS} - {Round.FURTHER}
    assert explore(seed, lives) == (trials, alarms)


def test_the_tallies_of_two_stacks_add_up():
    first, other = Tally(overlapped={1}, one_job_at_a_time=["a"]), Tally(overlapped={2})
    other.done[Method.HOLD] = 3

    tally = summed(Tally(), [first, other, other])

    assert (tally.overlapped, tally.one_job_at_a_time, tally.done.total()) == ({1, 2}, ["a"], 6)
    assert first == Tally(overlapped={1}, one_job_at_a_time=["a"])


@pytest.mark.parametrize(
    ("databases", "is_invited"),
    [
        ({"nodes": ["db"], "is_disposable": True, "restore_obstacle": "a table is large"}, True),
        ({"nodes": [], "is_disposable": True, "restore_obstacle": None}, True),
        ({"nodes": ["db"], "is_disposable": False, "restore_obstacle": "it has rows"}, False),
        ({"nodes": [], "is_disposable": True, "restore_obstacle": "no database was read"}, False),
    ],
)
def test_only_data_that_planc_has_created_gets_further_stacks(databases, is_invited):
    runner = Mock(**{"observer.databases": SimpleNamespace(**databases)})
    runner.observer.journal = Journal()
    search = Search(SearchContext(runner, None), Mock(), BlockFacts(None))

    async def invite(pool):
        with closing(FirstStack(search, pool, 0, Mock(), Mock())) as first:
            await first.invite()
            return pool.wanted > 1

    with TemporaryDirectory() as folder:  # A socket needs a short path.
        assert asyncio.run(invite(StackPool(Path(folder)))) == is_invited
