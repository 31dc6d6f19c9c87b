"""Data types that describe whether a backend supports a capability exactly, approximately or not at
all.

A backend can have several modes, of which a given host permits some. The table of a mode lists what
its worlds report in `capabilities`. The conformance tests compare the two, so the table in the
manual reflects observed behaviour.
"""

from collections.abc import Mapping
from dataclasses import dataclass

from planc_vocabulary.fault_definition import Support, impossible
from planc_vocabulary.faults import FAULTS, HOOKS, ON_PORT
from planc_vocabulary.io_steps import AT_STEP

CAPABILITIES = (
    "crash", "stop", "restart", "pause", "signal", "crash_child", "probe",
    *dict.fromkeys(
        fault.capability
        for fault in FAULTS.values()
        if fault.category != "node" and fault.capability != HOOKS
    ),
    ON_PORT, AT_STEP, "ipv6", "multicast", "retransmit", "file_view",
)  # fmt: skip
"""All capabilities in the order of the manual: nodes, links, clocks, disks, resources, and
features that are not faults.
"""


WITHOUT_PODS = {
    fault.capability: impossible("its nodes are not pods")
    for fault in FAULTS.values()
    if fault.category == "pod"
}
"""The rows of the pod faults for every backend but `kubernetes`."""


@dataclass(frozen=True, slots=True)
class Mode:
    name: str
    """The name that `planc doctor` and PLANC_NETWORK_MODE use. A backend with a single mode uses
    its own name.
    """
    title: str
    needs: str
    """The requirement on the host."""
    support: Mapping[str, Support]
    """The support for each capability."""

    @property
    def capabilities(self) -> frozenset[str]:
        return frozenset(
            name for name, support in self.support.items() if support.fit != "not possible"
        )


@dataclass(frozen=True, slots=True)
class Backend:
    name: str
    title: str
    modes: tuple[Mode, ...]
    """The modes, with the most capable one first."""

    @property
    def depends_on_host(self) -> bool:
        """Return whether the capabilities depend on the host."""
        return any(mode.needs != "nothing" for mode in self.modes)

    @property
    def capabilities(self) -> frozenset[str]:
        """The capabilities of all modes together."""
        return frozenset().union(*(mode.capabilities for mode in self.modes))
