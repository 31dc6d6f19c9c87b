"""Clock, disk and resource faults for containers, verified by reading values back."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_runtime.backend_support import fault_effects
from planc_runtime.backends.docker.node import PERIOD, DockerNode
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule
from planc_runtime.linux.host_faults import readback_evidence
from planc_runtime.linux.host_faults.active_rules import State
from planc_runtime.linux.host_faults.bit_flips import Flips
from planc_runtime.linux.host_faults.effect_counter import Meter
from planc_runtime.linux.host_faults.fault_handle import MachineLease, lay, on_nothing
from planc_runtime.linux.host_faults.power_loss import cut

Tell = Callable[[int, State], Awaitable[State]]


class Troubles:
    """The injector of host faults for one Docker world. `tell` sends a state to the netns
    server.
    """

    def __init__(self, tell: Tell, seed: int) -> None:
        self._tell_lab = tell
        self._flips = Flips(seed)

    async def set_clock(self, node: DockerNode, rule: ClockRule) -> MachineLease:
        async def tell() -> Evidence:
            state = node.machine.clock()
            return readback_evidence.of_clock(
                node.placement.name, state, await self._tell(node, state)
            )

        return await lay(node.machine.clocks, rule, tell)

    async def set_disk(self, node: DockerNode, rule: DiskRule) -> MachineLease:
        name, meter = node.placement.name, Meter()

        async def begin() -> Evidence:
            life, reply = node.life, await self._tell(node, node.machine.disk())
            meter.begin(node.met, life, None if reply is None else reply["met"])
            return readback_evidence.of_disk_begun(name, rule, reply)

        async def end() -> Evidence:
            life, reply = node.life, await self._tell(node, node.machine.disk())
            met = meter.end(node.met, life, None if reply is None else reply["met"])
            return readback_evidence.of_disk_healed(name, rule, met)

        return await lay(node.machine.disks, rule, begin, end)

    async def cut_power(self, node: DockerNode, store: Path) -> Evidence:
        """Discard the unsynced writes of a node that is down."""
        name = node.placement.name
        if node.life is not None:
            return skipped(
                f"{name} is running; only a node that is down can lose its unsynced writes"
            )
        return readback_evidence.of_cut(
            name, await asyncio.to_thread(cut, node.placement.data, store)
        )

    async def set_resources(self, node: DockerNode, rule: ResourceRule) -> MachineLease:
        name, machine = node.placement.name, node.machine
        if rule.files and node.life is None:
            nobody = skipped(f"{name} has no process to open files")
            return on_nothing(nobody)
        share = _Share(node, rule)

        async def begin() -> Evidence:
            proofs = []
            for state in states():
                proofs.append(
                    readback_evidence.of_limit(name, state, await self._tell(node, state))
                )
            if rule.cpu is not None:
                proofs.append(await share.begin())
            return readback_evidence.together(proofs)

        async def end() -> Evidence:
            proofs = []
            for state in states():
                reply = await self._tell(node, state)
                proofs.append(readback_evidence.of_relief(name, rule, state["what"], reply))
            if rule.cpu is not None:
                proofs.append(await share.end())
            return readback_evidence.together(proofs)

        def states() -> list[State]:
            """Return the current states that the rule affects and that the netns server applies."""
            kinds = ((rule.files, machine.files), (rule.memory is not None, machine.memory))
            return [state() for concerned, state in kinds if concerned]

        return await lay(machine.resources, rule, begin, end)

    async def flip_bits(self, node: DockerNode, pattern: str, count: int) -> Evidence:
        return self._flips.flip(node.placement, pattern, count)

    async def _tell(self, node: DockerNode, state: State) -> State | None:
        """Send a state to the netns server. Return None if the node has no running process."""
        return None if node.life is None else await self._tell_lab(node.life.pid, state)


class _Share:
    """CPU throttling through the quota of the container's control group."""

    def __init__(self, node: DockerNode, rule: ResourceRule) -> None:
        self._node = node
        self._rule = rule
        self._before: dict[str, int] = {}

    async def begin(self) -> Evidence:
        name, container = self._node.placement.name, self._node.container
        if container is None:
            return skipped(f"{name} has no container yet")
        quota = await self._node.grant_cpu()
        found = (await container.look())["HostConfig"]["CpuQuota"]
        self._before = _account(await container.stats())
        told = f"{name} may use {found} of {PERIOD} us, read back from the engine"
        return (installed if found == quota else indeterminate)(told, quota=found, period=PERIOD)

    async def end(self) -> Evidence:
        name, container = self._node.placement.name, self._node.container
        if container is None or self._node.life is None:
            return skipped(f"{name} is no longer running")
        # Remove the limit first, because the engine is slow to return statistics.
        await self._node.grant_cpu()
        stops = _account(await container.stats())["throttled"] - self._before.get("throttled", 0)
        told = f"{name} was throttled by the kernel in {stops} periods"
        effect = fault_effects.of_limits(self._rule, name, {"stopped": stops})
        return replace(installed(told, stops=stops), effect=effect)


def _account(stats: dict[str, Any]) -> dict[str, int]:
    found = stats["cpu_stats"]
    return {
        "throttled": found.get("throttling_data", {}).get("throttled_periods", 0),
        "used": found["cpu_usage"]["total_usage"],
    }
