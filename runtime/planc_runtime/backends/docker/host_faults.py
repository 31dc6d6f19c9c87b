"""Injection of clock, disk and resource limit faults into nodes that run in containers."""

import asyncio
from collections import defaultdict
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.backend_support.file_damage import damage_evidence, with_spared
from planc_runtime.backend_support.installed_code import NOT_READY
from planc_runtime.backends.docker.node import PERIOD, DockerNode
from planc_runtime.interfaces.backend import Damage
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule
from planc_runtime.linux.host_faults import readback_evidence
from planc_runtime.linux.host_faults.bit_flips import BitFlipper
from planc_runtime.linux.host_faults.effect_counter import EffectCounter
from planc_runtime.linux.host_faults.fault_handle import (
    HostFaultHandle,
    inactive_handle,
    inject,
)
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.host_faults.power_loss import roll_back_all
from planc_vocabulary.disk_outcomes import ChosenOutcome

SendState = Callable[[int, State], Awaitable[State]]


class DockerHostFaults:
    """The injector of host faults for one Docker world. `send` sends a state to the netns
    server.
    """

    def __init__(self, send: SendState, seed: int) -> None:
        self._send = send
        self._flips = BitFlipper(seed)
        self.ready: defaultdict[str, float] = defaultdict(lambda: NOT_READY)
        """The time of day at which each node was first ready."""

    async def set_clock(self, node: DockerNode, rule: ClockRule) -> HostFaultHandle:
        async def send() -> Evidence:
            state = node.host_rules.clock()
            return readback_evidence.clock_set(
                node.placement.name, state, await self._send_state(node, state)
            )

        return await inject(node.host_rules.clocks, rule, send)

    async def set_disk(self, node: DockerNode, rule: DiskRule) -> HostFaultHandle:
        meter = EffectCounter()

        async def begin() -> Evidence:
            asked, reply = node.incarnation, await self._send_state(node, node.host_rules.disk())
            meter.begin(node.final_counters, asked, reply and reply["met"])
            return readback_evidence.disk_fault_applied(node.placement.name, rule, reply)

        async def end() -> Evidence:
            asked, reply = node.incarnation, await self._send_state(node, node.host_rules.disk())
            affected = meter.end(node.final_counters, asked, reply and reply["met"])
            return readback_evidence.disk_fault_healed(node.placement.name, rule, affected)

        return await inject(node.host_rules.disks, rule, begin, end)

    async def cut_power(
        self,
        node: DockerNode,
        stores: Mapping[Path, Path],
        in_use: Sequence[Path],
        pattern: str | None,
        chosen: ChosenOutcome | None,
    ) -> Evidence:
        """Discard the unsynced writes of a node that is down.

        `in_use` are the volumes of running nodes, which must not change under them.
        """
        name = node.placement.name
        if node.incarnation is not None:
            return skipped(
                f"{name} is running; only a node that is down can lose its unsynced writes"
            )
        mounts = {folder.resolve(): point for point, folder in node.volumes().items()}
        mounts.pop(node.placement.data.resolve(), None)
        loss = await node.files.access.in_thread(
            roll_back_all, stores, in_use, pattern, mounts, chosen, self.ready[name]
        )
        evidence = readback_evidence.power_cut(name, loss)
        if loss is not None and not loss.seen:
            advice = "only its volumes and its data directory lose writes"
            return replace(evidence, proof=f"{evidence.proof}; {advice}")
        return evidence

    async def set_resources(self, node: DockerNode, rule: ResourceRule) -> HostFaultHandle:
        name, host_rules = node.placement.name, node.host_rules
        if rule.files and node.incarnation is None:
            no_process = skipped(f"{name} has no process to open files")
            return inactive_handle(no_process)
        share, meter = _CpuQuota(node, rule), EffectCounter()

        async def begin() -> Evidence:
            proofs = []
            for state in states():
                incarnation, reply = node.incarnation, await self._send_state(node, state)
                meter.begin(node.final_counters, incarnation, reply and reply["met"])
                proofs.append(readback_evidence.limit_applied(name, state, reply))
            if rule.cpu is not None:
                proofs.append(await share.begin())
            return readback_evidence.weakest(proofs)

        async def end() -> Evidence:
            proofs = []
            for state in states():
                incarnation, reply = node.incarnation, await self._send_state(node, state)
                affected = meter.end(node.final_counters, incarnation, reply and reply["met"])
                removed = readback_evidence.limit_removed(name, rule, state["what"], reply)
                effect = fault_effect_reports.limit_effect(replace(rule, cpu=None), name, affected)
                proofs.append(replace(removed, effect=effect))
            if rule.cpu is not None:
                proofs.append(await share.end())
            return readback_evidence.weakest(proofs)

        def states() -> list[State]:
            """Return the current states that the rule affects and that the netns server applies."""
            kinds = ((rule.files, host_rules.files), (rule.memory is not None, host_rules.memory))
            return [state() for applies, state in kinds if applies]

        return await inject(host_rules.resources, rule, begin, end)

    async def flip_bits(self, node: DockerNode, pattern: str, count: int) -> Evidence:
        spared = await node.files.matching_code(pattern, self.ready[node.placement.name])
        flip = partial(node.files.flip, spared=spared)
        return with_spared(self._flips.flip(node.placement, pattern, count, flip), spared)

    async def damage_files(
        self, node: DockerNode, pattern: str, damage: Damage, draw: Random
    ) -> Evidence:
        name = node.placement.name
        spared = await node.files.matching_code(pattern, self.ready[name])
        changes = await asyncio.to_thread(node.files.damage, pattern, damage, draw, spared)
        return with_spared(damage_evidence(name, pattern, changes), spared)

    async def _send_state(self, node: DockerNode, state: State) -> State | None:
        """Send a state to the netns server. Return None if the node has no running process."""
        return None if node.incarnation is None else await self._send(node.incarnation.pid, state)


class _CpuQuota:
    """CPU throttling through the quota of the container's control group."""

    def __init__(self, node: DockerNode, rule: ResourceRule) -> None:
        self._node = node
        self._rule = rule
        self._before: dict[str, int] = {}

    async def begin(self) -> Evidence:
        name, container = self._node.placement.name, self._node.container
        if container is None:
            return skipped(f"{name} has no container yet")
        quota = await self._node.update_cpu_quota()
        found = (await container.inspect())["HostConfig"]["CpuQuota"]
        self._before = _cpu_usage(await container.stats())
        description = f"{name} may use {found} of {PERIOD} us, read back from the engine"
        return (installed if found == quota else indeterminate)(
            description, quota=found, period=PERIOD
        )

    async def end(self) -> Evidence:
        name, container = self._node.placement.name, self._node.container
        if container is None or self._node.incarnation is None:
            return skipped(f"{name} is no longer running")
        # Remove the limit first, because the engine is slow to return statistics.
        await self._node.update_cpu_quota()
        stops = _cpu_usage(await container.stats())["throttled"] - self._before.get("throttled", 0)
        description = f"{name} was throttled by the kernel in {stops} periods"
        effect = fault_effect_reports.limit_effect(self._rule, name, {"stopped": stops})
        return replace(installed(description, stops=stops), effect=effect)


def _cpu_usage(stats: dict[str, Any]) -> dict[str, int]:
    found = stats["cpu_stats"]
    return {
        "throttled": found.get("throttling_data", {}).get("throttled_periods", 0),
        "used": found["cpu_usage"]["total_usage"],
    }
