"""Injection of network, clock, disk, process and resource faults into a simulated cluster.

It has one method per optional backend capability.
"""

import random
import signal
from collections import Counter
from dataclasses import replace
from pathlib import Path
from typing import Any

from planc_host.platform_support import ON_LOCAL
from planc_runtime.backend_support import fault_effect_reports
from planc_runtime.backend_support.file_damage import damage as damaged
from planc_runtime.backend_support.file_damage import damage_evidence
from planc_runtime.backend_support.unsynced_changes import with_changes
from planc_runtime.backends.sim.faults.fault_handles import (
    SimFaultHandle,
    impair_links,
    skipped_fault,
)
from planc_runtime.backends.sim.host import Host
from planc_runtime.backends.sim.networking.tcp_transport import StreamTransport
from planc_runtime.backends.sim.processes.node_process_lifecycle import Incarnation
from planc_runtime.backends.sim.storage.disk import Disk
from planc_runtime.errors import NotSupported, StepFailed
from planc_runtime.interfaces.backend import Damage, FaultHandle
from planc_runtime.interfaces.fault_evidence import Evidence, indeterminate, installed, skipped
from planc_runtime.interfaces.fault_rules import (
    ClockRule,
    DiskRule,
    LinkRule,
    Pairs,
    Ports,
    ResourceRule,
)
from planc_vocabulary.disk_outcomes import ChosenOutcome
from planc_vocabulary.faults import FAULTS
from planc_vocabulary.phrases import first_few
lazy from planc_runtime.backends.sim.networking.network import Network
lazy from planc_runtime.backends.sim.node import SimNode
lazy from planc_runtime.backends.sim.scheduling.event_loop import SimLoop

FULL_SPEED = 50e-6
"""The CPU time in seconds that one callback is assumed to need, for `throttle cpu`."""

_LIMIT_COUNTERS = ("starved", "stopped")
CAPABILITIES = frozenset(
    {kind for kind, row in FAULTS.items() if row.on_sim and row.on_sim.fit != "not possible"}
    | {"probe", "at_step", "retransmit", "on_port"}
)


