"""The first stack's use of further ones, and the work of a further stack.

A further stack runs the whole scenario in a process of its own. In the block, it prepares like the
first stack, and then runs the batches that it is sent. Its results count only if it has learned the
same about the writes, and if the rest of its scenario passes. Otherwise the first stack runs those
batches itself, so a crashed node or an error in a log is found where the user can see it.

Further stacks leave the long watch for jobs and timers to the first, and begin their trials during
that watch. If it shows anything that they have missed, they begin the scenario again.
"""

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import NamedTuple

from planc_runtime.engine.stack_pool import StackPool, required_stacks, stacks_to_fill_host
from planc_runtime.engine.stopwatch import spends
from planc_runtime.plan.location import SourceLocation
from planc_runtime.races.conclusion import Conclusion, Observations
from planc_runtime.races.division import Batch, BatchResult, Division, StackLost
from planc_runtime.races.fixed_set import (
    FixedSet,
    OwnStack,
    PlannedTrials,
    merged_alarms,
)
from planc_runtime.races.incidents import Precedent
from planc_runtime.races.invariants import Violation
from planc_runtime.races.job_finder import NeedsCloserLook
from planc_runtime.races.search import Search
from planc_runtime.races.session import RestoreFailed
from planc_runtime.races.stack_link import StackLink
from planc_runtime.races.trials import Alarm, Tally
from planc_runtime.results.progress_messages import Phase

_POLL = 0.05
_INCIDENTS_PER_STACK = 5
"""About so many trials with an incident take as long as a new stack needs to get ready."""


class _StackFacts(NamedTuple):
    """What a stack has learned before its trials."""

    outline: object
    late_work: object

    @classmethod
    def of(cls, stack: OwnStack) -> _StackFacts:
        session = stack.search.runner.session
        return cls(stack.outline, session.job_finder.outline(session.entries.values()))


class _Greeting(NamedTuple):
    number: int
    knowledge: _StackFacts
    has_watched_briefly: bool


class _Plan(NamedTuple):
    """Asks for the `PlannedTrials`."""


class _Run(NamedTuple):
    batch: Batch
    precedents: frozenset[Precedent]


class _Finish(NamedTuple):
    groups: Sequence[int]
    """Those whose remaining trials the stack accounts for."""


class _Account(NamedTuple):
    """All that a further stack has seen besides its alarms."""

    tally: Tally
    observations: Observations
    held: Counter[SourceLocation]
    undecided: Counter[SourceLocation]
    broken: set[SourceLocation]
    in_series: Sequence[Violation]


@dataclass(frozen=True, slots=True, eq=False)
class _FurtherStack:
    number: int
    link: StackLink
    settle: Callable[[int, _Account | None], Awaitable[None]]
    """Awaits the end of its scenario. Raises StackLost unless the account counts."""

    async def plan(self) -> PlannedTrials:
        planned: PlannedTrials = await self.link.ask(_Plan())
        return planned

    async def run(self, batch: Batch, precedents: frozenset[Precedent]) -> BatchResult:
        try:
            result: BatchResult = await self.link.ask(_Run(batch, precedents))
        except StackLost:
            await self.settle(self.number, None)
            raise
        return result

    async def finish(self, groups: Sequence[int]) -> None:
        account = None
        with suppress(StackLost):
            account = await self.link.ask(_Finish(groups))
        await self.settle(self.number, account)


