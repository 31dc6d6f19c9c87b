"""The recovery of test commands, which `suites` checks once such a command has run."""

from dataclasses import dataclass

from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.healing import WaitReady
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries
from planc_runtime.interfaces.suites import ChecksSuites, RunsSuite
lazy from planc_runtime.suites.recovery import SuiteRecovery


@dataclass(slots=True)
class CommandRecovery:
    recorder: Recorder
    circumstances: Circumstances
    retries: Retries
    wait_ready: WaitReady
    _suites: ChecksSuites | None = None

    @property
    def recovered_at(self) -> float:
        return self._suites.recovered_at if self._suites else 0.0

    async def after_block(self, suite: RunsSuite) -> None:
        if self._suites is None:
            self._suites = SuiteRecovery(
                self.recorder, self.circumstances, self.retries, self.wait_ready
            )
        await self._suites.after_block(suite)

    async def check(self) -> None:
        if self._suites:
            await self._suites.check()

    async def verify_passes(self) -> None:
        if self._suites:
            await self._suites.verify_passes()
