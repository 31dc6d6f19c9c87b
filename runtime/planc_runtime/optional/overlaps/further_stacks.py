"""The first stack's use of further ones, and the work of a further stack.

A further stack runs the whole scenario in a process of its own. In the block, it prepares like the
first stack, and then runs the batches that it is sent. Its results count only if it has learned the
same about the writes, and if the rest of its scenario passes. Otherwise the first stack runs those
batches itself, so a crashed node or an error in a log is found where the user can see it.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import dataclass
from typing import NamedTuple

from planc_runtime.engine.stack_pool import StackPool, required_stacks, stacks_to_fill_host
from planc_runtime.engine.stopwatch import spends
from planc_runtime.optional.overlaps.conclusion import Conclusion, Observations
from planc_runtime.optional.overlaps.division import Batch, BatchResult, Division, StackLost
from planc_runtime.optional.overlaps.fixed_set import FixedSet, OwnStack
from planc_runtime.optional.overlaps.invariants import Violation
from planc_runtime.optional.overlaps.search import Search
from planc_runtime.optional.overlaps.session import RestoreFailed
from planc_runtime.optional.overlaps.stack_link import StackLink
from planc_runtime.optional.overlaps.trials import Tally
from planc_runtime.plan.location import SourceLocation
from planc_runtime.results.progress_messages import Phase

_POLL = 0.05
_INCIDENTS_PER_STACK = 5
"""About so many trials with an incident take as long as a new stack needs to get ready."""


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

    async def run(self, batch: Batch) -> BatchResult:
        await self.link.send(batch)
        result: BatchResult = await self.link.receive()
        return result


class FirstStack:
    """The runner of the fixed set of trials. Without a `pool`, it runs them all itself."""

    def __init__(self, search: Search, conclusion: Conclusion, pool: StackPool | None) -> None:
        self._search, self._conclusion, self._pool = search, conclusion, pool
        self._server: asyncio.Server | None = None
        self._links: list[StackLink] = []
        self._joined: list[_FurtherStack] = []
        self._prepared = asyncio.Event()
        self._outline: object = None
        self._has_sure_trials = True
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
                self._ask_for_stacks()

    async def run(self) -> None:
        await self.invite()
        try:
            await self._run()
        except RestoreFailed:
            self.close()
            self._begin_division()
            await self._run()

    def close(self) -> None:
        if self._pool is not None:
            self._pool.want(1)
        if self._server is not None:
            self._server.close()
        for link in self._links:
            link.writer.close()
        self._pool, self._joined = None, []
        self._prepared.set()

    def _begin_division(self) -> None:
        self._own = OwnStack(self._search)
        self._division = Division(self._own, self._note_result)
        self._set = FixedSet(self._search, self._division)

    def _note_result(self) -> None:
        self._search.on_alarm(self._set.alarms)
        self._ask_for_stacks()

    def _ask_for_stacks(self) -> None:
        if self._pool is None or self._server is None:
            return
        incidents = self._division.single_trials_left
        if not self._prepared.is_set():
            # Any call may turn out to be a write.
            calls = sum(step.call is not None for step in self._search.block.steps)
            incidents = calls * len(self._search.incidents.faults)
        # After the sure trials, a new stack would be ready too late for the other overlaps.
        least = stacks_to_fill_host() if self._has_sure_trials else 1
        self._pool.want(max(least, incidents // _INCIDENTS_PER_STACK))

    async def _run(self) -> None:
        search = self._search
        await search.prepare()
        self._outline = self._own.outline
        self._prepared.set()
        try:
            await self._await_required_stacks()
            await self._set.run_sure_trials()
            self._has_sure_trials = False
            self._ask_for_stacks()
            await self._set.run_the_rest()
            await self._settle_accounts()
        except BaseException:
            # The alarms of an unfinished batch are in no result.
            search.alarms = search.distinct([*self._set.alarms, *search.alarms])
            raise
        search.alarms = self._set.alarms
        untouched = self._division.without_stack(range(len(search.subjects)))
        self._own.count_left_out([*self._division.groups_of(self._own), *untouched])

    async def _greet(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._links.append(link := _link(reader, writer, self._search))
        with suppress(StackLost):
            number, outline = await link.receive()
            await self._prepared.wait()
            if self._pool is not None and outline == self._outline:
                self._joined.append(stack := _FurtherStack(number, link))
                self._division.add(stack)
                return
        writer.close()

    @spends(Phase.STACKS)
    async def _await_required_stacks(self) -> None:
        if (pool := self._pool) is None or self._server is None:
            return
        for number in required_stacks() or ():
            while not (pool.end_of(number) or number in [e.number for e in self._joined]):  # noqa: ASYNC110
                await asyncio.sleep(_POLL)

    async def _settle_accounts(self) -> None:
        pool, stacks = self._pool, [each for each in self._joined if self._division.has_used(each)]
        self._pool = None  # No stack joins any more.
        self._division.keep_only_first()
        if pool is not None:
            await asyncio.gather(*(self._settle_account(each, pool) for each in stacks))
        await self._division.run([])
        # A harm that the repetition has not shown again leaves a doubt.
        self._search.tally.unconfirmed += self._division.discarded_alarms

    @spends(Phase.STACKS)
    async def _settle_account(self, stack: _FurtherStack, pool: StackPool) -> None:
        account = None
        with suppress(StackLost):
            await stack.link.send(_Finish(self._division.groups_of(stack)))
            account = await stack.link.receive()
        while (end := pool.end_of(stack.number)) is None:  # noqa: ASYNC110 (another process)
            await asyncio.sleep(_POLL)
        if account is not None and end.has_passed:
            self._add(stack.number, account)
        else:
            self._division.discard(stack)
            self._conclusion.lost_stacks[stack.number] = end.failure

    def _add(self, number: int, account: _Account) -> None:
        self._search.tally.add(account.tally)
        self._conclusion.of_further_stacks[number] = account.observations
        invariants = self._search.runner.invariants
        invariants.held += account.held
        invariants.undecided += account.undecided
        known = {each.location for each in invariants.in_series}
        invariants.in_series += (each for each in account.in_series if each.location not in known)
        invariants.broken |= account.broken


async def serve(search: Search, conclusion: Conclusion, pool: StackPool, number: int) -> None:
    """Run batches for the first stack, after the run in order."""
    try:
        reader, writer = await asyncio.open_unix_connection(pool.socket)
    except OSError:
        return  # The first stack has finished.
    link, own = _link(reader, writer, search), OwnStack(search)
    with closing(writer), suppress(StackLost, RestoreFailed):
        await search.prepare()
        search.tally.take()  # The first stack has counted the same.
        await link.send((number, own.outline))
        while isinstance(order := await link.receive(), Batch):
            await link.send(await own.run(order))
        own.count_left_out(order.groups)
        tally, checks = search.tally.take(), search.runner.invariants
        # Whether a write has had its overlaps is for the first stack to say.
        search.tally.overlapped.update(search.runner.session.writes)
        seen = conclusion.observations()
        await link.send(
            _Account(tally, seen, checks.held, checks.undecided, checks.broken, checks.in_series)
        )


def _link(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, search: Search) -> StackLink:
    return StackLink(reader, writer, search.runner.session.entries, search.incidents.faults)