class FaultMixin:
    """The fault injection methods of SimWorld."""

    loop: SimLoop
    network: Network
    seed: str
    _nodes: dict[str, SimNode]
    _fault_handles: list[SimFaultHandle]

    def _known(self, node: str) -> SimNode:
        try:
            return self._nodes[node]
        except KeyError:
            raise StepFailed(f"there is no node {node!r}") from None

    def _keep(self, handle: SimFaultHandle) -> SimFaultHandle:
        self._fault_handles.append(handle)
        return handle

    async def pause(self, node: str) -> FaultHandle:
        """Pause a process. The kernel keeps receiving data for it."""
        incarnation = self._known(node).running
        if incarnation is None:
            return skipped_fault(skipped(f"{node} was already {self._known(node).state.value}"))
        started_at = self.loop.now
        incarnation.pause()
        proof = f"process {incarnation.pid} of {node} paused at {started_at:.3f} s"
        return self._keep(
            SimFaultHandle(
                installed(proof, pid=incarnation.pid), lambda: self._resume(incarnation, started_at)
            )
        )

    async def send_signal(self, node: str, name: str) -> Evidence:
        """Call the node's handler for a signal, or take the default action."""
        incarnation = self._known(node).running
        if incarnation is None:
            return skipped(f"{node} was already {self._known(node).state.value}")
        incarnation.signal(signal.Signals[f"SIG{name}"])
        return installed(
            f"process {incarnation.pid} of {node} was sent SIG{name}", pid=incarnation.pid
        )

    async def crash_child(self, node: str) -> Evidence:
        return skipped(f"{node} is simulated, so it has no child process")

    async def count_children(self, node: str) -> int:
        return 0

    async def count_connections(self, node: str) -> int:
        incarnation = self._known(node).running
        resources = incarnation.resources if incarnation else ()
        return sum(isinstance(each, StreamTransport) for each in resources)

    def _resume(self, incarnation: Incarnation, started_at: float) -> Evidence:
        duration = self.loop.now - started_at
        if incarnation.dead:
            return skipped(
                f"process {incarnation.pid} of {incarnation.name} ended while it was paused"
            )
        held = len(incarnation.held)
        incarnation.resume()
        return installed(
            f"process {incarnation.pid} of {incarnation.name} resumed after {duration:.3f} s; "
            f"{held} callbacks had waited",
            callbacks=held,
            seconds=duration,
        )

    async def impair(self, pairs: Pairs, rule: LinkRule) -> FaultHandle:
        return self._keep(impair_links(self.network, pairs, rule))

    async def impair_port(self, pairs: Pairs, rule: LinkRule, ports: Ports) -> FaultHandle:
        return self._keep(impair_links(self.network, pairs, rule, ports))

    async def set_clock(self, node: str, rule: ClockRule) -> FaultHandle:
        host = self._known(node).host
        clock = host.clock
        clock.offset += rule.offset
        self._drift(host, rule.drift)
        before = clock.reads

        def undo() -> Evidence:
            effect = fault_effect_reports.clock_effect(node, clock.reads - before)
            clock.offset -= rule.offset
            self._drift(host, -rule.drift)
            return replace(self._clock_proof(host), effect=effect)

        return self._keep(SimFaultHandle(self._clock_proof(host), undo))

    def _drift(self, host: Host, change: float) -> None:
        if change:
            drift = host.clock.drift + change
            drift = 0.0 if abs(drift) < 1e-12 else drift
            self.loop.retime(host, lambda: host.clock.set_drift(drift, self.loop.now))

    def _clock_proof(self, host: Host) -> Evidence:
        now, clock = self.loop.now, host.clock
        skew = clock.wall(now) - self.loop.controller.host.clock.wall(now)
        return installed(
            f"wall clock of {host.name} read at {now:.3f} s: {skew:+.3f} s, drift"
            f" {clock.drift:+.2%}",
            offset=skew,
            drift=clock.drift,
        )

    async def set_disk(self, node: str, rule: DiskRule) -> FaultHandle:
        disk = self._known(node).host.disk
        before = dict(disk.counts)
        disk.add(rule)

        def undo() -> Evidence:
            disk.remove(rule)
            self._known(node).host.healed_at = self.loop.now
            counts = {name: n - before.get(name, 0) for name, n in sorted(disk.counts.items())}
            effect = fault_effect_reports.disk_effect(rule, node, counts)
            description = f"disk of {node} healed at {self.loop.now:.3f} s: {effect.summary}"
            return replace(_qualify_evidence(disk, installed(description, **counts)), effect=effect)

        described = fault_effect_reports.describe_disk_rule(rule)
        proof = f"disk of {node} since {self.loop.now:.3f} s: {described}"
        return self._keep(SimFaultHandle(installed(proof), undo))

    async def lose_unsynced(self, node: str) -> Evidence:
        """Simulate a power loss on a host whose node is down; see `HasDisks`."""
        return await self.lose_unsynced_in(node, None)

    async def flush_disk(self, node: str) -> None:
        self._known(node).host.disk.sync_all()

    async def lose_unsynced_in(self, node: str, pattern: str | None) -> Evidence:
        return await self.lose_unsynced_partly(node, pattern, None)

    async def lose_unsynced_partly(
        self, node: str, pattern: str | None, chosen: ChosenOutcome | None
    ) -> Evidence:
        target = self._known(node)
        if target.running is not None:
            return skipped(
                f"{node} is running; only a node that is down can lose its unsynced writes"
            )
        lost = target.host.disk.lose_unsynced(pattern, chosen)
        if target.host.disk.unmodelled:
            reasons = first_few(target.host.disk.unmodelled, _MAX_SHOWN, separator="; ")
            refusal = NotSupported(
                "sim",
                f"model a power cut of node {node!r}: {reasons}",
                help=f"run the plan with {ON_LOCAL}, which sees every system call",
            )
            self.loop.refused.append(refusal)
            raise refusal
        cut = installed(
            f"{node} lost {lost.bytes} unsynced bytes in {lost.files} files and"
            f" {lost.names} names that no directory sync had made durable",
            files=lost.files,
            bytes=lost.bytes,
            names=lost.names,
        )
        cut = _qualify_evidence(target.host.disk, cut)
        return with_changes(cut, node, lost)

    async def flip_bits(self, node: str, glob: str, count: int) -> Evidence:
        disk = self._known(node).host.disk
        draw = random.Random(f"{self.seed}/{node}/bits/{disk.flips}")
        flipped = disk.flip_bits(glob, count, draw)
        if not flipped:
            return skipped(f"no non-empty file matches {glob!r} in the data directory of {node}")
        places = first_few((f"{name} bit {bit}" for name, bit in flipped), _MAX_SHOWN)
        return installed(f"{len(flipped)} bits flipped on {node}: {places}", flipped=flipped)

    async def damage_files(
        self, node: str, glob: str, damage: Damage, draw: random.Random
    ) -> Evidence:
        disk = self._known(node).host.disk
        changes = damaged(Path(disk.root), glob, damage, draw)
        disk.damaged(changes)
        return damage_evidence(node, glob, changes)

    async def set_resources(self, node: str, rule: ResourceRule) -> FaultHandle:
        if rule.memory is not None:
            raise NotSupported("sim", "limit memory", help="all nodes share one interpreter")
        target = self._known(node)
        target.host.rules.append(rule)
        self._apply_resources(target)
        before = Counter(target.host.counts)

        def undo() -> Evidence:
            target.host.rules.remove(rule)
            target.host.healed_at = self.loop.now
            self._apply_resources(target)
            counts = {name: target.host.counts[name] - before[name] for name in _LIMIT_COUNTERS}
            effect = fault_effect_reports.limit_effect(rule, node, counts)
            return replace(self._resource_proof(target), effect=effect)

        return self._keep(SimFaultHandle(self._resource_proof(target), undo))

    def _apply_resources(self, target: SimNode) -> None:
        target.host.cost = callback_cost(target.host.rules)
        if target.running is not None:
            target.running.throttle(target.host.cost)

    def _resource_proof(self, target: SimNode) -> Evidence:
        host = target.host
        speed = FULL_SPEED / host.cost if host.cost else 1.0
        files = "no further file can be opened" if host.files_exhausted else "files can be opened"
        return installed(
            f"{host.name} at {self.loop.now:.3f} s: CPU at {speed:.0%}, {files}",
            cpu=speed,
            files_exhausted=host.files_exhausted,
        )

    async def fail_names(self, node: str) -> FaultHandle:
        host = self._known(node).host
        host.names_failing += 1
        before = host.counts["unresolved"]

        def undo() -> Evidence:
            host.names_failing -= 1
            host.healed_at = self.loop.now
            dns_status = "resolves names again" if host.resolves else "still cannot resolve"
            effect = fault_effect_reports.name_effect(node, host.counts["unresolved"] - before)
            return replace(
                installed(f"{node} {dns_status} at {self.loop.now:.3f} s"), effect=effect
            )

        proof = f"{node} cannot resolve names since {self.loop.now:.3f} s"
        return self._keep(SimFaultHandle(installed(proof), undo))

    async def probe(self, node: str) -> dict[str, Any]:
        incarnation = self._known(node).running
        if incarnation is None:
            return {"files": 0, "processes": 0, "tasks": 0}
        return {
            "files": len(incarnation.resources),
            "processes": 1,
            "tasks": len(self.loop.tasks_of(incarnation)),
        }


def callback_cost(rules: list[ResourceRule]) -> float:
    """Return the seconds that a callback takes under the strictest rule, or 0 at full speed."""
    shares = [rule.cpu for rule in rules if rule.cpu is not None and rule.cpu < 1.0]
    return FULL_SPEED / max(min(shares), 0.001) if shares else 0.0


_MAX_SHOWN = 4


def _qualify_evidence(disk: Disk, proof: Evidence) -> Evidence:
    """Mark a disk fault's evidence as indeterminate if some writes bypass the disk model."""
    if not disk.unseen:
        return proof
    names = ", ".join(sorted(disk.unseen))
    return indeterminate(
        f"{proof.proof}; it did not reach {names}: this Python's sqlite3 cannot use the simulated "
        "disk",
        **proof.data,
    )
