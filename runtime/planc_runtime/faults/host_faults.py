"""Injection of clock, disk, resource and DNS faults on a node's host."""

from __future__ import annotations

from random import Random
from typing import Any

from planc_runtime.errors import NotSupported
from planc_runtime.faults.file_damage import DAMAGES
from planc_runtime.faults.handle import CallbackHandle
from planc_runtime.faults.interfaces import FaultTarget, FaultTopology
from planc_runtime.interfaces.backend import (
    DamagesFiles,
    FaultHandle,
    HasClocks,
    HasDisks,
    HasNames,
    HasResources,
)
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule

CLOCKS = frozenset({"skew", "jump", "drift"})
DISKS = frozenset({"fill_disk", "slow_disk", "fail_fsync"})
RESOURCES = frozenset({"limit_memory", "throttle_cpu", "exhaust_files"})


async def apply_host_fault(
    kind: str, node: FaultTarget, amounts: dict[str, Any], topology: FaultTopology, rng: Random
) -> FaultHandle:
    """Apply a fault to one node's host. Raises NotSupported if the world cannot.

    Jitter (`by 50ms +/- 10ms`) is drawn separately for each host.
    """
    world, name = topology.world, node.machine
    if spread := amounts.get("jitter"):
        amounts = {**amounts, "by": max(0.0, amounts["by"] + rng.uniform(-spread, spread))}
    if kind in CLOCKS and isinstance(world, HasClocks):
        return await world.set_clock(name, clock_rule(kind, amounts))
    if kind in DISKS and isinstance(world, HasDisks):
        return await world.set_disk(name, disk_rule(kind, amounts))
    if kind in RESOURCES and isinstance(world, HasResources):
        return await world.set_resources(name, resource_rule(kind, amounts))
    if kind == "fail_names" and isinstance(world, HasNames):
        return await world.fail_names(name)
    if kind == "flip_bits" and isinstance(world, HasDisks):
        pattern, count = str(amounts["pattern"]), int(amounts["count"])
        return CallbackHandle(await world.flip_bits(name, pattern, count))
    if kind in DAMAGES and isinstance(world, DamagesFiles):
        damage = DAMAGES[kind]
        return CallbackHandle(await world.damage_files(name, str(amounts["pattern"]), damage, rng))
    raise NotSupported(world.name, kind.replace("_", " "))


def clock_rule(kind: str, amounts: dict[str, Any]) -> ClockRule:
    by = float(amounts["by"])
    return ClockRule(drift=by) if kind == "drift" else ClockRule(offset=by)


def disk_rule(kind: str, amounts: dict[str, Any]) -> DiskRule:
    match kind:
        case "fill_disk":
            return DiskRule(full=True)
        case "slow_disk":
            return DiskRule(delay=float(amounts["by"]))
        case _:
            return DiskRule(fail_sync=True)


def resource_rule(kind: str, amounts: dict[str, Any]) -> ResourceRule:
    match kind:
        case "limit_memory":
            return ResourceRule(memory=int(amounts["size"]))
        case "throttle_cpu":
            return ResourceRule(cpu=float(amounts["share"]))
        case _:
            return ResourceRule(files=True)
