"""Injection of clock, disk and resource limit faults into nodes that run as local processes."""

import asyncio
from collections import Counter, defaultdict
from dataclasses import replace
from functools import partial
from pathlib import Path
from random import Random

from planc_runtime.backend_support import fault_effect_reports, file_damage
from planc_runtime.backend_support.installed_code import NOT_READY
from planc_runtime.interfaces.backend import Damage
from planc_runtime.interfaces.fault_evidence import Evidence, skipped
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule
from planc_runtime.linux.host_faults import readback_evidence
from planc_runtime.linux.host_faults.bit_flips import BitFlipper, flip
from planc_runtime.linux.host_faults.effect_counter import EffectCounter
from planc_runtime.linux.host_faults.fault_handle import (
    HostFaultHandle,
    inactive_handle,
    inject,
)
from planc_runtime.linux.host_faults.fault_rule_merging import State
from planc_runtime.linux.host_faults.power_loss import roll_back
from planc_vocabulary.disk_outcomes import ChosenOutcome
lazy from planc_runtime.backends.local.node import LocalNode
lazy from planc_runtime.linux.supervisor.client import SupervisorClient


class LocalHostFaults:
    """The injector of host faults for one local world."""

    def __init__(self, supervisor: SupervisorClient, seed: int) -> None:
        self._supervisor = supervisor
        self._flips = BitFlipper(seed)
        self.ready: defaultdict[str, float] = defaultdict(lambda: NOT_READY)
        """The time of day at which each node was first ready."""

    async def set_clock(self, node: LocalNode, rule: ClockRule) -> HostFaultHandle:
        rules = node.host_rules.clocks

        async def send() -> Evidence:
            state = node.host_rules.clock()
            reply = await self._send_state(node, state)
            return readback_evidence.clock_set(node.placement.name, state, reply)

        return await inject(rules, rule, send)

    async def set_disk(self, node: LocalNode, rule: DiskRule) -> HostFaultHandle:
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

    async def set_resources(self, node: LocalNode, rule: ResourceRule) -> HostFaultHandle:
        name = node.placement.name
        if rule.files and node.incarnation is None:
            no_process = skipped(f"{name} has no process to open files")
            return inactive_handle(no_process)

        meter = EffectCounter()

        async def begin() -> Evidence:
            proofs = []
            for state in states():
                asked, reply = node.incarnation, await self._send_state(node, state)
                meter.begin(node.final_counters, asked, reply and reply["met"])
                proofs.append(readback_evidence.limit_applied(name, state, reply))
            return readback_evidence.weakest(proofs)

        async def end() -> Evidence:
            proofs, affected = [], Counter[str]()
            for state in states():
                asked, reply = node.incarnation, await self._send_state(node, state)
                affected = meter.end(node.final_counters, asked, reply and reply["met"])
                proofs.append(readback_evidence.limit_removed(name, rule, state["what"], reply))
            effect = fault_effect_reports.limit_effect(rule, name, affected)
            return replace(readback_evidence.weakest(proofs), effect=effect)

        def states() -> list[State]:
            """Return the current states that the rule affects."""
            host_rules = node.host_rules
            kinds = (
                (rule.files, host_rules.files),
                (rule.memory is not None, host_rules.memory),
                (rule.cpu is not None, host_rules.cpu),
            )
            return [state() for applies, state in kinds if applies]

        return await inject(node.host_rules.resources, rule, begin, end)

    async def cut_power(
        self, node: LocalNode, store: Path, pattern: str | None, chosen: ChosenOutcome | None
    ) -> Evidence:
        """Discard the unsynced writes of a node that is down."""
        name = node.placement.name
        if node.incarnation is not None:
            return skipped(
                f"{name} is running; only a node that is down can lose its unsynced writes"
            )
        data, ready = node.placement.data, self.ready[name]
        loss = await asyncio.to_thread(roll_back, data, store, pattern, "", chosen, ready)
        return readback_evidence.power_cut(name, loss)

    async def flip_bits(self, node: LocalNode, pattern: str, count: int) -> Evidence:
        spared = await self._matching_code(node, pattern)
        flip_files = partial(flip, node.placement.data, spared=spared)
        evidence = self._flips.flip(node.placement, pattern, count, flip_files)
        return file_damage.with_spared(evidence, spared)

    async def damage_files(
        self, node: LocalNode, pattern: str, damage: Damage, draw: Random
    ) -> Evidence:
        place, spared = node.placement, await self._matching_code(node, pattern)
        changes = await asyncio.to_thread(
            file_damage.damage, place.data, pattern, damage, draw, spared=spared
        )
        evidence = file_damage.damage_evidence(place.name, pattern, changes)
        return file_damage.with_spared(evidence, spared)

    async def _matching_code(self, node: LocalNode, pattern: str) -> frozenset[str]:
        data, ready = node.placement.data, self.ready[node.placement.name]
        return await asyncio.to_thread(file_damage.matching_code, data, pattern, ready)

    async def _send_state(self, node: LocalNode, state: State) -> State | None:
        """Send a state to the node supervisor. Return None if the node has no running process."""
        if node.incarnation is None:
            return None
        return await self._supervisor.request(node.incarnation, "host_fault", state=state)
