"""The methods of `WatchesSteps` for a world that has a `StepWatch` if its scenario needs one."""

from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.backend import UNPREPARED
lazy from planc_runtime.backend_support.io_steps.watch import StepWatch
lazy from planc_runtime.interfaces.io_steps import ArmedTrigger, StepTrace, Trigger


class WatchedWorld:
    name: str
    _steps: StepWatch | None = None

    async def trace_steps(self, marker: str = "") -> StepTrace:
        return await self._step_watch().trace_steps(marker)

    async def arm(self, trigger: Trigger) -> ArmedTrigger:
        return await self._step_watch().arm(trigger)

    def _name_host(self, name: str, *addresses: str | None, is_node: bool = False) -> None:
        if self._steps is not None:
            self._steps.add_host(name, *addresses, is_node=is_node)

    def _step_watch(self) -> StepWatch:
        if self._steps is None:
            raise NotSupported(self.name, "watch the steps of nodes", help=UNPREPARED)
        return self._steps
