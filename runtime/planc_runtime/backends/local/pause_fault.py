"""Fault that pauses and resumes all processes of a local node with SIGSTOP and SIGCONT."""

from typing import Any

from planc_runtime.backend_support.pause_handle import PauseHandle
from planc_runtime.backends.local.node import LocalNode
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.linux.supervisor.client import SupervisorClient

_TIMEOUT = 5.0
"""Seconds within which every process must be seen stopped, or running again."""


async def pause(node: LocalNode, supervisor: SupervisorClient) -> PauseHandle:
    """Send SIGSTOP to all processes of the node and read their state back."""
    return PauseHandle(node, await _stop(node, supervisor), lambda: _resume(node, supervisor))


async def _stop(node: LocalNode, supervisor: SupervisorClient) -> Evidence:
    name = node.placement.name
    if node.incarnation is None:
        return skipped(f"{name} was already {node.state.value}")
    node.pauses += 1
    reply = await supervisor.request(node.incarnation, "pause", within=_TIMEOUT)
    if reply is None:
        return skipped(f"{name} exited before it could be paused")
    if not reply["done"]:
        return indeterminate(f"{name} was sent SIGSTOP but not seen stopped", pids=reply["pids"])
    return installed(f"{_pids(reply)} in state T", pids=reply["pids"])


async def _resume(node: LocalNode, supervisor: SupervisorClient) -> Evidence | None:
    assert node.incarnation is not None
    reply = await supervisor.request(node.incarnation, "resume", within=_TIMEOUT)
    if reply is None:
        return None
    if not reply["done"]:
        description = f"{node.placement.name} was sent SIGCONT but is still stopped"
        return indeterminate(description, pids=reply["pids"])
    return installed(f"{_pids(reply)} seen running again", pids=reply["pids"])


def _pids(reply: dict[str, Any]) -> str:
    pids = reply["pids"]
    return f"{'pids' if len(pids) > 1 else 'pid'} {', '.join(map(str, pids))}"
