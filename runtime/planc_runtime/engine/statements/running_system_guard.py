"""Guard that keeps faults away from a system that planc did not start, once a check has failed.

The scenario ends instead of going on without its faults, because its later checks assume them.
A failure in an earlier scenario of the session counts too.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field

from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.statements.abort_monitor import AbortMonitor
from planc_runtime.engine.temporal_condition_evaluator import InvariantMonitor
from planc_runtime.errors import FaultsWithheld
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.results.verdict_rule import Ending
from planc_vocabulary.faults import HEALING_FAULTS


@dataclass(slots=True)
class RunningSystemGuard:
    recorder: Recorder
    faults: ActiveFaults
    aborts: AbortMonitor
    wait_for_load: Callable[[], Awaitable[None]] | None
    earlier_failure: Callable[[], str | None]
    _failed_line: str | None = None
    _invariants: list[InvariantMonitor] = field(default_factory=list)

    def note_invariant(self, monitor: InvariantMonitor) -> None:
        self._invariants.append(monitor)

    async def before_fault(self, _fault: Fault) -> None:
        """Give the checks and the load their first chance to show an unhealthy system."""
        for monitor in self._invariants:
            if not (monitor.samples or monitor.unknown):
                await monitor.once()
        if self.wait_for_load is not None:
            await self.wait_for_load()

    def note_failure(self, line: str) -> None:
        self._failed_line = self._failed_line or line
        self._end_active_faults_soon()

    @contextmanager
    def admitting(self, fault: Fault) -> Iterator[None]:
        """Enclose the injection of a fault. Raises FaultsWithheld if a check has failed."""
        # After the verdict, the faults are those that the user types at a held cluster.
        is_planned = self.recorder.notes.ending is Ending.UNDECIDED
        if is_planned and fault.kind not in HEALING_FAULTS:
            if not self._failed_line and (line := self.earlier_failure()) is not None:
                self._failed_line = f"{line} of an earlier scenario"
            if self._failed_line:
                raise self._ending(f"`{fault.describe()}` was left out", fault.describe())
        yield
        # A check may have failed during the injection.
        self._end_active_faults_soon()

    def _end_active_faults_soon(self) -> None:
        # The caller may be the scenario's body, which an abort cancels only from outside.
        asyncio.get_running_loop().call_soon(self._end_active_faults)

    def _end_active_faults(self) -> None:
        if self._failed_line and any(each.record.end is None for each in self.faults.all):
            self.aborts.abort(self._ending("the scenario was ended to heal its faults"))

    def _ending(self, consequence: str, named: str = "") -> FaultsWithheld:
        others = [f"`{text}`" for text in self.recorder.pending.not_begun() if text != named]
        return FaultsWithheld(
            f"{consequence}, because the check at {self._failed_line} failed "
            "on a system that planc did not start",
            help=f"this leaves out {', '.join(others)}" if others else "",
        )
