"""Simulated host: the clock, ports, disk and resource limits that outlive its processes."""

from collections import Counter
from collections.abc import Mapping

from planc_runtime.backend_support.disk_errors import REJECTED
from planc_runtime.backends.sim.networking.ports import WILDCARDS, Ports
from planc_runtime.backends.sim.scheduling.clock import Clock
from planc_runtime.backends.sim.storage.disk import Disk
from planc_runtime.interfaces.fault_rules import ResourceRule


class Host:
    """A host with an address, clocks, a disk, and the ports that its processes have bound."""

    def __init__(self, name: str, address: str, boot: float) -> None:
        self.name = name
        self.address = address
        self.clock = Clock(boot)
        self.ports = Ports()
        self.disk = Disk()
        self.localhost: Mapping[int, str] | None = None
        """With `sandbox`, the address to which each TCP port of its localhost leads."""
        self.rules: list[ResourceRule] = []
        self.cost = 0.0
        """Virtual seconds that each callback takes. It is above zero while the CPU is throttled."""
        self.names_failing = 0
        """Number of active faults that block name resolution."""
        self.counts: Counter[str] = Counter()
        """Counts of denied descriptors (`starved`), failed lookups (`unresolved`) and throttled
        callbacks (`stopped`).
        """
        self.healed_at = 0.0
        """The time at which a disk, resource or DNS fault was last healed."""

    @property
    def resolves(self) -> bool:
        return not self.names_failing

    @property
    def files_exhausted(self) -> bool:
        return bool(self.rules) and any(rule.files for rule in self.rules)

    @property
    def is_denying(self) -> bool:
        """True if an active fault makes system calls fail."""
        return self.disk.errors.is_denying or self.files_exhausted or not self.resolves

    @property
    def denials(self) -> int:
        """The number of calls that have failed because of such a fault."""
        disk = sum(self.disk.counts[name] for name in ("failed", "refused", "asked", REJECTED))
        return disk + self.counts["starved"] + self.counts["unresolved"]

    def denies(self, what: str, lacking: bool) -> bool:
        """Return whether a request for a resource is denied, and count the denial."""
        self.counts[what] += lacking
        return lacking

    def denies_descriptor(self) -> bool:
        return self.denies("starved", self.files_exhausted)

    def owns(self, address: str) -> bool:
        return address == self.address or address in WILDCARDS or is_loopback(address)


def is_loopback(address: str) -> bool:
    return address.startswith("127.") or address == "::1"
