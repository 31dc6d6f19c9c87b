"""The ephemeral containers of the fault agents, and the faults that need each kind."""

import os
from collections.abc import Collection, Mapping, Sequence
from typing import Any, Literal

Kind = Literal["network", "process"]
FAULT_CAPABILITIES: dict[Kind, frozenset[str]] = {
    "process": frozenset({"crash", "stop", "restart", "pause", "signal"}),
    "network": frozenset(
        {"partition", "slow", "drop", "duplicate", "reorder", "limit", "refuse", "cut", "on_port"}
    ),
}
ROLLOUTS = frozenset({"rollout", "upgrade", "roll_back"})
"""The faults that the controller of a release carries out."""
LEASE = 15.0
"""The seconds for which a fault outlives the runner's last request."""
ACTIVITY_FILE = "/tmp/planc-agent"
"""Each heartbeat writes the agent's pid here, so the container's main process sees its use."""
IDLE_LIMIT = 3600
"""The seconds after which an unused container exits, so that its capabilities do not remain."""
_CAPABILITIES = {
    "network": ["NET_ADMIN", "NET_RAW"],
    "process": ["SYS_PTRACE", "KILL", "DAC_OVERRIDE"],
}

# The main process is a shell, because an idle Python would take 3 MiB of the pod's memory limit.
# A terminating pod still serves during its grace period, so the network agent outlasts its sockets.
_MAIN = f"""\
used() {{ [ -s {ACTIVITY_FILE} ] && read -r pid <{ACTIVITY_FILE} && : >{ACTIVITY_FILE}; }}
serving() {{
  for table in /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6; do
    [ -e $table ] && while read -r a b c d e f g h i inode rest; do
      case $inode in [1-9]*) return 0 ;; esac
    done <$table
  done
  return 1
}}
stop() {{
  used
  while [ "$0" = network ] && [ -n "$pid" ] && [ -d "/proc/$pid" ] && serving; do sleep 0.1; done
  exit 0
}}
trap stop TERM
pid= idle=0
while [ $idle -lt {IDLE_LIMIT} ]; do
  sleep 60 & wait $!
  if used; then idle=0; else idle=$((idle + 60)); fi
done
"""


def agent_kinds(capabilities: Collection[str]) -> list[Kind]:
    """Return the agents that faults with these capabilities need."""
    return [kind for kind, own in FAULT_CAPABILITIES.items() if not own.isdisjoint(capabilities)]


def faults_on(
    cluster: str, node: str, faults: Collection[str], targets: Mapping[str, Sequence[str]]
) -> set[str]:
    """Return the kinds of fault that may need an agent in the pod of a release's node.

    `targets` has the clusters and nodes to which a kind is confined, if it is.
    """
    own = {cluster, f"{cluster}.{node}"}
    # `on_port` only qualifies another fault.
    kinds = set(faults) - ROLLOUTS - {"on_port"}
    return {each for each in kinds if own.intersection(targets.get(each, own))}


def agent_container(kind: Kind, image: str, pull_policy: str, target: str) -> dict[str, Any]:
    """Return a new agent container. Only the process agent sees the target's processes."""
    return {
        "name": f"planc-{kind}-{os.urandom(3).hex()}",
        "image": image,
        "imagePullPolicy": pull_policy,
        "command": ["sh", "-c", _MAIN, kind],
        **({"targetContainerName": target} if kind == "process" else {}),
        "securityContext": {
            "runAsUser": 0,
            "runAsGroup": 0,
            "runAsNonRoot": False,
            "allowPrivilegeEscalation": False,
            "capabilities": {"drop": ["ALL"], "add": _CAPABILITIES[kind]},
        },
    }
