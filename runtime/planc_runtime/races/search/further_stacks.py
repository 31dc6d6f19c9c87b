"""The first stack's use of further ones, and the work of a further stack.

A further stack runs the whole scenario in a process of its own. In the block, it prepares like the
first stack, and then runs the batches that it is sent. It answers with the new lines of its record,
which the first stack judges again. They count only if it has learned the same about the writes, and
if the rest of its scenario passes. Otherwise the first stack runs those batches itself, so a
crashed node or an error in a log is found where the user can see it.
"""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.stack_pool import StackPool, required_stacks, stacks_to_fill_host
from planc_runtime.engine.stopwatch import spends
from planc_runtime.races.judge.alarms import Alarm
from planc_runtime.races.judge.stack_judge import StackJudge
from planc_runtime.races.record.encoding import Decoder
from planc_runtime.races.record.entries import Precedent, StackEnded, StackHeading, Standing
from planc_runtime.races.search.division import Batch, BatchResult, Division, StackLost
from planc_runtime.races.search.fixed_set import FixedSet, OwnStack, merged_alarms
from planc_runtime.races.search.search import Search
from planc_runtime.races.search.stack_link import StackLink
from planc_runtime.races.study.job_finder import NeedsCloserLook
from planc_runtime.races.study.session import RestoreFailed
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


class _Run(NamedTuple):
    batch: Batch
    precedents: frozenset[Precedent]


class _Finish(NamedTuple):
    groups: Sequence[int]
    """Those whose remaining trials the stack accounts for."""


class _Suspicion(NamedTuple):
    """It precedes the record of its batch, whose trials may wait for minutes."""

    text: str


class _BatchRecord(NamedTuple):
    lines: Sequence[str]
    precedents: frozenset[Precedent]


@dataclass(slots=True, eq=False)
class FurtherStack:
    heading: StackHeading
    link: StackLink
    pool: StackPool
    judge: StackJudge
    on_suspicion: Callable[[str], None]
    lines: list[str] = field(default_factory=list)
    _decoder: Decoder = field(default_factory=Decoder)

    @property
    def number(self) -> int:
        return self.heading.number

    async def run(self, batch: Batch, precedents: frozenset[Precedent]) -> BatchResult:
        try:
            record: _BatchRecord | _Suspicion = await self.link.ask(_Run(batch, precedents))
            while isinstance(record, _Suspicion):
                self.on_suspicion(record.text)
                record = await self.link.receive()
        except StackLost:
            await self._settle(has_account=False)
            raise
        known = len(self.judge.results.reported)
        self._add(record.lines)
        alarms = [alarm for _, alarm in self.judge.results.reported[known:]]
        return BatchResult(alarms, record.precedents)

    async def finish(self, groups: Sequence[int]) -> None:
        with suppress(StackLost):
            self._add(await self.link.ask(_Finish(groups)))
        await self._settle(has_account=self.judge.end.reach is not None)

    def _add(self, lines: Sequence[str]) -> None:
        self.lines += lines
        for entry in self._decoder.entries(lines):
            self.judge.add(entry)

    async def _settle(self, *, has_account: bool) -> None:
        """Await the end of its scenario. Raises StackLost unless its trials count."""
        while (end := self.pool.end_of(self.number)) is None:  # noqa: ASYNC110 (another process)
            await asyncio.sleep(_POLL)
        if not (has_account and end.has_passed):
            self.heading = StackHeading(self.number, Standing.LOST, end.failure)
            raise StackLost
        self.heading = StackHeading(self.number, Standing.FINISHED)


