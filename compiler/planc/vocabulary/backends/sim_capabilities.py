"""Table of the simulator's capabilities. Those of the faults are in their rows."""

from planc.vocabulary.backends.capability_types import WITHOUT_PODS, Backend, Mode
from planc_vocabulary.fault_definition import approximate, exact, impossible
from planc_vocabulary.faults import FAULTS

SIM = Backend(
    "sim",
    "the deterministic simulator: virtual time, one process",
    (
        Mode(
            "sim",
            "simulated hosts",
            "nothing",
            {
                **{kind: row.on_sim for kind, row in FAULTS.items() if row.on_sim},
                "probe": approximate(
                    "descriptors and tasks are counted; memory cannot be attributed to a node"
                ),
                **WITHOUT_PODS,
                "on_port": exact("the fault applies to TCP and UDP packets to and from the port"),
                "at_step": exact("the call waits for the fault, even in the middle of a callback"),
                "ipv6": impossible("simulated hosts have IPv4 addresses only"),
                "file_view": impossible("the simulator copies each file that a node changes"),
                "multicast": impossible("a simulated datagram has a single receiver"),
                "retransmit": exact("the maximum retransmission timeout of the simulated TCP"),
            },
        ),
    ),
)
