"""Detection of the reads that a trial has broken for good."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.plan.declarations.requests import Http
from planc_runtime.plan.expressions.expr import describe
from planc_runtime.races.answers import is_broken, is_page
from planc_runtime.races.runs import Runner
from planc_runtime.races.services import Services
from planc_runtime.races.stages import Stage, Start, StudiedCall, Write

_PAUSES = (0.0, 0.0, 0.05, 0.1)
_PATIENT_PAUSES = (0.0, 0.1, 0.4, 0.5, 1.0)
_HANG = 10.0


class Breakage(NamedTuple):
    replies: dict[StudiedCall, Reply]
    is_in_memory: bool = False
    """True if a restore did not repair it, and a restart did."""


@dataclass(slots=True)
class BrokenReads:
    """The detector for the trials of one subject."""

    runner: Runner
    services: Services
    _exempt: dict[tuple[Write, ...], Collection[StudiedCall]] = field(default_factory=dict)
    """The reads that fail after calls in series too, as for a record that has been deleted."""

    async def prepare(self, start: Start, orders: Sequence[tuple[Write, ...]]) -> None:
        """Find the exempt reads before any trial, if the damage of one cannot be undone."""
        if not self.runner.session.may_restore and self.runner.session.reads:
            await self._learn(start, orders)

    async def after(
        self, stage: Stage, start: Start, orders: Sequence[tuple[Write, ...]]
    ) -> Breakage:
        """Return the reads that keep failing, although they work after each of these orders."""
        session, is_in_memory = self.runner.session, False
        broken = await self._failing(stage, distinct(self._judged(session.reads, orders)))
        if broken and session.may_restore:
            read = next(iter(broken))
            if await self._failing(
                await session.stage(Start(read.works_at, is_fresh=False)), [read]
            ):
                await self.services.restart([e for e in self.services.nodes if not e.killed])
                await self.runner.sender.close()
                is_in_memory = True
            await self._learn(start, orders)
        return Breakage({each: broken[each] for each in self._judged(broken, orders)}, is_in_memory)

    def _judged(
        self, reads: Collection[StudiedCall], orders: Sequence[tuple[Write, ...]]
    ) -> list[StudiedCall]:
        exempt = {read for each in orders for read in self._exempt.get(each, ())}
        return [each for each in reads if each not in exempt]

    async def _learn(self, start: Start, orders: Sequence[tuple[Write, ...]]) -> None:
        runner = self.runner
        for order in (each for each in orders if each not in self._exempt):
            run = await runner.in_order(start, order)
            self._exempt[order] = await self._failing(run.stage, runner.session.reads)
            runner.excuse_reads(self._exempt[order], order)

    async def _failing(
        self, stage: Stage, reads: Collection[StudiedCall]
    ) -> dict[StudiedCall, Reply]:
        runner = self.runner
        began = runner.observer.now()
        broken: dict[StudiedCall, Reply] = {}
        for pause in _PATIENT_PAUSES if runner.is_patient else _PAUSES:
            await asyncio.sleep(pause)
            replies = {each: await runner.sender.send(stage.call_of(each)) for each in reads}
            reads = broken = {each: reply for each, reply in replies.items() if is_broken(reply)}
            if not broken or runner.observer.now() > began + _HANG:
                break
        return broken


def distinct(reads: Sequence[StudiedCall]) -> list[StudiedCall]:
    """A recording repeats a read after each write, and opens one page for each value on it."""
    found: dict[object, StudiedCall] = {}
    for read in reads:
        call = read.call
        action = call.client.operations[call.operation].action
        request: object = call.name, call.nodes, call.host, repr(call.values)
        if isinstance(action, Http) and call.is_declared_read and is_page(read.reply):
            headers = tuple((name, describe(value)) for name, value in action.headers.items())
            request = call.client, call.nodes, describe(action.path), headers, repr(call.values)
        found.setdefault(request, read)
    return list(found.values())
