"""The run of a block in order, and the way back to each state that it went through."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import takewhile
from typing import Any, NamedTuple

from planc_runtime.clients.exchange_text import exchange_of
from planc_runtime.databases.contents import Contents
from planc_runtime.engine.overlaps.answers import Acknowledgement, is_served
from planc_runtime.engine.overlaps.changes import (
    Change,
    Place,
    RowNames,
    change_between,
    names_of_new_rows,
)
from planc_runtime.engine.overlaps.earlier_steps import Definition, needed_by, substituted
from planc_runtime.engine.overlaps.observer import LateWork, Observer
from planc_runtime.engine.overlaps.sender import Call, Sender
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.actions import Step
from planc_runtime.plan.expr import CallResult, Expr, NamedValue, var
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.overlaps import ExploredStep

_QUIET, _WORKER_QUIET = 0.15, 1.2
"""Seconds for which a write's late work is awaited. Many workers poll once a second."""


@dataclass(eq=False, slots=True)
class Entry:
    """A call of the block, with what its first run has shown."""

    position: int
    location: SourceLocation
    call: Call
    variant: Call | None
    """The same call with its arguments evaluated again, if that gives other values."""
    earliest: int
    """The position after the last write whose result it needs."""
    home: int
    """The position of a state in which it works."""
    reply: Reply = field(init=False)
    acknowledgement: Acknowledgement = field(init=False)
    change: Change = field(default_factory=Change)
    places: Sequence[Place] = ()
    """What it changes, without logs and sessions."""
    statements: Sequence[SqlStatement] = ()
    late: LateWork = field(default_factory=LateWork)
    needs_fresh_records: bool = False


class Start(NamedTuple):
    """The state before the step at a position, either restored or built from fresh records."""

    position: int
    is_fresh: bool


@dataclass(slots=True)
class Stage:
    """A start that has been prepared."""

    contents: Contents
    fresh: RowNames | None = None
    calls: dict[Entry, tuple[Call, Call]] = field(default_factory=dict)
    """The calls and their variants for fresh records."""

    def call_of(self, entry: Entry, *, is_variant: bool = False) -> Call:
        return self.calls.get(entry, (entry.call, entry.variant or entry.call))[is_variant]


class NoFreshRecords(Exception):
    """A step that makes the records has failed when it was repeated."""


class NeverWorks(Exception):
    """Some calls of the block fail without any overlap."""

    def __init__(self, *entries: Entry) -> None:
        super().__init__()
        self.entries = entries


