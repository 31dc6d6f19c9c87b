"""The state of one pod's network agent, as the runner knows it."""

import asyncio
from dataclasses import dataclass, field
from typing import Any

from planc_runtime.backends.kubernetes.faults.agent_session import AgentSession
from planc_runtime.backends.kubernetes.pod_state import PodState
from planc_runtime.errors import CannotRun


@dataclass(eq=False, slots=True)
class NetworkEndpoint:
    node: str
    pod: PodState
    """The last known state of the pod, which may be gone."""
    session: AgentSession | None = None
    connecting: asyncio.Task[CannotRun | None] | None = None
    confirmed: dict[str, Any] | None = None
    """The last rules that the agent has applied."""
    updating: asyncio.Lock = field(default_factory=asyncio.Lock)
    counts: dict[str, dict[str, int]] = field(default_factory=dict)
    """The packet counters by rule, including those of removed rules."""
    overrun: int = 0
    passed: list[tuple[bool, str]] = field(default_factory=list)
    """The directions and unknown addresses whose packets the agent has let pass."""
    loss_checked: asyncio.Event = field(default_factory=asyncio.Event)
    """Set when it has been decided whether the end of the session is a gap."""

    @property
    def connected(self) -> bool:
        return self.session is not None and not self.session.ended

    @property
    def ready(self) -> bool:
        """True if the agent runs and has received the rules at least once."""
        return self.connected and self.confirmed is not None

    def holds(self, outbound: bool) -> bool:
        """Return whether the agent holds the new flows of unknown addresses in a direction."""
        return self.connected and self.confirmed is not None and self.confirmed["holds"][outbound]

    def record(self, state: dict[str, Any]) -> None:
        self.counts.update(state["counts"])
        self.overrun = state["overrun"]
        self.passed = list(dict.fromkeys([*self.passed, *map(tuple, state["passed"])]))


def addresses_of(pod: PodState) -> list[str]:
    listed = [each["ip"] for each in (pod.body.get("status") or {}).get("podIPs") or []]
    return (listed or [pod.address]) if pod.address else []


def host_addresses_of(pod: PodState) -> list[str]:
    return [each["ip"] for each in (pod.body.get("status") or {}).get("hostIPs") or []]


def declared_ports(pod: PodState) -> list[int]:
    containers = pod.body.get("spec", {}).get("containers", [])
    return sorted({port["containerPort"] for each in containers for port in each.get("ports", [])})
