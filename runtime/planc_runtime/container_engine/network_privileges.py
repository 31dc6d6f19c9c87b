"""The privileges of a container that builds a test network and injects faults."""

from typing import Any

CAPABILITIES = ("NET_ADMIN", "NET_RAW", "SYS_ADMIN", "SYS_PTRACE")
"""The Linux capabilities that it needs in addition to the defaults."""


def host_config() -> dict[str, Any]:
    return {
        "CapAdd": list(CAPABILITIES),
        "SecurityOpt": ["seccomp=unconfined", "apparmor=unconfined", "label=disable"],
        # The test network sets the sysctls of its own namespaces in /proc/sys.
        "ReadonlyPaths": [],
    }
