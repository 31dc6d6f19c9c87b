"""The repetition of final reads that fail a check, until replicas have had time to converge.

One good read after a bad one may only have met a healthy replica. The replicas have therefore
caught up only when a series of reads, at one node after another, has no bad one.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable
from dataclasses import dataclass, field, replace
from typing import NamedTuple

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.evidence.final_reads import FinalReads
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.history.verdict import Result, Verdict
from planc_runtime.history.windows import CONVERGENCE, SINGLE_NODE
from planc_vocabulary.excuses import CATCH_UP
from planc_vocabulary.result_kinds import ResultKind

_FIRST_PAUSE = 0.05
_LONGEST_PAUSE = 2.0
_GOOD_READS = 32
"""So many good reads in a row miss one bad replica of three in 2 of a million attempts."""
_READ_GAP = 0.03


async def retries(topology: Topology, extender: WaitExtender, seconds: float) -> AsyncIterator[str]:
    """Yield after growing pauses, until the time for convergence is over.

    A busy host extends that time by what it has taken away. In the extra time, which can confirm a
    failure but supports no pass, the value says how busy the host was. Before that it is empty.
    """
    now, pause = topology.world.now, _FIRST_PAUSE
    since = now()
    deadline = since + seconds
    while now() < deadline - _FIRST_PAUSE / 2:
        await asyncio.sleep(min(pause, deadline - now()))
        pause = min(2 * pause, _LONGEST_PAUSE)
        yield ""
    if cause := extender.overload.explain_delay(since):
        patience = extender.patience(since, seconds)
        extender.summary.remarks.append(
            f"the wait of {seconds:g} s for missing data was extended: {cause}"
        )
        while not patience.is_over(now()):
            await asyncio.sleep(pause)
            yield cause


class CatchUp(NamedTuple):
    """The course of the repetitions after a bad final read."""

    seconds: float
    relapses: int
    """How often a bad read followed a good one."""
    is_replicated: bool
    bad_rounds: int = 0
    delay: str = ""
    """How busy the host was, if the reads were good only in the extra time."""

    def added_to(self, verdict: Verdict) -> Verdict:
        if verdict.result is not Result.FAILED:
            lag = f"the first final reads were behind, and caught up after {self.seconds:.1f} s"
            verdict = replace(verdict, measured=f"{verdict.measured}; {lag}")
            if self.delay:
                measured, kind = f"{verdict.measured}, but {self.delay}", ResultKind.OVERLOAD
                return replace(verdict, result=Result.INCONCLUSIVE, measured=measured, kind=kind)
            excuse = CATCH_UP.used(self.bad_rounds, reads="the final reads", seconds=self.seconds)
            return verdict.excused_by(excuse)
        evidence = list(verdict.evidence)
        if self.relapses:
            evidence.append("some repeated reads were good, but a bad one followed each time")
        if self.is_replicated:
            evidence.append(
                f"the final reads were repeated for {self.seconds:.1f} s; "
                "if the nodes need longer to converge, `wait` before the expectation"
            )
        return replace(verdict, evidence=evidence)


@dataclass(frozen=True, slots=True)
class Convergence:
    """Checker wrapper that repeats failing final reads."""

    topology: Topology
    oplog: OperationLog
    final_reads: FinalReads
    extender: WaitExtender
    _waits: list[float] = field(default_factory=list)
    """The seconds that adjacent checks have waited. They share one time, whatever their order."""

    def begin_afresh(self) -> None:
        """Give the next check the whole time, because the plan has changed the system."""
        self._waits.clear()
        self.final_reads.probe_lags.clear()

    def with_probe_lag(self, verdict: Verdict) -> Verdict:
        """Add the excuse to a pass whose final reads began only after missing data had appeared."""
        if any(each.name == CATCH_UP.name for each in verdict.excuses):
            return verdict
        lags = self.final_reads.probe_lags
        rounds, seconds = sum(each.rounds for each in lags), sum(each.seconds for each in lags)
        reads = "the probes before the final reads"
        return verdict.excused_by(CATCH_UP.used(rounds, reads=reads, seconds=seconds))

    async def converged(self, check: Callable[[], Verdict]) -> Verdict:
        """Return the verdict of a check, and repeat the final reads for as long as they fail it."""
        verdict = check()
        keys = earlier = self._suspect_keys(verdict)
        if not keys:
            return verdict
        from planc_runtime.engine.evidence.confirming_reads import ConfirmingReads

        confirming = ConfirmingReads(self.final_reads)

        def holds() -> bool:
            nonlocal verdict, keys, earlier
            confirming.suspects |= keys
            verdict = check()
            keys, earlier = self._suspect_keys(verdict), keys
            return not keys

        async def repeat() -> bool:
            # A checker may report only the first of many keys that are behind.
            await self.final_reads.read_again(keys if keys & earlier else None)
            return holds()

        async def confirm(turn: int) -> bool:
            has_new_answer = await confirming.read(turn)
            return not has_new_answer or holds()

        return (await self.catch_up(repeat, confirm)).added_to(verdict)

    async def catch_up(
        self, repeat: Callable[[], Awaitable[bool]], confirm: Callable[[int], Awaitable[bool]]
    ) -> CatchUp:
        """Repeat bad reads until a series is good. Both functions read, and say if it is good."""
        now, nodes = self.topology.world.now, len(self.topology.nodes())
        began, relapses, rounds = now(), 0, 0
        turns = max(_GOOD_READS, nodes)
        waited = sum(self._waits)
        seconds = max(0.0, (CONVERGENCE if nodes > 1 else SINGLE_NODE) - waited)
        async for delay in retries(self.topology, self.extender, seconds):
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

    def _suspect_keys(self, verdict: Verdict) -> set[Hashable]:
        """Return the keys of a failure that depends on final reads."""
        if verdict.result is not Result.FAILED:
            return set()
        proof = [self.oplog.history[index] for index in verdict.data.get("operations", ())]
        finals = [o for o in proof if o.f == "final_read"]
        if (
            not finals
            and verdict.data.get("lost")
            and len(self.oplog.history.of_operation("final_read"))
        ):
            finals = proof
        return {canonical(operation.key) for operation in finals}
