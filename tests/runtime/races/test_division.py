"""The fixed set of trials gives the same results on any number of stacks, even if some are lost."""

import asyncio
from contextlib import closing
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from unittest.mock import AsyncMock, MagicMock, Mock

import pytest

from planc_runtime.engine.stack_pool import StackPool
from planc_runtime.races.changes import Aspect, Place
from planc_runtime.races.division import Division, StackLost
from planc_runtime.races.fixed_set import FixedSet, OwnStack, merged_alarms
from planc_runtime.races.further_stacks import FirstStack
from planc_runtime.races.search import Search
from planc_runtime.races.trials import Alarm, Method, Rank, Round, Tally, Trial
from planc_vocabulary.overlaps import Harm

ROUNDS = [Round.SECOND, *[Round.FURTHER] * 4, Round.INCIDENTS, Round.CRASHES, Round.RESTARTS]


class Subject:
    """Its trials and their harms depend on the seed, and their durations on the stack."""

    def __init__(self, seed, number, log, pace):
        random = Random(f"{seed} {number}")
        name = f"api.write{number % 3}"
        self.entries = [Mock(call=SimpleNamespace(name=name), statements=[])]
        rounds = [Round.FIRST, *random.choices(ROUNDS, k=8)]
        self.pending = [Trial(Method.HOLD, Rank(each, turn=at)) for at, each in enumerate(rounds)]
        self._harms = {each: random.choice("ab") for each in self.pending if random.random() < 0.1}
        self._number, self._log, self._pace = number, log, pace

    async def run_references(self):
        return True

    async def attempt(self, trial):
        for _ in range(self._pace.randrange(20)):
            await asyncio.sleep(0)
        self._log.add((self._number, trial.rank))
        if trial not in self._harms:
            return []
        run = SimpleNamespace(number=self._number, writes=[])
        places = [Place(Aspect.ADDED, self._harms[trial])]
        return [Alarm(Harm.DUPLICATE, self.entries[0], trial, run, places, {})]


class Stack(OwnStack):
    def __init__(self, seed, number, batches):
        runner = MagicMock(observer=MagicMock(now=lambda: 0.0))
        runner.observer.relevance.bookkeeping.is_secondary = lambda _: False
        search = Search(runner, None, (), Mock(rules=(), known=()), Mock())
        self.log, self._batches, pace = set(), batches, Random(f"{seed} pace {number}")
        search.subjects = [Subject(seed, each, self.log, pace) for each in range(12)]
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
        for each in stacks:
            division.add(each)
        await division.run(FixedSet(stacks[0].search, await stacks[0].plan()))
        alarms = merged_alarms((), division.results.values())
        return [(each.run.number, each.trial.rank) for each in alarms]

    alarms = asyncio.run(run())
    assert all(stack.log for stack, life in zip(stacks[1:], lives, strict=True) if life == 1000)
    return sorted(trial for each in stacks for trial in each.log), alarms


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize("lives", [[1000], [1000] * 3, [1000] * 14, [0], [2, 1000], [9]])
def test_the_trials_and_the_alarms_are_those_of_one_stack(seed, lives, monkeypatch):
    monkeypatch.setattr(Search, "_repeats_for_timer", AsyncMock(return_value=False))
    monkeypatch.setattr(Search, "needless_trials", AsyncMock(return_value=[]))
    monkeypatch.setattr(Search, "count_left_out", Mock())
    trials, alarms = explore(seed, [])

    assert alarms
    assert sum(rank.round is Round.FURTHER for _, rank in trials) == 24
    assert explore(seed, lives) == (trials, alarms)


def test_the_tallies_of_two_stacks_add_up():
    tally, other = Tally(void=1, overlapped={"a"}), Tally(void=2, overlapped={"b"}, apart=["c"])
    other.done[Method.HOLD] = 3

    tally.add(other.take())

    assert (tally.void, tally.overlapped, tally.apart) == (3, {"a", "b"}, ["c"])
    assert (tally.done.total(), other) == (3, Tally())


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

    async def invite(pool):
        with closing(
            FirstStack(Search(runner, None, (), Mock(steps=()), Mock(faults=())), Mock(), pool)
        ) as first:
            await first.invite()
            return pool.wanted > 1

    with TemporaryDirectory() as folder:  # A socket needs a short path.
        assert asyncio.run(invite(StackPool(Path(folder)))) == is_invited
