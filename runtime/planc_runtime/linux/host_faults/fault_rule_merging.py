"""Tracker that merges a host's overlapping clock, disk and resource faults into one effective
setting each.

Offsets, drifts and delays are summed, and the lowest limit wins. Rules belong to the host, so they
apply to every incarnation that starts while they are active.
"""

import time
from collections.abc import Callable, Iterable
from typing import Any

from planc_runtime.backend_support.disk_errors import error_state
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule

State = dict[str, Any]

_NANO = 10**9
_RATE_SCALE = 1 << 32


class ActiveRules:
    def __init__(self, final_counters: Callable[[], Iterable[State]] = tuple) -> None:
        self._final_counters = final_counters
        """The counters of the incarnations that have ended, which name the rules they spent."""
        self.clocks: list[ClockRule] = []
        self.disks: list[DiskRule] = []
        self.resources: list[ResourceRule] = []
        self._drift = 0.0
        self._base = 0
        self._gained = 0
        """The nanoseconds that earlier drift rules have added since the drift was last zero."""

    def states(self) -> list[State]:
        """Return the states that a new program must start with, omitting the healthy ones.

        Descriptor exhaustion is not included, because no program could start with it. It affects
        only the processes that were running when it was injected.
        """
        states = []
        if self.clocks:
            states.append(self.clock())
        if self.disks:
            states.append(self.disk())
        states += [state for state in (self.memory(), self.cpu()) if None not in state.values()]
        return states

    def clock(self) -> State:
        self._settle_drift(sum(rule.drift for rule in self.clocks))
        offset = round(sum(rule.offset for rule in self.clocks) * _NANO) + self._gained
        return {"what": "clock", "words": [self._base, round(self._drift * _RATE_SCALE), offset]}

    def disk(self) -> State:
        state = error_state(self.disks)
        if once := state.get("once"):
            state["spent"] = [
                rule for each in self._final_counters() for rule in once if rule in each
            ]
        return {"what": "disk", "delay": sum(rule.delay for rule in self.disks), **state}

    def files(self) -> State:
        return {"what": "files", "low": any(rule.files for rule in self.resources)}

    def memory(self) -> State:
        limits = [rule.memory for rule in self.resources if rule.memory is not None]
        return {"what": "memory", "limit": min(limits, default=None)}

    def cpu(self) -> State:
        shares = [rule.cpu for rule in self.resources if rule.cpu is not None]
        return {"what": "cpu", "share": min(shares, default=None)}

    def _settle_drift(self, drift: float) -> None:
        """Start a new linear segment when the drift changes. Without any drift, the clock is
        reset.
        """
        drift = 0.0 if abs(drift) < 1e-12 else drift
        if drift == self._drift:
            return
        now = time.time_ns()
        self._gained += int((now - self._base) * self._drift)
        self._base, self._drift = now, drift
        if not drift:
            self._base = self._gained = 0
