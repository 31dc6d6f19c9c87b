"""Table of the faults and other capabilities that the `external` backend supports."""

from planc.vocabulary.backends.capability_types import CAPABILITIES, WITHOUT_PODS, Backend, Mode
from planc_vocabulary.fault_definition import approximate, impossible

_NO_ACCESS = "planc knows only the address of a server; define the fault as a hook"

EXTERNAL = Backend(
    "external",
    "servers that are already running, at the `addresses` of each cluster",
    (
        Mode(
            "external",
            "running servers",
            "nothing",
            {
                **dict.fromkeys(CAPABILITIES, impossible(_NO_ACCESS)),
                **WITHOUT_PODS,
                **dict.fromkeys(
                    ("probe", "at_step", "ipv6", "multicast", "retransmit", "file_view"),
                    impossible("planc knows only the address of a server"),
                ),
                **dict.fromkeys(
                    ("crash", "stop", "pause"),
                    approximate("the service's hook of that name runs, and later its undo"),
                ),
                "restart": approximate(
                    "the service's hook `restart` runs, or else its hook `stop`"
                ),
            },
        ),
    ),
)
