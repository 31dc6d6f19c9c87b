"""Fault that pauses a node by freezing its container's control group."""

from planc_runtime.backend_support.pause_handle import PauseHandle
from planc_runtime.backends.docker.node import DockerNode
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped


async def pause(node: DockerNode) -> PauseHandle:
    """Freeze all processes of a node and read the container's state back."""
    return PauseHandle(node, await _freeze(node), lambda: _thaw(node))


async def _freeze(node: DockerNode) -> Evidence:
    name = node.placement.name
    if node.incarnation is None or node.container is None:
        return skipped(f"{name} was already {node.state.value}")
    node.pauses += 1
    if node.pauses == 1 and not await node.container.pause():
        return skipped(f"{name} exited before it could be paused")
    return await _read_back(node, paused=True)


async def _thaw(node: DockerNode) -> Evidence | None:
    assert node.container is not None
    return await _read_back(node, paused=False) if await node.container.unpause() else None


async def _read_back(node: DockerNode, *, paused: bool) -> Evidence:
    assert node.container is not None
    state = await node.container.state()
    message = f"container {node.container.id[:12]} of {node.placement.name}"
    status = state["Status"]
    seen = state["Paused"] == paused and state["Running"]
    return (installed if seen else indeterminate)(f"{message} is {status}", status=status)
