"""Clock, disk and resource faults for local nodes, verified by reading values back."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Hashable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, TypeAlias

from planc_runtime.backend_support import fault_effects
from planc_runtime.interfaces.fault_evidence import Evidence, skipped
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule
from planc_runtime.linux.host_faults import readback_evidence
from planc_runtime.linux.host_faults.active_rules import State
from planc_runtime.linux.host_faults.bit_flips import Flips
from planc_runtime.linux.host_faults.effect_counter import Meter
from planc_runtime.linux.host_faults.fault_handle import MachineLease, lay, on_nothing
from planc_runtime.linux.host_faults.power_loss import cut

if TYPE_CHECKING:
    from planc_runtime.backends.local.node import LocalNode
    from planc_runtime.linux.supervisor.client import Control, Incarnation

Asked: TypeAlias = "tuple[Incarnation | None, State | None]"


class Machines:
    """The injector of host faults for one local world."""

    def __init__(self, control: Control, seed: int) -> None:
        self._control = control
        self._flips = Flips(seed)

    async def set_clock(self, node: LocalNode, rule: ClockRule) -> MachineLease:
        rules = node.machine.clocks

        async def tell() -> Evidence:
            state = node.machine.clock()
            _, reply = await self._tell(node, state)
            return readback_evidence.of_clock(node.placement.name, state, reply)

        return await lay(rules, rule, tell)

    async def set_disk(self, node: LocalNode, rule: DiskRule) -> MachineLease:
        meter = _NodeMeter(node)

        async def begin() -> Evidence:
            asked = await self._tell(node, node.machine.disk())
            meter.begin(asked)
            return readback_evidence.of_disk_begun(node.placement.name, rule, asked[1])

        async def end() -> Evidence:
            asked = await self._tell(node, node.machine.disk())
            return readback_evidence.of_disk_healed(node.placement.name, rule, meter.end(asked))

        return await lay(node.machine.disks, rule, begin, end)

    async def set_resources(self, node: LocalNode, rule: ResourceRule) -> MachineLease:
        name = node.placement.name
        if rule.files and node.life is None:
            nobody = skipped(f"{name} has no process to open files")
            return on_nothing(nobody)

        meter = _NodeMeter(node)

        async def begin() -> Evidence:
            proofs = []
            for state in states():
                asked = await self._tell(node, state)
                meter.begin(asked)
                proofs.append(readback_evidence.of_limit(name, state, asked[1]))
            return readback_evidence.together(proofs)

        async def end() -> Evidence:
            proofs, met = [], Counter[str]()
            for state in states():
                asked = await self._tell(node, state)
                met = meter.end(asked)
                proofs.append(readback_evidence.of_relief(name, rule, state["what"], asked[1]))
            effect = fault_effects.of_limits(rule, name, met)
            return replace(readback_evidence.together(proofs), effect=effect)

        def states() -> list[State]:
            """Return the current states that the rule affects."""
            machine = node.machine
            kinds = (
                (rule.files, machine.files),
                (rule.memory is not None, machine.memory),
                (rule.cpu is not None, machine.cpu),
            )
            return [state() for concerned, state in kinds if concerned]

        return await lay(node.machine.resources, rule, begin, end)

    async def cut_power(self, node: LocalNode, store: Path) -> Evidence:
        """Discard the unsynced writes of a node that is down."""
        name = node.placement.name
        if node.life is not None:
            return skipped(
                f"{name} is running; only a node that is down can lose its unsynced writes"
            )
        loss = await asyncio.to_thread(cut, node.placement.data, store)
        return readback_evidence.of_cut(name, loss)

    async def flip_bits(self, node: LocalNode, pattern: str, count: int) -> Evidence:
        return self._flips.flip(node.placement, pattern, count)

    async def _tell(self, node: LocalNode, state: State) -> Asked:
        """Send a state to the node supervisor, and return the incarnation and its response.

        The response is None if the node has no running process.
        """
        life = node.life
        if life is None:
            return None, None
        return life, await self._control.ask(life, "machine", state=state)


class _NodeMeter:
    """The effect counters of a node since a fault started, as its supervisors report them."""

    def __init__(self, node: LocalNode) -> None:
        self._node = node
        self._meter = Meter()

    def begin(self, asked: Asked) -> None:
        self._meter.begin(self._ended(), *_counts(asked))

    def end(self, asked: Asked) -> Counter[str]:
        return self._meter.end(self._ended(), *_counts(asked))

    def _ended(self) -> dict[Hashable, dict[str, int]]:
        return {life: life.ended.result().syncs for life in self._node.lives if life.ended.done()}


def _counts(asked: Asked) -> tuple[Incarnation | None, dict[str, int] | None]:
    life, reply = asked
    return life, None if reply is None else reply["met"]
