"""The engine's part in sharing a sandboxed node's `setup once` between the scenarios of a run."""

import os
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.monitor.status_poller import Observer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import commands_in, render_argv
from planc_runtime.engine.nodes.topology import OBSERVER, Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.scenario_folder import FILES
from planc_runtime.engine.startup.launch_settings import template_variables
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.usercode.dispatcher import UserCode
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.setups import ReplayRole, SetupStep, SharedSetup, SharesSetups
from planc_runtime.plan.location import SourceLocation
from planc_vocabulary.scenario_facts import Feature
lazy from planc_runtime.databases.server_memory import loss_in_restart


@dataclass(frozen=True, slots=True)
class SetupSharing:
    config: ScenarioConfig
    topology: Topology
    user_code: UserCode
    observer: Observer
    executor: CallExecutor
    waiter: StartWaiter

    def applies_to(self, node: ClusterNode) -> bool:
        world = self.topology.world
        return isinstance(world, SharesSetups) and node.service.sandbox and not node.spare

    async def share(
        self,
        node: ClusterNode,
        steps: Sequence[SetupStep],
        arguments: Sequence[str],
        execute: Callable[[], Awaitable[None]],
    ) -> None:
        """Execute a node's first `setup` commands, unless another scenario has done so."""
        world, options = self.topology.world, self.config.options
        assert isinstance(world, SharesSetups)
        assert node.launch is not None
        assert options.setup_copies is not None
        waiting = self.topology.dependants_of(node.cluster) - {node.cluster}
        others = [
            other
            for other in sorted(self.topology.nodes(), key=lambda other: other.machine)
            if other is not node and not other.spare and other.cluster not in waiting
        ]
        builds = sorted(self.config.builds.services.values())
        preparations = [self._preparation(other) for other in others if other.usable.is_set()]
        facts = self.config.root, builds, sorted(self.topology.mocks), preparations
        setup = SharedSetup(
            folder=options.setup_copies,
            run_id=options.run_id,
            replay=self._replay_role(),
            modules=Path(self.config.declaration.body.__code__.co_filename).parent,
            files_folder=(self.config.folder / FILES).absolute(),
            host=node.machine,
            launch=node.launch,
            steps=steps,
            arguments=arguments,
            dependencies={other.machine: other.launch for other in others if other.launch},
            facts=ascii(facts),
            obstacle=self._obstacle(node, others),
            execute=execute,
            loss_in_restart=self._loss_in_restart,
            hiding_restart=self._hiding_restart,
        )
        await world.share_setup(setup)

    def _replay_role(self) -> ReplayRole | None:
        options = self.config.options
        if Feature.OVERLAPS not in self.config.declaration.facts.features or options.stack > 1:
            return None
        return ReplayRole.REPLAYS if options.calls else ReplayRole.PROVIDES

    def _obstacle(self, node: ClusterNode, others: Sequence[ClusterNode]) -> str:
        """A copy would undo the work of another node, and that node would notice the restart."""
        dependencies = self.topology.dependencies
        for other in others:
            if other.cluster in self.topology.ready_at:
                return f"the scenario may have used {other.display_name} already"
            is_awaited = (node.cluster, other.cluster) in dependencies and other.usable.is_set()
            uses_others = any(user == other.cluster for user, _ in dependencies)
            if not is_awaited or uses_others or other.service.sandbox:
                return f"{other.display_name} may use the same servers or files meanwhile"
        return ""

    async def _loss_in_restart(self, host: str) -> str:
        arguments = (self.topology.node_on(host),)
        try:
            check = f"{loss_in_restart.__module__}:{loss_in_restart.__name__}"
            return str(await self.user_code.call(check, arguments, host=OBSERVER))
        except StepFailed:
            return "does not say what it keeps in its memory"

    @asynccontextmanager
    async def _hiding_restart(self, host: str) -> AsyncIterator[None]:
        node = self.topology.node_on(host)
        async with self.observer.unwatched(node):
            # The connections of `after ready` would not survive.
            await self.executor.close()
            size = node.logged_before = node.log.size()
            yield
            self.waiter.supervisor.watch(node)
            await self.waiter.readiness.wait_ready(node)
            # A check of the log must not find the shutdown.
            os.truncate(node.log_path, size)
            node.logged_before = 0

    def _preparation(self, node: ClusterNode) -> object:
        """Identify what has filled a node: its `setup` commands and its `after ready` steps."""
        assert node.launch is not None
        scope = self.waiter.context.scope().with_names(**template_variables(node, node.launch.info))
        commands = [render_argv(command, scope) for command in commands_in(node.service.setup)]
        blocks = [node.service.after_ready]
        if node.declaration is not None:
            blocks.append(node.declaration.after_ready)
        # Each plan's module has its own copy of a library, so only the plan's lines are comparable.
        lines = {
            str(self.config.line(SourceLocation(block.__code__.co_filename, line)))
            for block in filter(None, blocks)
            for _, _, line in block.__code__.co_lines()
            if line is not None
        }
        texts = ascii((commands, node.launch.info.params)).replace(str(node.placement.data), "")
        return texts, sorted(lines)
