"""Execution of `after scenario`, the clean-up that follows every ending of a scenario's body."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import PlancError
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.faults.injector import InjectorFactory
from planc_runtime.faults.uninterruptible import PROTECTION, uninterruptible
from planc_runtime.plan.location import SourceLocation
from planc_runtime.plan.sourcemap import statements_in
from planc_runtime.plan.statements.actions import Action
from planc_runtime.plan.statements.variables import Variable
from planc_runtime.results.progress_messages import Phase
from planc_runtime.results.summary import CleanUpSummary

SHORTEST_LIMIT = 60.0
"""Seconds that each statement may take, even if the scenario's timeout is shorter."""


class _Statement(NamedTuple):
    action: Action
    needs: Sequence[Variable]
    record: CleanUpSummary


@dataclass(slots=True)
class CleanUp:
    config: ScenarioConfig
    recorder: Recorder
    controls: ControlHooks
    injectors: InjectorFactory
    faults: ActiveFaults
    waiter: StartWaiter
    _statements: list[_Statement] = field(default_factory=list)

    def add(self, action: Action, needs: Sequence[Variable], location: SourceLocation) -> None:
        summary, line = self.recorder.summary, self.config.line(location)
        # This outcome remains if a second interrupt ends the clean-up.
        record = CleanUpSummary(
            line=str(line), text=line.text, outcome="failed", because="it was interrupted"
        )
        self._statements.append(_Statement(action, needs, record))
        own = statements_in(location, summary.source)
        self.recorder.accounts.lines_of_clean_up.update(map(str, own))

    async def run(self, stated_timeout: float) -> None:
        """Try each statement, and record its outcome. A cancellation waits for the last one."""
        if not self._statements:
            return
        self.config.show_phase(Phase.STOP, "the clean-up")
        self.recorder.description.clean_up += [each.record for each in self._statements]
        token = PROTECTION.set(None)  # Each statement has its own limit.
        try:
            # The verdict is known, and a deliberate defect must not swallow a deletion.
            with self.recorder.off_the_record(), self.controls.setup():
                await uninterruptible(self._try_all(max(stated_timeout, SHORTEST_LIMIT)))
        finally:
            PROTECTION.reset(token)

    async def _try_all(self, seconds: float) -> None:
        await self._wait_for_healed_nodes(seconds)
        for action, needs, record in self._statements:
            if missing := [each.describe() for each in needs if not each.has_value]:
                record.outcome, record.because = "left out", f"`{missing[0]}` never got a value"
            else:
                record.because = await self._error_of(action, seconds)
                record.outcome = "failed" if record.because else "done"

    async def _wait_for_healed_nodes(self, seconds: float) -> None:
        """A node that does not get ready is no error yet, because the clean-up may not need it."""
        hit = {node.machine for fault in self.faults.all for node in fault.nodes}
        healed = [e for e in self.waiter.topology.nodes() if e.machine in hit and e.running]
        with suppress(TimeoutError):
            async with asyncio.timeout(seconds):
                await asyncio.gather(*map(self.waiter.wait_ready, healed), return_exceptions=True)

    async def _error_of(self, action: Action, seconds: float) -> str:
        try:
            async with asyncio.timeout(seconds):
                await self.injectors().perform(action)
        except TimeoutError:
            return f"it did not end within {seconds:g} s"
        except PlancError as error:
            return error.message
        return ""
