"""The ephemeral containers of the fault agents, and the faults that need each kind."""

from __future__ import annotations

import os
from collections.abc import Collection
from typing import Any, Literal

Kind = Literal["network", "process"]
FAULT_CAPABILITIES: dict[Kind, frozenset[str]] = {
    "process": frozenset({"crash", "stop", "restart", "pause", "signal"}),
    "network": frozenset(
        {"partition", "slow", "drop", "duplicate", "reorder", "limit", "refuse", "cut", "on_port"}
    ),
}
LEASE = 15.0
"""The seconds for which a fault outlives the runner's last request."""
ACTIVITY_FILE = "/tmp/planc-agent"
"""Each heartbeat touches this file, which tells the container's main process that it is in use."""
IDLE_LIMIT = 3600
"""The seconds after which an unused container exits, so that its capabilities do not remain."""
_CAPABILITIES = {
    "network": ["NET_ADMIN", "NET_RAW"],
    "process": ["SYS_PTRACE", "KILL", "DAC_OVERRIDE"],
}

# A terminating pod still serves during its grace period, so the network agent outlasts its sockets.
_MAIN = f"""\
import os, signal, sys, time
def idle():
    used = os.path.getmtime("{ACTIVITY_FILE}") if os.path.exists("{ACTIVITY_FILE}") else 0
    return time.time() - max(used, started)
def serving():
    tables = filter(os.path.exists, ["/proc/net/" + n for n in ("tcp", "tcp6", "udp", "udp6")])
    return any(row.split()[9] != "0" for table in tables for row in list(open(table))[1:])
def stop(*_):
    while sys.argv[1] == "network" and idle() < {LEASE} and serving():
        time.sleep(0.1)
    os._exit(0)
started = time.time()
signal.signal(signal.SIGTERM, stop)
while idle() < {IDLE_LIMIT}:
    time.sleep(60)
"""


def agent_kinds(capabilities: Collection[str]) -> list[Kind]:
    """Return the agents that faults with these capabilities need."""
    return [kind for kind, own in FAULT_CAPABILITIES.items() if not own.isdisjoint(capabilities)]


def agent_container(kind: Kind, image: str, pull_policy: str, target: str) -> dict[str, Any]:
    """Return a new agent container. Only the process agent sees the target's processes."""
    return {
        "name": f"planc-{kind}-{os.urandom(3).hex()}",
        "image": image,
        "imagePullPolicy": pull_policy,
        "command": ["python3", "-I", "-S", "-c", _MAIN, kind],
        **({"targetContainerName": target} if kind == "process" else {}),
        "securityContext": {
            "runAsUser": 0,
            "runAsGroup": 0,
            "runAsNonRoot": False,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"], "add": _CAPABILITIES[kind]},
        },
    }
