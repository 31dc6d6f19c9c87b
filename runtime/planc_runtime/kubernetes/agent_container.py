"""The ephemeral container of a fault agent, which the backend starts and the dry run proposes."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from planc_runtime.kubernetes.resources import Object
from planc_runtime.kubernetes.settings import RunSettings

_FAULTS_BY_CAPABILITY = {
    "NET_ADMIN": {
        "partition", "slow", "drop", "duplicate", "reorder", "corrupt", "limit", "refuse", "cut",
    },
    "SYS_PTRACE": {"crash", "stop", "restart", "pause", "signal"},
}  # fmt: skip


def linux_capabilities(faults: Iterable[str]) -> list[str]:
    """Return the Linux capabilities that an agent needs for these backend capabilities."""
    wanted = set(faults)
    return [name for name, served in _FAULTS_BY_CAPABILITY.items() if wanted & served]


def agent_container(
    name: str,
    settings: RunSettings,
    capabilities: Collection[str],
    *,
    target: str | None = None,
    command: Sequence[str] = ("python3",),
) -> Object:
    """Return the container. With a `target`, it sees the processes of that container."""
    return {
        "name": name,
        "image": settings.image,
        "imagePullPolicy": settings.image_pull_policy,
        "command": list(command),
        "targetContainerName": target,
        "securityContext": {
            "runAsUser": 0,
            "runAsNonRoot": False,
            "capabilities": {"add": sorted(capabilities)},
        },
    }
