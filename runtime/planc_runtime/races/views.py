"""What the structured reads of a block show, and whether that tells a trial from serial runs."""

import asyncio
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import NamedTuple

from planc_runtime.interfaces.client import Reply
from planc_runtime.races.answers import Leaves, Path, is_broken, leaves_of
from planc_runtime.races.cell_values import masked
from planc_runtime.races.changes import tables_at
from planc_runtime.races.periodic_writes import LONGEST_PERIOD
from planc_runtime.races.relevance import CLOCK_STEP
from planc_runtime.races.runs import Runner
from planc_runtime.races.sql_traces import mentions
from planc_runtime.races.stages import Stage, Start, StudiedCall, Write

View = Mapping[StudiedCall, Reply]
Order = tuple[Write, ...]
_Value = tuple[StudiedCall, Path]
_STATUS: Path = ("the status",)
_GONE = (404, 410)
_POLL = 0.5
_REPETITIONS = 3


class Discrepancy(NamedTuple):
    """A value in the response to a call that matches no serial run."""

    read: StudiedCall
    reply: Reply
    path: Path
    now: Sequence[str]
    in_series: Sequence[str]
    seconds_left: float | None = None
    """How long Redis still keeps that response, if planc has found its entry."""


class Views:
    """The comparison for the trials of one subject. Serial runs are made only on demand."""

    def __init__(self, runner: Runner) -> None:
        self._runner = runner
        self._seen: dict[tuple[Start, Order], list[View]] = defaultdict(list)
        self._repeated_later: set[tuple[Start, Order]] = set()
        self._outlasted: set[tuple[Start, Order]] = set()

    async def read(
        self,
        stage: Stage,
        *,
        only_declared: bool = False,
        among: Collection[StudiedCall] | None = None,
    ) -> View:
        runner = self._runner
        reads = [e for e in runner.session.reads if e.is_view and (among is None or e in among)]
        if only_declared:
            reads = [each for each in reads if not each.call.may_write]
        return {each: await runner.sender.send(stage.call_of(each)) for each in reads}

    async def discrepancy(
        self, view: View, start: Start, orders: Sequence[Order]
    ) -> Discrepancy | None:
        """Compare a view with those after some orders. This replaces the state of the tables."""
        if not view:
            return None
        found = None
        for order in dict.fromkeys(orders):
            seen = self._seen[start, order]
            # Views from before and after a trial show which values only depend on the clock.
            wanted = max(2, len(seen) + 1)
            while len(seen) < wanted and (not seen or discrepancy_among(view, seen)):
                seen.append(await self.read((await self._runner.in_order(start, order)).stage))
            broken = [e for e in view if all(is_broken(each[e]) for each in (view, *seen))]
            self._runner.excuse_reads(broken, order)
            if (found := discrepancy_among(view, seen)) and self._may_show_periodic_writes(
                found.read
            ):
                await self._read_during_periodic_writes(view, start, order)
            if (found := discrepancy_among(view, seen)) is None:
                return None
        if unrepeated := [e for e in orders if (start, e) not in self._repeated_later]:
            await asyncio.sleep(CLOCK_STEP)
        for order in dict.fromkeys(unrepeated):
            await self._repeat(start, order)
            if (found := discrepancy_among(view, self._seen[start, order])) is None:
                return None
        return found

    async def read_after_fault(self, stage: Stage) -> View:
        """The first read after a fault may only make the service notice a broken connection."""
        view = await self.read(stage)
        broken = [read for read, reply in view.items() if is_broken(reply)]
        return {**view, **await self.read(stage, among=broken)}

    async def await_usual(self, stage: Stage, start: Start, orders: Sequence[Order]) -> View:
        """Give the reads time to show what they have shown after one of some orders."""
        view = await self.read_after_fault(stage)
        if self.known_discrepancy(view, start, orders):
            async for _ in self._runner.observer.while_repairable(()):
                if not self.known_discrepancy(view := await self.read(stage), start, orders):
                    break
        return view

    def known_discrepancy(
        self, view: View, start: Start, orders: Sequence[Order]
    ) -> Discrepancy | None:
        """Like `discrepancy`, but only with the serial runs that have been made so far."""
        known = (seen for order in orders if (seen := self._seen[start, order]))
        found = [discrepancy_among(view, seen) for seen in known]
        return found[0] if found and all(found) else None

    async def _repeat(self, start: Start, order: Order) -> None:
        """A later run shows what follows the clock, and a second read what reads change."""
        self._repeated_later.add((start, order))
        stage = (await self._runner.in_order(start, order)).stage
        self._seen[start, order] += [await self.read(stage) for _ in range(2)]

    async def show_effect_of(self, entry: StudiedCall, stage: Stage) -> bool:
        """Send a call again, and return whether a value changes that is steady without it."""
        now = self._runner.observer.now
        before = [await self.read(stage, only_declared=True) for _ in range(2)]
        await self._runner.session.repeat_write(stage, entry)
        view = await self.read(stage, only_declared=True)
        first = changed = _values_unlike(view, before)
        end = now() + LONGEST_PERIOD
        while (
            changed
            and all(self._may_show_periodic_writes(read) for read, _ in changed)
            and now() < end
        ):
            await asyncio.sleep(_POLL)
            later = await self.read(stage, only_declared=True)
            changed = changed - _values_unlike(later, [view])
        return bool(changed or (first and await self._following_calls(first, entry, stage)))

    async def _following_calls(
        self, values: set[_Value], entry: StudiedCall, stage: Stage
    ) -> set[_Value]:
        """Return those of a timer's values that a call changes too.

        A timer that fires during each of some calls also fires in any pause as long as them all.
        """
        now = self._runner.observer.now
        began, view = now(), await self.read(stage, only_declared=True)
        for _ in range(_REPETITIONS):
            await self._runner.session.repeat_write(stage, entry)
            earlier, view = view, await self.read(stage, only_declared=True)
            values = values & _values_unlike(view, [earlier])
        duration, restless = now() - began, set(values)
        for _ in range(_REPETITIONS if values else 0):
            await asyncio.sleep(duration)
            earlier, view = view, await self.read(stage, only_declared=True)
            restless &= _values_unlike(view, [earlier])
        return values - restless

    def _may_show_periodic_writes(self, read: StudiedCall) -> bool:
        timed = tables_at(self._runner.observer.relevance.timed)
        # The queries of a read are unknown on SQLite, and behind a view.
        return bool(timed) and (not read.trace or any(mentions(each, timed) for each in read.trace))

    async def _read_during_periodic_writes(self, view: View, start: Start, order: Order) -> None:
        """Two quick runs agree on a value that a timer changes, so one of them has to last."""
        if (start, order) in self._outlasted:
            return
        seen, now = self._seen[start, order], self._runner.observer.now
        stage = (await self._runner.in_order(start, order)).stage
        end = now() + LONGEST_PERIOD
        while now() < end:
            await asyncio.sleep(_POLL)
            seen.append(await self.read(stage))
            if not discrepancy_among(view, seen):
                return
        self._outlasted.add((start, order))


