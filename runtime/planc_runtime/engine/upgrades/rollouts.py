"""Executor of `roll out`, and of `upgrade` and `roll back` for clusters of pods.

The controller of the pods decides their order and pace. One fault spans the whole rollout.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import plain, render_template, render_templates
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.engine.upgrades.version_builder import name_of_version
from planc_runtime.errors import CannotRun, Inconclusive, NotSupported, StepFailed
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.faults.statement_completion_tracker import StatementOccurrence
from planc_runtime.interfaces.container import Container
from planc_runtime.interfaces.fault_evidence import Evidence, InjectionStatus, indeterminate
from planc_runtime.interfaces.targets import PodChange, RollsOut
from planc_runtime.plan.statements.upgrades import Upgrade, Version
lazy from planc_host.polling import poll_async
lazy from planc_runtime.engine.startup.target_rendering import render_release

_FOLLOW_TIMEOUT = 10.0
"""Seconds for the engine to notice a pod that its controller reports as ready."""
_POLL = 0.05


@dataclass(frozen=True, slots=True)
class _Revision:
    name: str
    settings: Mapping[str, Any]
    change: PodChange
    """Its differences from the pods that the scenario started with."""


@dataclass(slots=True)
class _RolloutHandle:
    evidence: Evidence

    async def heal(self) -> Evidence:
        return self.evidence


@dataclass(frozen=True, slots=True)
class Rollouts:
    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    faults: ActiveFaults
    waiter: StartWaiter
    on_injected: Callable[[ActiveFault], Awaitable[None]]
    _revisions: dict[str, list[_Revision]] = field(default_factory=dict)
    """The revisions of each cluster that `roll back` has not undone, oldest first."""

    async def perform(
        self, upgrade: Upgrade, nodes: Sequence[ClusterNode], entry: StatementOccurrence
    ) -> None:
        """Roll out whole clusters, one after another. Raises StepFailed or NotSupported."""
        world = self.topology.world
        if not isinstance(world, RollsOut) or not all(node.external for node in nodes):
            help = "it needs a cluster with `statefulset` or `deployment`, on kubernetes"
            raise NotSupported(
                world.name, f"replace these nodes: `{upgrade.describe()}`", help=help
            )
        clusters = {node.cluster: self.topology.nodes_of(node.cluster) for node in nodes}
        if sum(map(len, clusters.values())) > len(set(nodes)):
            raise self._unsupported("roll out only some pods", "name the whole cluster")
        if upgrade.at_once or upgrade.every is not None:
            help = "the controller's update strategy decides it; remove `every` and `all at once`"
            raise self._unsupported("set the pace of a rollout", help)
        for name, members in clusters.items():
            entry.progress = f"the rollout of {name} had not finished"
            await self._roll_out(world, upgrade, members)

    async def _roll_out(
        self, world: RollsOut, upgrade: Upgrade, nodes: Sequence[ClusterNode]
    ) -> None:
        first = nodes[0]
        original = _Revision(first.version, first.settings, PodChange())
        revisions = self._revisions.setdefault(first.cluster, [original])
        old = revisions[-1]
        if upgrade.version is not None:
            new = self._next_revision(first, revisions, upgrade.version)
            if new.change == old.change:
                why = f"it changes nothing: {first.cluster} would keep its pods and chart values"
                self.faults.miss(upgrade, why)
                return
            revisions.append(new)
        elif upgrade.kind == "roll_back":
            if len(revisions) == 1:
                self.faults.miss(upgrade, f"no upgrade of {first.cluster} is left to roll back")
                return
            revisions.pop()
        await self._replace_pods(world, upgrade, nodes, revisions[-1])

    async def _replace_pods(
        self, world: RollsOut, upgrade: Upgrade, nodes: Sequence[ClusterNode], new: _Revision
    ) -> None:
        since = self.context.now()
        handle = _RolloutHandle(
            indeterminate(f"the rollout of {nodes[0].cluster} has not finished")
        )
        fault = self.faults.enter(upgrade, nodes, [handle], since)
        is_new_version = upgrade.kind != "rollout"
        try:
            await self.on_injected(fault)
            if is_new_version:
                for node in nodes:
                    node.emit_version()
            handle.evidence = await world.roll_out([node.machine for node in nodes], new.change)
            await run_concurrently(map(self._wait_ready, nodes))
            if is_new_version:
                for node in nodes:
                    node.version, node.settings = new.name, new.settings
                    node.emit_version()
        except StepFailed as error:
            for other in self.faults.all:
                overlaps = other.record.end is None or other.record.end > since
                if (
                    other is not fault
                    and overlaps
                    and other.record.hold is not InjectionStatus.SKIPPED
                ):
                    cause = f"`{other.record.name}` may have prevented it"
                    raise Inconclusive(f"inconclusive: {error.message}, but {cause}") from None
            raise
        finally:
            await self.faults.heal(fault)

    async def _wait_ready(self, node: ClusterNode) -> None:
        """Wait for the plan's own probe, which may be stricter than that of the pod."""
        now = self.context.now
        await poll_async(
            lambda: node.running, deadline=now() + _FOLLOW_TIMEOUT, every=_POLL, clock=now
        )
        try:
            if not node.held_down:
                await self.waiter.wait_ready(node)
        except CannotRun as error:
            raise StepFailed(f"after the rollout, {error.message}", help=error.help) from None

    def _next_revision(
        self, node: ClusterNode, revisions: Sequence[_Revision], changes: Version
    ) -> _Revision:
        scope, old = self.context.scope(), revisions[-1]
        image = changes.image
        if changes.service is not None:
            image = changes.service.container and changes.service.container.image
        if changes.build is not None or changes.args or (changes.service and image is None):
            help = 'push the new version to a registry, and write `to image "NAME"`'
            raise self._unsupported("upgrade pods to anything but an image", help)
        change = replace(
            old.change,
            image=old.change.image if image is None else render_template(image, scope),
            env={**old.change.env, **render_templates(changes.env, scope)},
        )
        settings = {**old.settings, **{k: plain(v, scope) for k, v in changes.params.items()}}
        if changes.params:
            assert node.declaration is not None
            if node.declaration.release is None or node.declaration.release.chart is None:
                help = (
                    "use the parameter in the `values` of a `chart`, or set a variable with `env`"
                )
                raise self._unsupported("change a parameter of pods without a chart", help)
            initial, release = (
                render_release(node.declaration, each, self.config, scope)
                for each in (revisions[0].settings, settings)
            )
            change = replace(change, release=None if release == initial else release)
        service = changes.service or node.service
        if changes.image is not None:
            service = replace(service, container=Container(image=change.image))
        return _Revision(name_of_version(node, service, changes, scope), settings, change)

    def _unsupported(self, what: str, help: str) -> NotSupported:
        return NotSupported(self.topology.world.name, what, help=help)
