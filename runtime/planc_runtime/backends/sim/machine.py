"""A machine of the simulation: what outlives the processes that run on it."""

from __future__ import annotations

from collections import Counter

from planc_runtime.backends.sim.clock import Clock
from planc_runtime.backends.sim.disk import Disk
from planc_runtime.backends.sim.ports import WILDCARDS, Ports
from planc_runtime.interfaces.fault_rules import ResourceRule


class Machine:
    """A host with an address, clocks, and the ports that its processes have bound."""

    def __init__(self, name: str, address: str, boot: float) -> None:
        self.name = name
        self.address = address
        self.clock = Clock(boot)
        self.ports = Ports()
        self.disk = Disk()
        self.rules: list[ResourceRule] = []
        self.cost = 0.0
        """Virtual seconds that each callback takes here; above zero while throttled."""
        self.names_failing = 0
        """How many troubles keep names from being looked up."""
        self.counts: Counter[str] = Counter()
        """What programs here were denied: `starved` of descriptors, names `unresolved`, `stopped`
        for want of processor."""
        self.healed_at = 0.0
        """When a fault of its disk, its resources or its names last ended."""

    @property
    def resolves(self) -> bool:
        return not self.names_failing

    @property
    def files_exhausted(self) -> bool:
        return any(rule.files for rule in self.rules)

    @property
    def is_denying(self) -> bool:
        """Whether a fault makes calls of its programs fail."""
        return self.disk.full or self.disk.fails_sync or self.files_exhausted or not self.resolves

    @property
    def denials(self) -> int:
        """How many calls have failed because of such a fault."""
        disk = sum(self.disk.counts[name] for name in ("failed", "refused", "asked"))
        return disk + self.counts["starved"] + self.counts["unresolved"]

    def denies(self, what: str, lacking: bool) -> bool:
        """Say whether a program that asks for something is denied it, and count that."""
        self.counts[what] += lacking
        return lacking

    def denies_descriptor(self) -> bool:
        return self.denies("starved", self.files_exhausted)

    def owns(self, address: str) -> bool:
        return address == self.address or address in WILDCARDS or is_loopback(address)


def is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"