class Session:
    def __init__(
        self,
        steps: Sequence[ExploredStep],
        earlier: Sequence[Definition],
        sender: Sender,
        observer: Observer,
        *,
        has_worker: bool,
    ) -> None:
        self._steps = steps
        unbound = [each.bound({name: var(name) for name in each.uses}) for each in steps]
        self._earlier = needed_by(unbound, earlier)
        self._sender = sender
        self._observer = observer
        self._databases = observer.databases
        self.quiet = _WORKER_QUIET if has_worker else _QUIET
        self._states: dict[int, tuple[Contents, Sequence[Callable[[], None]]]] = {}
        self._results: dict[str, Expr] = {}
        self.stages = 0
        """The number of starts that have been prepared. Each replaces the one before."""
        self.entries: dict[int, Entry] = {}
        self.writes: list[Entry] = []
        self.reads: list[Entry] = []

    @property
    def may_restore(self) -> bool:
        return self._databases.restore_obstacle is None

    def after(self, entry: Entry) -> int:
        """Return the position of the state that follows a call."""
        return min(each for each in self._states if each > entry.position)

    async def run(self) -> None:
        """Run the block in order. Raises NeverWorks."""
        available: dict[str, int] = {}
        for position, step in enumerate(self._steps):
            source = step.bound(self._results)
            earliest = max((available[name] for name in step.uses), default=0)
            if isinstance(source, Step):
                entry = await self._first_run(position, earliest)
                if step.name and not is_served(entry.reply):
                    raise NeverWorks(entry)
                result = _result_of(entry.reply)
                earliest = earliest if entry.call.is_declared_read else position + 1
            else:
                result = NamedValue(await self._sender.value_of(source), step.name)
            if step.name:
                self._results[step.name], available[step.name] = result, earliest
        await self._remember(len(self._steps))
        for entry in self.entries.values():
            await self._find_home(entry)
        if failed := [each for each in self.entries.values() if not is_served(each.reply)]:
            raise NeverWorks(*failed)
        self._classify()

    async def finish(self) -> None:
        """Leave the tables and the cookies as they were after the run in order."""
        if self.may_restore and len(self._steps) in self._states:
            await self.stage(Start(len(self._steps), is_fresh=False))

    async def stage(self, start: Start) -> Stage:
        """Prepare a start. Raises NoFreshRecords."""
        if start.is_fresh:
            try:
                stage = await self._fresh_records(start.position)
            except StepFailed as failure:
                raise NoFreshRecords(failure.message) from None
        else:
            position = min(each for each in self._states if each >= start.position)
            contents, checkpoint = self._states[position]
            await self._databases.restore(contents)
            await self._sender.return_to(checkpoint)
            stage = Stage(contents)
        self._observer.clear()
        self.stages += 1
        return stage

    async def _remember(self, position: int) -> Contents:
        contents = await self._databases.read()
        self._states[position] = contents, self._sender.checkpoint()
        return contents

    async def _first_run(self, position: int, earliest: int) -> Entry:
        call, again = await self._bind_twice(position, self._results, {})
        variant = None if again.values == call.values else again
        entry = Entry(position, self._steps[position].location, call, variant, earliest, position)
        self.entries[position] = entry
        await self._sender.log_in(call)
        await self._observe(entry, Stage(await self._remember(position)), self.quiet)
        return entry

    async def _bind_twice(
        self, position: int, results: Mapping[str, Expr], renewed: Mapping[int, Expr]
    ) -> tuple[Call, Call]:
        """Return a call and its variant. That may take new values of the `let`s just before it."""
        step, others = self._steps[position], dict(results)
        source = substituted(step.bound(results), renewed)
        call, again = await self._sender.bind(source), await self._sender.bind(source)
        if again.values != call.values:
            return call, again
        for each in takewhile(lambda e: e.call is None, reversed(self._steps[:position])):
            others[each.name or ""] = NamedValue(await self._sender.value_of(each.bound(results)))
        return call, await self._sender.bind(substituted(step.bound(others), renewed))

    async def _observe(self, entry: Entry, stage: Stage, quiet: float) -> None:
        observer = self._observer
        observer.clear()
        entry.reply = await self._sender.send(stage.call_of(entry))
        entry.acknowledgement = Acknowledgement(entry.reply)
        after = await observer.read()
        observer.relevance.learn_tables(after)
        if is_served(entry.reply) and not entry.call.is_declared_read:
            if quiet and after == stage.contents:
                # The first write may create the database, or leave all of its work to a queue.
                await self._databases.discover()
                after, quiet = await observer.read(), _WORKER_QUIET
            after, entry.late = await observer.settle(after, quiet)
        entry.change = change_between(stage.contents, after, stage.fresh)
        entry.statements = tuple(observer.statements)

    async def _find_home(self, entry: Entry) -> None:
        """Try a call earlier if another one has forestalled it, as `approve` does `reject`."""
        earlier = (
            e for e in self.entries.values() if entry.earliest <= e.position < entry.position
        )
        positions = [each.position for each in earlier if each.change.facts]
        first = entry.reply
        while positions and not self._has_worked(entry):
            entry.home = positions.pop()
            try:
                stage = await self.stage(Start(entry.home, not self.may_restore))
            except NoFreshRecords:
                break
            await self._observe(entry, stage, 0.0 if is_served(first) else self.quiet)
        if not self._has_worked(entry):
            entry.reply, entry.home = first, entry.position

    def _has_worked(self, entry: Entry) -> bool:
        return is_served(entry.reply) and (entry.call.is_declared_read or bool(entry.change.facts))

    def _classify(self) -> None:
        relevance, entries = self._observer.relevance, self.entries.values()
        # A block that has only GET requests means those that change something as its writes.
        others = [each for each in entries if not each.call.is_declared_read] or list(entries)
        reads = [each.change for each in entries if each not in others]
        relevance.learn_counters(reads, [each.change for each in others if each.change.facts])
        for change in reads:
            relevance.learn_read(change)
        for each in others:
            relevance.learn_write(each.change)
        for each in others:
            each.places = list(relevance.of(each.change))
        self.writes = [each for each in others if each.places]
        self.reads = [each for each in entries if each not in self.writes]

    async def _fresh_records(self, start: int) -> Stage:
        """Repeat the steps before a position. One that works only once keeps its first result."""
        before = await self._databases.read()
        renewed: dict[int, Expr] = {}
        for result, source in self._earlier:
            renewed[id(result)] = await self._repeat(substituted(source, renewed), result)
        results, calls = dict(self._results), {}
        for position, step in enumerate(self._steps):
            source, entry = substituted(step.bound(results), renewed), self.entries.get(position)
            is_read = entry is None or entry.call.is_declared_read
            if entry is not None:
                calls[entry] = await self._bind_twice(position, results, renewed)
                source = calls[entry][0]
            if step.name and (is_read or position < start):
                results[step.name] = await self._repeat(source, results[step.name])
            elif position < start and not is_read:
                await self._sender.send(source)
        late = max((e.late.seconds for e in self.entries.values() if e.position < start), default=0)
        contents, _ = await self._observer.settle(await self._observer.read(), late * 1.5)
        return Stage(contents, names_of_new_rows(before, contents), calls)

    async def _repeat(self, source: Any, first: Expr) -> Expr:
        if isinstance(source, Step):
            source = await self._sender.bind(source)
        if not isinstance(source, Call):
            return NamedValue(await self._sender.value_of(source))
        reply = await self._sender.send(source)
        return _result_of(reply) if is_served(reply) else first


def _result_of(reply: Reply) -> Expr:
    fields = {**reply.fields, "outcome": reply.outcome.value, "error": reply.error}
    return CallResult(reply.value, None, None, fields, quotes=(partial(exchange_of, reply),))