class FirstStack:
    """The runner of the fixed set of trials. Without a `pool`, it runs them all itself."""

    def __init__(self, search: Search, conclusion: Conclusion, pool: StackPool | None) -> None:
        self._search, self._conclusion, self._pool = search, conclusion, pool
        self._server: asyncio.Server | None = None
        self._links: list[StackLink] = []
        self._joined: list[_FurtherStack] = []
        self._prepared = asyncio.Event()
        self._knowledge: _StackFacts | None = None
        """Until this stack is prepared, it is that of the first further stack."""
        self._allows_early_trials = True
        self._trials: asyncio.Task[PlannedTrials] | None = None
        self._begin_division()

    async def invite(self) -> None:
        """Ask for further stacks, if planc has created all data that the trials change."""
        databases = self._search.runner.observer.databases
        # A service whose database planc has not found may keep its data anywhere.
        is_found = databases.nodes or databases.restore_obstacle is None
        is_own = is_found and databases.is_disposable
        if self._pool is not None and self._server is None and is_own:
            with suppress(OSError):  # The path may be too long for a socket.
                self._server = await asyncio.start_unix_server(self._greet, self._pool.socket)
                self._pool.keep_all()
                self._ask_for_stacks()

    async def run(self) -> None:
        await self.invite()
        try:
            await self._run()
        except RestoreFailed:
            self.close()
            self._begin_division()
            await self._run()

    def discard_early_trials(self) -> None:
        """Send away the stacks that have begun before this one, because they know too little."""
        if self._prepared.is_set():
            return
        self._allows_early_trials = False
        for stack in self._joined:
            stack.link.writer.close()
        self._joined = []
        self._conclusion.lost_stacks.clear()
        self._begin_division()

    def close(self, *, is_final: bool = True) -> None:
        """Unless it is final, the further stacks are kept for a repetition of the scenario."""
        if self._pool is not None:
            self._pool.want(1)
            if is_final and self._server is not None:
                self._pool.keep_only(())
        if self._trials is not None:
            self._trials.cancel()
        if self._server is not None:
            self._server.close()
        for link in self._links:
            link.writer.close()
        self._pool, self._joined = None, []
        self._prepared.set()

    def _begin_division(self) -> None:
        if self._trials is not None:
            self._trials.cancel()
        self._trials, self._knowledge = None, None
        self._set: FixedSet | None = None
        self._earlier_alarms = list(self._search.alarms)
        self._own = OwnStack(self._search)
        self._division = Division(self._own, self._note_change)

    @property
    def _alarms(self) -> list[Alarm]:
        return merged_alarms(self._earlier_alarms, self._division.results.values())

    def _note_change(self) -> None:
        alarms, division = self._alarms, self._division
        self._search.on_alarm(alarms)
        if self._prepared.is_set() and self._search.stops_after(alarms):
            division.stop()
        self._ask_for_stacks()
        if self._pool is not None and division.is_ending:
            self._pool.keep_only([e.number for e in self._joined if division.has_used(e)])

    def _ask_for_stacks(self) -> None:
        if self._pool is None or self._server is None:
            return
        incidents = self._division.single_trials_left
        if self._set is None:
            # Any call may turn out to be a write.
            calls = sum(step.call is not None for step in self._search.block.steps)
            incidents = calls * len(self._search.incidents.faults)
        # After the sure trials, a new stack would be ready too late for the other overlaps.
        least = stacks_to_fill_host() if self._set is None or self._set.has_sure_trials else 1
        self._pool.want(max(least, incidents // _INCIDENTS_PER_STACK))

    async def _run(self) -> None:
        search = self._search
        await search.prepare()
        if self._knowledge != (knowledge := _StackFacts.of(self._own)):
            self.discard_early_trials()
        self._knowledge = knowledge
        self._prepared.set()
        division = self._division
        try:
            await self._await_required_stacks()
            division.add(self._own)
            planned = await (self._trials or self._divide(self._own))
        finally:
            # The alarms of an unfinished batch are in no result.
            search.alarms = search.distinct([*self._alarms, *search.alarms])
        search.tally.listed[:0] = planned.needless
        # A harm that the repetition has not shown again leaves a doubt.
        search.tally.unconfirmed += division.discarded_alarms
        untouched = division.without_stack(range(len(search.subjects)))
        await self._own.finish([*division.groups_of(self._own), *untouched])

    async def _divide(self, planner: OwnStack | _FurtherStack) -> PlannedTrials:
        try:
            planned = await planner.plan()
        except StackLost:
            await self._prepared.wait()
            planned = await self._own.plan()
        self._set = FixedSet(self._search, planned, self._earlier_alarms)
        await self._division.run(self._set)
        return planned

    async def _greet(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._links.append(link := _link(reader, writer, self._search, self._prepared))
        with suppress(StackLost):
            greeting: _Greeting = await link.receive()
            stack = _FurtherStack(greeting.number, link, self._settle)
            is_early = greeting.has_watched_briefly and not self._prepared.is_set()
            if is_early and self._allows_early_trials and self._trials is None:
                self._knowledge = greeting.knowledge
                self._trials = asyncio.create_task(self._divide(stack))
            if greeting.knowledge != self._knowledge:
                await self._prepared.wait()
            if self._pool is not None and self._agrees_with(greeting):
                self._joined.append(stack)
                self._division.add(stack)
                return
        writer.close()

    def _agrees_with(self, greeting: _Greeting) -> bool:
        """After a whole watch, it is no mistake if a quick job has overtaken its response."""
        own, other = self._knowledge, greeting.knowledge
        if own is None or greeting.has_watched_briefly:
            return own == other
        return own.outline == other.outline

    @spends(Phase.STACKS)
    async def _await_required_stacks(self) -> None:
        if (pool := self._pool) is None or self._server is None:
            return
        for number in required_stacks() or ():
            while not (pool.end_of(number) or number in [e.number for e in self._joined]):  # noqa: ASYNC110
                await asyncio.sleep(_POLL)

    async def _settle(self, number: int, account: _Account | None) -> None:
        pool = self._pool
        assert pool is not None
        while (end := pool.end_of(number)) is None:  # noqa: ASYNC110 (another process)
            await asyncio.sleep(_POLL)
        if account is None or not end.has_passed:
            self._conclusion.lost_stacks[number] = end.failure
            raise StackLost
        self._search.tally.add(account.tally)
        self._conclusion.of_further_stacks[number] = account.observations
        invariants = self._search.runner.invariants
        invariants.held += account.held
        invariants.undecided += account.undecided
        known = {each.location for each in invariants.in_series}
        invariants.in_series += (each for each in account.in_series if each.location not in known)
        invariants.broken |= account.broken


async def serve(
    search: Search,
    conclusion: Conclusion,
    pool: StackPool,
    number: int,
    *,
    has_watched_briefly: bool,
) -> None:
    """Run batches for the first stack, after the run in order. Raises NeedsCloserLook."""
    own = OwnStack(search)
    try:
        await search.prepare()
        search.tally.take()  # The first stack counts the same.
        link = await _connect(pool, search)
        with closing(link.writer):
            order = await link.ask(_Greeting(number, _StackFacts.of(own), has_watched_briefly))
            while not isinstance(order, _Finish):
                work = own.plan() if isinstance(order, _Plan) else own.run(*order)
                order = await link.answer_with(work)
            await own.finish(order.groups)
            await link.send(_take_account(search, conclusion))
    except RestoreFailed:
        return
    except StackLost:
        if has_watched_briefly and pool.keeps(number):
            raise NeedsCloserLook from None


async def _connect(pool: StackPool, search: Search) -> StackLink:
    """Raises StackLost if the first stack has finished, or is beginning again."""
    try:
        reader, writer = await asyncio.open_unix_connection(pool.socket)
    except OSError:
        raise StackLost from None
    prepared = asyncio.Event()
    prepared.set()
    return _link(reader, writer, search, prepared)


def _take_account(search: Search, conclusion: Conclusion) -> _Account:
    tally, checks = search.tally.take(), search.runner.invariants
    # Whether a write has had its overlaps is for the first stack to say.
    search.tally.overlapped.update(search.runner.session.writes)
    seen = conclusion.observations()
    return _Account(tally, seen, checks.held, checks.undecided, checks.broken, checks.in_series)


def _link(
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
    search: Search,
    prepared: asyncio.Event,
) -> StackLink:
    entries = search.runner.session.entries
    return StackLink(reader, writer, entries, search.incidents.faults, prepared)
