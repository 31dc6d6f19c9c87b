"""The `StepWatch` of a world whose nodes are intercepted by other processes.

These messages are added to those of `Interceptors`:

    from it: step, held N       a step; unless N is 0, the call waits for `proceed N`
    to it:   proceed N          execute or refuse the call, and perhaps freeze the node
    from it: executed N         the call that froze the node has returned
    to it:   thaw N             end that freeze
    from it: unseen KIND        a blind spot
"""

import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from planc_runtime.backend_support.io_steps.channel import decode_attempt
from planc_runtime.backend_support.io_steps.holds import Hold
from planc_runtime.backend_support.io_steps.interceptors import Interceptor, Interceptors
from planc_runtime.backend_support.io_steps.watch import StepWatch
from planc_runtime.interfaces.io_steps import BlindSpot, Unseen


@dataclass(frozen=True)
class _RemoteCall:
    """A `HeldCall`."""

    interceptor: Interceptor
    number: int

    def proceed(self, *, refuse: bool, freeze: bool) -> None:
        self.interceptor.send(proceed=self.number, refuse=refuse, freeze=freeze)

    def thaw(self) -> None:
        self.interceptor.send(thaw=self.number)


class RemoteStepWatch(StepWatch):
    def __init__(self, now: Callable[[], float], directory: Path) -> None:
        super().__init__(now)
        self.interceptors = Interceptors(directory / "steps.sock", self)
        self._holds: dict[Interceptor, dict[int, Hold]] = {}

    async def _refresh(self, node: str | None) -> None:
        await self.interceptors.refresh(node)

    def instructions(self, node: str) -> dict[str, object]:
        traces, triggers = self.traces(), [each.trigger for each in self.triggers(node)]
        markers = [*(each.marker for each in traces), *(each.marker for each in triggers)]
        return {
            "reports": bool(traces or triggers),
            "content": any(markers),
            "stops": [(each.pattern.verb, each.pattern.label) for each in triggers],
        }

    def handle(self, interceptor: Interceptor, message: dict[str, Any]) -> None:
        match message:
            case {"step": fields, "held": number, "time": at}:
                call = _RemoteCall(interceptor, number) if number else None
                hold = self.observe(interceptor.node, decode_attempt(fields), self._time(at), call)
                if hold is not None:
                    self._holds.setdefault(interceptor, {})[number] = hold
                    hold.begin()
                elif call is not None:
                    call.proceed(refuse=False, freeze=False)
            case {"executed": number, "time": at}:
                self._holds[interceptor][number].executed(self._time(at))
            case {"unseen": kind, "subject": subject}:
                self.cannot_see(BlindSpot(interceptor.node, Unseen(kind), subject))
            case {"ended": _}:
                for hold in self._holds.pop(interceptor, {}).values():
                    hold.node_ended()

    def _time(self, monotonic: float) -> float:
        return self._now() - (time.monotonic() - monotonic)
