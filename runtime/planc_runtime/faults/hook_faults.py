"""Injection of the faults that a plan defines as commands or requests."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Any

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.process_faults import UP
from planc_runtime.interfaces.backend import CanPause, FaultHandle, World
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, skipped
from planc_runtime.interfaces.node import NodeState
from planc_runtime.plan.declarations.entities import Hook
from planc_runtime.plan.statements.actions import Fault
from planc_vocabulary.faults import hook_for


def hook_names(hooks: Mapping[str, Any]) -> list[str]:
    """Return the names of the hooks that define a fault."""
    return [name for name, hook in hooks.items() if isinstance(hook, Hook)]


def has_no_undo(fault: Fault, nodes: Sequence[FaultTarget]) -> bool:
    """Return whether an `inject` statement is over when its hooks have run."""
    name = fault.params.get("hook")
    return name is not None and all(node.hooks[name].undo is None for node in nodes)


def no_hook(backend: str, kind: str, owner: str) -> NotSupported:
    return NotSupported(
        backend,
        f"{kind} {owner} without a hook `{kind}`",
        help=f'declare it in the service: hook {kind} exec "..." undo exec "..."',
    )


async def inject(name: str, nodes: Sequence[FaultTarget]) -> list[FaultHandle]:
    """Run the hook of an `inject` statement on several nodes concurrently."""
    for node in nodes:
        if name not in hook_names(node.hooks):
            raise CannotRun(
                f"the service of {node.display_name} has no hook `{name}` with an `undo`"
            )
    return list(await asyncio.gather(*(_inject(node, name) for node in nodes)))


async def replace_builtin(
    kind: str, nodes: Sequence[FaultTarget], world: World
) -> list[FaultHandle]:
    """Inject `crash`, `stop`, `restart` or `pause` through the hooks of the nodes' services."""
    names = {}
    for node in nodes:
        if (name := hook_for(kind, hook_names(node.hooks))) is None:
            raise no_hook(world.name, kind, node.display_name)
        names[node] = name
    return list(await asyncio.gather(*(_take_down(n, name, world) for n, name in names.items())))


async def _inject(node: FaultTarget, name: str) -> FaultHandle:
    evidence = await node.run_hook(name)
    if node.hooks[name].undo is None:
        return CallbackHandle(evidence)
    # A hook that failed or timed out may have taken effect, so it is undone too.
    return CallbackHandle(evidence, lambda: _undo(node, name))


async def _take_down(node: FaultTarget, name: str, world: World) -> FaultHandle:
    """Run a hook after which the node is down. The world only records the node's state."""
    if node.state not in UP or (name == "pause" and node.state is NodeState.PAUSED):
        return CallbackHandle(skipped(f"{node.display_name} was already {node.state.value}"))
    if node.hooks[name].undo is None:
        return await _inject(node, name)
    evidence = await node.run_hook(name, expect_outage=True)
    paused = None
    if evidence.hold is InjectionStatus.INSTALLED:
        if name == "pause" and isinstance(world, CanPause):
            paused = await world.pause(node.machine)
        else:
            await (node.kill() if name == "crash" else node.stop())
        node.forget()

    async def heal() -> Evidence:
        undone = await _undo(node, name)
        if paused is not None:
            await paused.heal()
        elif node.state not in UP:
            await node.start()
        return undone

    return CallbackHandle(evidence, heal)


async def _undo(node: FaultTarget, name: str) -> Evidence:
    evidence = await node.run_hook(name, undo=True)
    if evidence.hold is not InjectionStatus.INSTALLED:
        raise CannotRun(
            f"{evidence.proof}, so the fault may still be active on {node.display_name}"
        )
    return evidence
