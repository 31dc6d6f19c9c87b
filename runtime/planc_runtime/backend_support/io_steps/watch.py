"""The traces and triggers of one world, which see every step that its nodes report."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from planc_runtime.backend_support.io_steps.attempt import Attempt
from planc_runtime.backend_support.io_steps.holds import Armed, HeldCall, Hold
from planc_runtime.backend_support.io_steps.stable_labels import stable_label
from planc_runtime.backend_support.io_steps.traces import Trace
from planc_runtime.interfaces.io_steps import TLS_DATA, BlindSpot, IoStep, Trigger, Unseen
from planc_vocabulary.io_steps import Verb

_OBSERVER = "planc"
"""The host of planc's own probes. Answers to them are no steps of the system."""


class StepWatch:
    """A `WatchesSteps` for nodes that call it directly. `now` is the world's clock."""

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self._traces: list[Trace] = []
        self._armed: list[Armed] = []
        self._hosts: dict[str, str] = {}
        self._nodes: set[str] = set()
        self._lasting_spots: dict[BlindSpot, None] = {}

    def add_host(self, name: str, *addresses: str | None, is_node: bool = False) -> None:
        self._hosts.update((address, name) for address in addresses if address)
        if is_node:
            self._nodes.add(name)

    async def trace_steps(self, marker: str = "") -> Trace:
        trace = Trace(marker, self._lasting_spots, partial(self._refresh, None))
        self._traces = [*self.traces(), trace]
        await self._refresh(None)
        return trace

    async def arm(self, trigger: Trigger) -> Armed:
        refresh = partial(self._refresh, trigger.pattern.node)
        armed = Armed(trigger, self._now, refresh)
        self._armed = [*(each for each in self._armed if not each.is_released), armed]
        try:
            await refresh()
        except BaseException:
            # The caller gets no handle, so nothing else could release the node.
            await armed.release()
            raise
        return armed

    async def _refresh(self, node: str | None) -> None:
        """Make a node, or all nodes, report their steps so far and adapt to what is watched."""

    def traces(self) -> list[Trace]:
        return [each for each in self._traces if each.is_open]

    def triggers(self, node: str) -> list[Armed]:
        return [a for a in self._armed if a.trigger.pattern.node == node and not a.is_released]

    def observe(
        self, node: str, attempt: Attempt, time: float, call: HeldCall | None
    ) -> Hold | None:
        """Record a step. If triggers fire at it, return the hold, which the caller must begin.

        Without `call`, the step has executed already, and triggers do not count it.
        """
        traces, triggers = self.traces(), self.triggers(node)
        peer = self._hosts.get(attempt.address, "")
        if not (traces or triggers) or peer == _OBSERVER:
            return None
        if attempt.verb is Verb.ANSWERS and peer not in self._nodes:
            peer = ""
        name = attempt.texts[0]
        step = IoStep(node, attempt.verb, stable_label(name), peer, attempt.texts, time)
        content = name.encode(errors="replace") + b"\0" + attempt.content
        for trace in traces:
            is_marked = bool(trace.marker) and trace.marker.encode() in content
            trace.add(replace(step, label=stable_label(name, trace.marker), marked=is_marked))
        if attempt.verb.is_message and name == TLS_DATA:
            self.cannot_see(BlindSpot(node, Unseen.TLS, peer))
        for armed in triggers:
            armed.note(step)
        fired = [armed for armed in triggers if call is not None and armed.fires_at(step, content)]
        return Hold(step, call, fired) if call is not None and fired else None

    def cannot_see(self, spot: BlindSpot) -> None:
        """Record a blind spot. Those that are no traffic also apply to all later traces."""
        if spot.kind is Unseen.DATAGRAMS:
            spot = replace(spot, subject=self._hosts.get(spot.subject, spot.subject))
        elif spot.kind is not Unseen.TLS:
            spot = replace(spot, subject=stable_label(spot.subject))
            self._lasting_spots[spot] = None
        for trace in self.traces():
            trace.spots[spot] = None