class FirstStack:
    """The runner of the fixed set of trials. Without a `pool`, it runs them all itself."""

    def __init__(
        self,
        search: Search,
        pool: StackPool | None,
        calls: int,
        on_alarms: Callable[[Sequence[Alarm]], None],
        on_suspicion: Callable[[str], None],
    ) -> None:
        """`calls` is the number of the block's calls, and `on_alarms` gets all alarms so far."""
        self._search, self._pool, self._calls, self._on_alarms = search, pool, calls, on_alarms
        self._on_suspicion = on_suspicion
        self._further: list[FurtherStack] = []
        """All that have joined, also before the tables could no longer be restored."""
        self._server: asyncio.Server | None = None
        self._links: list[StackLink] = []
        self._joined: list[FurtherStack] = []
        self._prepared = asyncio.Event()
        self._knowledge: _StackFacts | None = None
        self._begin_division()

    @property
    def further_stacks(self) -> list[FurtherStack]:
        """Those that have a record, or have been lost."""
        return [
            each for each in self._further if each.lines or each.heading.standing is Standing.LOST
        ]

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

    def close(self, *, is_final: bool = True) -> None:
        """Unless it is final, the further stacks are kept for a repetition of the scenario."""
        if self._pool is not None:
            self._pool.want(1)
            if is_final and self._server is not None:
                self._pool.keep_only(())
        if self._server is not None:
            self._server.close()
        for link in self._links:
            link.writer.close()
        self._pool, self._joined = None, []
        self._prepared.set()

    def _begin_division(self) -> None:
        self._set: FixedSet | None = None
        kept = (each.judge for each in self._further if each.heading.standing is not Standing.LOST)
        judges = (self._search.journal.judge, *kept)
        self._earlier_alarms = [alarm for each in judges for _, alarm in each.results.reported]
        self._own = OwnStack(self._search)
        self._division = Division(self._own, self._note_change)

    @property
    def alarms(self) -> list[Alarm]:
        """Those of all stacks. A block with `for` has no division, and only its own."""
        results = self._division.results.values()
        return merged_alarms(self._earlier_alarms, results) if results else self._search.alarms

    def _note_change(self) -> None:
        alarms, division = self.alarms, self._division
        self._on_alarms(alarms)
        if self._search.stops_after(alarms):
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
            incidents = self._calls * len(self._search.block.incidents)
        # After the overlaps, a new stack would be ready too late for the limits.
        least = stacks_to_fill_host() if self._set is None or self._set.has_overlaps else 1
        self._pool.want(max(least, incidents // _INCIDENTS_PER_STACK))

    async def _run(self) -> None:
        search, division = self._search, self._division
        await search.prepare()
        self._knowledge = _StackFacts.of(self._own)
        self._prepared.set()
        self._set = FixedSet(search.block.known, await self._own.plan(), self._earlier_alarms)
        await self._await_required_stacks()
        await division.run(self._set)
        untouched = division.without_stack(range(len(search.subjects)))
        await self._own.finish([*division.groups_of(self._own), *untouched])

    async def _greet(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._links.append(link := StackLink(reader, writer))
        with suppress(StackLost):
            greeting: _Greeting = await link.receive()
            await self._prepared.wait()
            if self._pool is not None and greeting.knowledge == self._knowledge:
                heading = StackHeading(greeting.number, Standing.UNFINISHED)
                judge = StackJudge(self._search.block.rules)
                stack = FurtherStack(heading, link, self._pool, judge, self._on_suspicion)
                self._joined.append(stack)
                self._further.append(stack)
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


async def serve(
    search: Search,
    account: Callable[[], StackEnded],
    suspicion_text: Callable[[Alarm, bool], str],
    pool: StackPool,
    number: int,
    *,
    may_begin_again: bool,
) -> None:
    """Run batches for the first stack, after the run in order. Raises NeedsCloserLook."""
    own, journal = OwnStack(search), search.journal

    async def run(order: _Run) -> _BatchRecord:
        precedents = (await own.run(*order)).precedents
        return _BatchRecord(journal.take_lines(), precedents)

    try:
        await search.prepare()
        link = await _connect(pool)
        search.gatherer.on_suspicion = lambda *each: link.post(_Suspicion(suspicion_text(*each)))
        with closing(link.writer):
            order = await link.ask(_Greeting(number, _StackFacts.of(own)))
            while not isinstance(order, _Finish):
                order = await link.answer_with(run(order))
            await own.finish(order.groups)
            journal.add(account())
            await link.send(journal.take_lines())
    except RestoreFailed:
        return
    except StackLost:
        if may_begin_again and pool.keeps(number):
            raise NeedsCloserLook from None


async def _connect(pool: StackPool) -> StackLink:
    """Raises StackLost if the first stack has finished, or is beginning again."""
    try:
        reader, writer = await asyncio.open_unix_connection(pool.socket)
    except OSError:
        raise StackLost from None
    return StackLink(reader, writer)