def discrepancy_among(view: View, equal_runs: Sequence[View]) -> Discrepancy | None:
    """Return a read that differs in a value on which some equal runs agree."""
    return next(discrepancies(view, equal_runs), None)


def _values_unlike(view: View, equal_runs: Sequence[View]) -> set[_Value]:
    """These runs are too close together to show which values follow the clock."""
    return {
        (each.read, each.path)
        for each in discrepancies(view, equal_runs)
        if sorted(map(masked, each.now)) != sorted(map(masked, each.in_series))
    }


def discrepancies(view: View, equal_runs: Sequence[View]) -> Iterator[Discrepancy]:
    for read, reply in view.items():
        stable, leaves = _stable_leaves(each[read] for each in equal_runs), _shown_by(reply)
        for path, values in stable.items():
            if leaves and leaves.get(path) != values:
                yield Discrepancy(read, reply, path, leaves.get(path, []), values)


def _shown_by(reply: Reply) -> Leaves:
    """That a record is gone is an answer too. Any other refusal says nothing about the data."""
    leaves, status = leaves_of(reply), (reply.last_step or reply).fields.get("status")
    return {_STATUS: [str(status)], **leaves} if leaves or status in _GONE else {}


def _stable_leaves(replies: Iterable[Reply]) -> Leaves:
    first, *others = map(_shown_by, replies)
    return {
        path: values
        for path, values in first.items()
        if all(other.get(path) == values for other in others)
    }
