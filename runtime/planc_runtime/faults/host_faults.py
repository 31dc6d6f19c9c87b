"""Injection of clock, disk, resource and DNS faults on a node's host."""

from collections.abc import Callable
from dataclasses import replace
from random import Random
from typing import Any

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.errors import CannotRun, NotSupported
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.interfaces import FaultTopology
from planc_runtime.interfaces.backend import (
    DamagesFiles,
    FaultHandle,
    HasClocks,
    HasDisks,
    HasNames,
    HasPartialOutcomes,
    HasResources,
)
from planc_runtime.interfaces.fault_rules import ClockRule, DiskRule, ResourceRule
from planc_vocabulary.disk_outcomes import ChosenOutcome, DiskOutcome, list_outcomes, parse_outcome
from planc_vocabulary.faults import FAULTS
lazy from planc_runtime.faults.file_damage import DAMAGES

DISK_RULES: dict[str, Callable[[dict[str, Any]], DiskRule]] = {
    "fill_disk": lambda _: DiskRule(full=True),
    "fill_disk_to": lambda amounts: DiskRule(used=float(amounts["share"])),
    "fail_writes": lambda _: DiskRule(read_only=True),
    "slow_disk": lambda amounts: DiskRule(delay=float(amounts["by"])),
    "slow_reads": lambda amounts: DiskRule(read_delay=float(amounts["by"])),
    "slow_writes": lambda amounts: DiskRule(write_delay=float(amounts["by"])),
    "fail_fsync": lambda _: DiskRule(fail_sync=True),
}


async def apply_host_fault(
    kind: str, node: FaultTarget, amounts: dict[str, Any], topology: FaultTopology, rng: Random
) -> FaultHandle:
    """Apply a fault to one node's host. Raises NotSupported if the world cannot.

    Jitter (`by 50ms +/- 10ms`) is drawn separately for each host.
    """
    world, name, category = topology.world, node.machine, FAULTS[kind].category
    if spread := amounts.get("jitter"):
        amounts = {**amounts, "by": max(0.0, amounts["by"] + rng.uniform(-spread, spread))}
    if category == "clock" and isinstance(world, HasClocks):
        return await world.set_clock(name, clock_rule(kind, amounts))
    if kind in DISK_RULES and isinstance(world, HasDisks):
        rule, chosen = DISK_RULES[kind](amounts), choose_outcome(kind, amounts, topology, rng)
        return await world.set_disk(name, replace(rule, outcome=chosen.outcome) if chosen else rule)
    if category == "resources" and isinstance(world, HasResources):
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


def choose_outcome(
    kind: str, amounts: dict[str, Any], topology: FaultTopology, rng: Random
) -> ChosenOutcome | None:
    """Return the partial outcome of a disk fault, if it has one. A random one gets its number."""
    if (text := amounts.get("outcome")) is None:
        return None
    if (chosen := parse_outcome(kind, str(text))) is None:
        raise CannotRun(f"`{FAULTS[kind].form}` has no outcome `{text}`", help=list_outcomes(kind))
    if not isinstance(topology.world, HasPartialOutcomes):
        raise NotSupported(topology.world.name, f'give a disk fault the outcome "{chosen}"')
    if chosen == ChosenOutcome(DiskOutcome.RANDOM):
        return chosen._replace(number=rng.randrange(1_000_000))
    return chosen


def clock_rule(kind: str, amounts: dict[str, Any]) -> ClockRule:
    by = float(amounts["by"])
    return ClockRule(drift=by) if kind == "drift" else ClockRule(offset=by)


def resource_rule(kind: str, amounts: dict[str, Any]) -> ResourceRule:
    match kind:
        case "limit_memory":
            return ResourceRule(memory=int(amounts["size"]))
        case "throttle_cpu":
            return ResourceRule(cpu=float(amounts["share"]))
        case _:
            return ResourceRule(files=True)
