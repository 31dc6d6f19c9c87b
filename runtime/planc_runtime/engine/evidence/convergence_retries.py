"""The repetition of final reads that fail a check, until replicas have had time to converge.

One good read after a bad one may only have met a healthy replica. The replicas have therefore
caught up only when a series of reads, at one node after another, has no bad one.
"""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import dataclass, field

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.judge.needs import RepeatedCallReads, RepeatedReads
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.patience import Standstill
from planc_runtime.engine.record.entries import CatchUp
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.history import History
from planc_runtime.interfaces.reply_class import KEY_MISSING
lazy from planc_runtime.checkers.catch_up_time import seconds_to_catch_up
lazy from planc_runtime.engine.evidence.confirming_reads import ConfirmingReads

_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 2.0
_GOOD_READS = 32
"""So many good reads in a row miss one bad replica of three in 2 of a million attempts."""
_READ_GAP = 0.03


async def retries(
    topology: Topology, extender: WaitExtender, history: History, seconds: float
) -> AsyncIterator[str]:
    """Yield after growing pauses, until the time for convergence is over.

    A busy host extends that time by what it has taken away. In the extra time, which can confirm a
    failure but supports no pass, the value says how busy the host was. Before that it is empty.
    The extra time ends early if the requests in `history` get no new answer.
    """
    now, pause = topology.world.now, _FIRST_PAUSE
    since = now()
    deadline = since + seconds
    while now() < deadline - _FIRST_PAUSE / 2:
        await asyncio.sleep(min(pause, deadline - now()))
        pause = min(2 * pause, _LONGEST_PAUSE)
        yield ""
    if cause := extender.overload.explain_delay(since):
        patience, answers = extender.patience(since, seconds), set[object]()
        standstill = Standstill(extender.overload, seconds)
        extender.recorder.remark(
            f"the wait of {seconds:g} s for missing data was extended: {cause}"
        )
        while not patience.is_over(now()):
            await asyncio.sleep(pause)
            began, first = now(), len(history)
            yield cause
            sent = history.operations[first:]
            if not (sent and all(e.served or e.reply_class in KEY_MISSING for e in sent)):
                standstill.interrupt()
                continue
            answers |= {(e.node, canonical(e.args), canonical(e.value)) for e in sent}
            if standstill.is_over(len(answers), began, now()):
                return


@dataclass(frozen=True, slots=True)
class Convergence:
    """The repetitions of the checks that follow one change of the system."""

    topology: Topology
    final_reads: FinalReads
    extender: WaitExtender
    _waits: list[float] = field(default_factory=list)
    """The seconds that adjacent checks have waited. They share one time with their probes."""

    def begin_afresh(self) -> None:
        """Give the next check the whole time, because the plan has changed the system."""
        self._waits.clear()
        self.final_reads.probe_lags.clear()

    async def repeat_reads(self, need: RepeatedReads) -> CatchUp:
        """Repeat the final reads of the keys that the judge finds behind."""
        confirming, keys, earlier = ConfirmingReads(self.final_reads), need.keys, need.keys

        def holds() -> bool:
            nonlocal keys, earlier
            confirming.suspects |= keys
            keys, earlier = need.keys_behind(), keys
            return not keys

        async def repeat() -> bool:
            # A checker may report only the first of many keys that are behind.
            await self.final_reads.read_again(keys if keys & earlier else None)
            return holds()

        async def confirm(turn: int) -> bool:
            has_new_answer = await confirming.read(turn)
            return not has_new_answer or holds()

        return await self._catch_up(repeat, confirm)

    async def repeat_reads_of_calls(self, need: RepeatedCallReads) -> tuple[list[History], CatchUp]:
        """Repeat the final reads of what calls wrote, and return the histories that count."""
        counted: list[History] = []

        async def is_good(turn: int | None = None) -> bool:
            histories = await self.final_reads.read_called(turn)
            shows_loss = need.shows_loss(histories)
            # A node that does not answer a confirmation takes nothing away.
            if turn is None or shows_loss:
                counted[:] = histories
            return not shows_loss

        return counted, await self._catch_up(is_good, is_good)

    async def _catch_up(
        self, repeat: Callable[[], Awaitable[bool]], confirm: Callable[[int], Awaitable[bool]]
    ) -> CatchUp:
        """Repeat bad reads until a series is good. Both functions read, and say if it is good."""
        now, nodes = self.topology.world.now, len(self.topology.nodes())
        began, relapses, rounds = now(), 0, 0
        turns = max(_GOOD_READS, nodes)
        waited = sum(self._waits) + sum(each.seconds for each in self.final_reads.probe_lags)
        seconds = max(0.0, seconds_to_catch_up(nodes) - waited)
        history = self.final_reads.oplog.history
        async for delay in retries(self.topology, self.extender, history, seconds):
            rounds += 1
            if not await repeat():
                continue
            good_after = now() - began
            for turn in range(turns):
                await asyncio.sleep(_READ_GAP)
                if not await confirm(turn):
                    relapses += 1
                    break
            else:
                self._waits.append(good_after)
                return CatchUp(good_after, relapses, nodes > 1, rounds, delay)
        self._waits.append(now() - began)
        return CatchUp(waited + now() - began, relapses, is_replicated=nodes > 1)
