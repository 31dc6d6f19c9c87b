"""Executor of `upgrade` and `roll back`.

Each replacement is recorded as a fault, from the stop of the old version until the new one is
ready. Time windows, controls and evidence therefore treat it like a restart.
"""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial

from planc_runtime.backend_support.fault_handles import CallbackHandle
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.node_version import NodeVersion
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.startup.start_order import clusters_in
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.engine.upgrades.rollouts import Rollouts
from planc_runtime.engine.upgrades.version_builder import VersionBuilder
from planc_runtime.errors import CannotRun, Inconclusive, PlancError, StepFailed
from planc_runtime.faults.active_fault_registry import (
    ActiveFault,
    ActiveFaults,
    uninterruptible,
)
from planc_runtime.faults.fault_division import by_node
from planc_runtime.faults.fault_target import FaultTarget
from planc_runtime.faults.process_faults import UP
from planc_runtime.faults.statement_completion_tracker import StatementOccurrence
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, installed, skipped
from planc_runtime.plan.statements.actions import Action
from planc_runtime.plan.statements.upgrades import Upgrade, upgrades_in
from planc_vocabulary.faults import HEALED_BY_START, VERSION_CHANGES
lazy from planc_runtime.engine.nodes.start_report import describe_start

Replacements = Mapping[ClusterNode, NodeVersion]
_HEAL_TIMEOUT = 30.0
"""Seconds to wait for the end of faults that may keep a new version from getting ready."""


