"""Extension of a wait whose bound has expired on a busy host.

A busy host extends a wait, and excuses only slowness. The system gets back the time that the host
took away. If it then still gives a wrong answer, or still lacks data, the wait has failed. It
fails earlier if that answer has come to a `Standstill`.
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.overload.patience import PROMPT, Patience, Standstill
from planc_runtime.engine.record.claims import Evidence, Extension
from planc_runtime.engine.record.entries import LateWait
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.state.time_limit import TimeLimit
from planc_runtime.faults.active_fault_registry import ActiveFaults

_LAST_ATTEMPT = 30.0
"""Seconds for the attempt that is in flight when the longest extension ends."""


@dataclass(frozen=True, slots=True)
class WaitExtender:
    overload: OverloadMonitor
    phases: RunPhases
    faults: ActiveFaults
    time_limit: TimeLimit
    recorder: Recorder

    async def extend(
        self,
        since: float,
        bound: float,
        attempt: Callable[[], Awaitable[Evidence]],
        pause: float,
        answer: Callable[[], object] = lambda: None,
        *,
        sees_load: bool = False,
        unchanged_since: float | None = None,
    ) -> Extension | None:
        """Repeat an attempt until it holds, or until the system has had `bound` seconds to run.

        `answer` returns what the last attempt has seen. `sees_load` says that it would change while
        the system works off a load. `unchanged_since` is the time within the bound at which that
        answer began. Returns None without any attempt if the host was not busy.
        """
        if not (cause := self.overload.explain_delay(since)):
            return None
        patience, evidence = self.patience(since, bound), Evidence.SLOW
        standstill = Standstill(self.overload, bound + (0.0 if sees_load else patience.backlog))
        if unchanged_since is not None:
            standstill.begin(answer(), unchanged_since)
        # The scenario's timeout would otherwise end the extension, and excuse a wrong answer.
        with self.time_limit.suspended(), contextlib.suppress(TimeoutError):
            async with asyncio.timeout(patience.longest_extension + _LAST_ATTEMPT):
                evidence = await self._repeat(attempt, answer, patience, standstill, pause)
        return Extension(evidence, self.phases.now() - since, cause)

    def patience(self, since: float, bound: float) -> Patience:
        """Return a deadline that also allows for the work which a starved load has left queued."""
        loads = [(each.start, each.end) for each in self.phases.blocks if each.driven]
        if self.phases.load_since is not None:
            loads.append((self.phases.load_since, since))
        waits = self.overload.nodes
        backlog = waits.around(*loads[-1]) if loads and waits.slowed(*loads[-1]) else 0.0
        return Patience(self.overload, since, bound, max(0.0, backlog))

    def mention(self, subject: str, bound: float, extension: Extension) -> None:
        """Record that the scenario went on after a wait that ended only in its extension."""
        self.recorder.run_results.append(
            LateWait(subject, bound, extension.elapsed, extension.cause)
        )

    async def _repeat(
        self,
        attempt: Callable[[], Awaitable[Evidence]],
        answer: Callable[[], object],
        patience: Patience,
        standstill: Standstill,
        pause: float,
    ) -> Evidence:
        now, faults = self.phases.now, self._fault_state()
        while True:
            began = now()
            evidence = await attempt()
            if self._fault_state() != faults:
                # A heal may have made the condition true, and a new fault may keep it false.
                return Evidence.SLOW
            if evidence is Evidence.HOLDS:
                return Evidence.SLOW if patience.is_over(now() - pause - PROMPT) else evidence
            if patience.is_over(began):
                return evidence
            if evidence is not Evidence.WRONG:
                standstill.interrupt()
            elif standstill.is_over(answer(), began, now()):
                return evidence
            await asyncio.sleep(pause)

    def _fault_state(self) -> list[float | None]:
        return [each.record.end for each in self.faults.all]