@dataclass(frozen=True, slots=True)
class Upgrader:
    topology: Topology
    context: EvalContext
    faults: ActiveFaults
    versions: VersionBuilder
    waiter: StartWaiter
    on_injected: Callable[[ActiveFault], Awaitable[None]]
    rollouts: Rollouts
    _upgraded_clusters: set[str] = field(default_factory=set)

    async def prepare(self, actions: Sequence[Action]) -> None:
        """Build and pull the images of a block's upgrades, so that its timeline need not wait."""
        for upgrade in upgrades_in(actions):
            changes = upgrade.version
            if changes and (changes.image is not None or changes.build or changes.args):
                for cluster in sorted(clusters_in(upgrade.targets)):
                    # The statement reports the error, if it is reached and concerns this node.
                    with contextlib.suppress(PlancError, IndexError):
                        if not (node := self.topology.nodes_of(cluster)[0]).external:
                            await self.versions.build(node, changes)

    async def perform(
        self,
        upgrade: Upgrade,
        targets: Sequence[FaultTarget],
        every: float | None,
        entry: StatementOccurrence,
    ) -> None:
        """Replace nodes and wait until they are ready. Raises StepFailed if one never is."""
        nodes = [self.topology.node_on(target.machine) for target in targets]
        if upgrade.kind == "rollout" or any(node.external for node in nodes):
            await self.rollouts.perform(upgrade, nodes, entry)
            return
        found = {node: new for node in nodes if (new := await self._next_version(node, upgrade))}
        for spare in [node for node in found if not node.starts]:
            self._switch(spare, found.pop(spare), upgrade)
        if not found:
            self.faults.miss(upgrade, _why_nothing_changes(nodes, upgrade))
        batches = [found] if upgrade.at_once and found else [{n: v} for n, v in found.items()]
        for done, batch in enumerate(batches):
            began = self.context.now()
            waiting = ", ".join(node.display_name for node in batch)
            entry.progress = f"the new version of {waiting} was not ready yet"
            await self._replace(batch, upgrade)
            if every is not None and done + 1 < len(batches):
                entry.progress = f"it had reached {done + 1} of {len(batches)} nodes"
                await asyncio.sleep(max(0.0, began + every - self.context.now()))

    async def _next_version(self, node: ClusterNode, upgrade: Upgrade) -> NodeVersion | None:
        """Return the version that a node gets, or None if the statement does not change it."""
        if upgrade.version is None:
            return node.earlier_versions[-1] if node.earlier_versions else None
        new = await self.versions.build(node, upgrade.version)
        return new if await self.versions.differs(node, new) else None

    async def _replace(self, batch: Replacements, upgrade: Upgrade) -> None:
        injected: list[ActiveFault] = []
        try:
            # A block that ends meanwhile must not leave a node stopped.
            await uninterruptible(self._restart(batch, upgrade, injected))
            await run_concurrently(self._wait_ready(node, injected[0]) for node in batch)
        finally:
            for fault in injected:
                await self.faults.heal(fault)

    async def _restart(
        self, batch: Replacements, upgrade: Upgrade, injected: list[ActiveFault]
    ) -> None:
        since = self.context.now()
        stopped = await asyncio.gather(*(self._stop(n, new, upgrade) for n, new in batch.items()))
        injected.append(self.faults.enter(upgrade, list(batch), stopped, since, by_node))
        await self.on_injected(injected[0])
        try:
            await self._end_outages(batch)
            await run_concurrently(node.start() for node in batch if node.state not in UP)
        except CannotRun as error:
            message = f"the new version could not be started: {error.message}"
            raise StepFailed(message, help=error.help) from None

    async def _end_outages(self, batch: Replacements) -> None:
        """End the faults that keep some nodes down, as `start` does."""
        await self.faults.heal_of(batch, HEALED_BY_START.difference(VERSION_CHANGES))

    async def _stop(self, node: ClusterNode, new: NodeVersion, upgrade: Upgrade) -> CallbackHandle:
        old = node.version
        # The healing of another fault may start the node again while it is being stopped.
        while node.state in UP or node.restarting:
            if (await node.stop()).hold is InjectionStatus.INDETERMINATE:
                raise CannotRun(f"{node.display_name} could not be stopped for its upgrade")
        node.forget()
        self._switch(node, new, upgrade)
        evidence = installed(f"{node.display_name} changed from {old} to {new.name}")
        return CallbackHandle(evidence, partial(_outcome, node))

    def _switch(self, node: ClusterNode, new: NodeVersion, upgrade: Upgrade) -> None:
        if node.cluster not in self._upgraded_clusters:
            self._upgraded_clusters.add(node.cluster)
            for each in self.topology.nodes_of(node.cluster):
                each.emit_version()
        if upgrade.version is not None:
            node.earlier_versions.append(node.current_version())
        else:
            del node.earlier_versions[-1:]
        node.switch_version(new)

    async def _wait_ready(self, node: ClusterNode, own: ActiveFault) -> None:
        """Wait until the new version is ready. Another fault earns it another attempt."""
        while not node.held_down:
            began = self.context.now()
            try:
                await self.waiter.wait_replaced(node)
                return
            except CannotRun as error:
                others = self._faults_since(began, own)
                message = (
                    f"{node.display_name} did not get ready as {node.version}: {error.message}"
                )
                exited = node.state not in UP and not node.killed and not node.restarting
                if not others or exited:
                    raise StepFailed(message, help=error.help or describe_start(node)) from None
            await self._wait_healed(node, others, message)

    async def _wait_healed(
        self, node: ClusterNode, faults: Sequence[ActiveFault], message: str
    ) -> None:
        """Wait until faults have ended and the node runs. Raises Inconclusive if they persist."""
        deadline = self.context.now() + _HEAL_TIMEOUT
        while not node.held_down:
            active = [each for each in faults if each.record.end is None]
            if not active and not node.killed:
                return
            if self.context.now() > deadline:
                name = (active or faults)[0].record.name
                raise Inconclusive(f"inconclusive: {message}, but `{name}` may have prevented it")
            await self.context.observed()

    def _faults_since(self, moment: float, own: ActiveFault) -> list[ActiveFault]:
        return [
            fault
            for fault in self.faults.all
            if fault is not own
            and fault.record.hold is not InjectionStatus.SKIPPED
            and (fault.record.end is None or fault.record.end > moment)
        ]


async def _outcome(node: ClusterNode) -> Evidence:
    if node.running or node.completed:
        return installed(f"{node.display_name} runs {node.version}")
    return skipped(f"{node.display_name} is {node.state.value}")


def _why_nothing_changes(nodes: Sequence[ClusterNode], upgrade: Upgrade) -> str:
    names = ", ".join(node.display_name for node in nodes)
    if not any(node.starts for node in nodes):
        return f"{names} never ran"
    if upgrade.version is None:
        return f"no upgrade of {names} is left to roll back"
    return f"it changes nothing: {names} would run the same program with the same settings"
