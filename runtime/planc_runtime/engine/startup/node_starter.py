"""Initial start of nodes, which runs their setup command, launches them and waits for readiness."""

import asyncio
import shlex
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from itertools import takewhile, zip_longest
from typing import TYPE_CHECKING

from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.program_lookup import program_of
from planc_runtime.engine.nodes.template_rendering import commands_in, render_argv
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.probes.node_commands import NodeCommands
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.launch_settings import template_variables, with_user
from planc_runtime.engine.startup.start_waiter import StartWaiter
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.task_groups import run_concurrently
from planc_runtime.errors import CannotRun, NotSupported, PlancError, StartTimedOut, StepFailed
from planc_runtime.interfaces.backend import HasImages
from planc_runtime.plan.declarations.lifecycle_settings import Dependency
from planc_runtime.plan.values.excerpts import excerpt, long_excerpt
from planc_runtime.plan.values.scope import Scope
lazy from planc_runtime.engine.nodes.start_report import describe_start
lazy from planc_runtime.interfaces.node_commands import Unmeasured
lazy from planc_runtime.interfaces.setups import Reuse, SetupStep

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_runtime.engine.startup.setup_sharing import SetupSharing

SETUP_TIMEOUT = 1200.0
"""The time limit of each setup command in seconds. No other limit has started yet."""
_SLOW_SETUP = 5.0
"""The seconds after which a progress line names a setup command."""
_ONE_BY_ONE_HELP = (
    "later nodes have not started yet; if `ready` needs a quorum, remove `start one by one`"
)


@dataclass(frozen=True, slots=True)
class NodeStarter:
    """Starter of nodes in dependency order."""

    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    commands: NodeCommands
    waiter: StartWaiter
    sharing: SetupSharing | None
    """None unless other scenarios of the run may use the result of a `setup once`."""

    async def start_nodes(
        self,
        nodes: Sequence[ClusterNode],
        depends: Sequence[Dependency],
        *,
        usable: bool = True,
        is_under_test: bool = False,
    ) -> None:
        """Wait for a cluster's dependencies, start its nodes and wait until all are ready.

        Raises CannotRun for the first node that fails. With `usable`, dependent clusters may start
        next. If the start `is_under_test`, no prepared result replaces a setup command.
        """
        for node in nodes:
            if node.spare:
                node.late_setup = partial(self._set_up, node, is_under_test)
        for dependency in depends:
            if dependency.cluster not in self.topology.clusters and nodes:
                raise CannotRun(
                    f"the cluster {nodes[0].cluster} depends on {dependency.cluster}, "
                    "which this scenario declares itself and starts later",
                    help="declare both clusters in the scenario, the dependency first",
                )
            for node in self.topology.nodes_of(dependency.cluster):
                if not node.spare:
                    await (
                        node.launched if dependency.condition == "started" else node.usable
                    ).wait()
        ready = {node: asyncio.Event() for node in nodes if not node.spare}

        async def start_in_turn(node: ClusterNode) -> None:
            if node.service.one_by_one and not node.external:
                for earlier in (each for each in ready if each.index < node.index):
                    await ready[earlier].wait()
            try:
                await self._start_one(node, usable, is_under_test)
            except CannotRun as error:
                holds_up = any(e.service.one_by_one and not e.starts for e in ready)
                # A probe that another node has passed needs no quorum.
                is_explained = error.has_known_cause or self.waiter.readiness.ready_sibling(node)
                if node.running and holds_up and not is_explained:
                    error.help = "\n".join(filter(None, (_ONE_BY_ONE_HELP, error.help)))
                raise
            ready[node].set()

        await run_concurrently(map(start_in_turn, ready))

    async def _start_one(self, node: ClusterNode, usable: bool, is_under_test: bool) -> None:
        await self._set_up(node, is_under_test)
        try:
            await node.start()
        except NotSupported:
            raise
        except PlancError as error:
            raise CannotRun(error.message, help=error.help or describe_start(node)) from None
        await self.waiter.wait_ready(node)
        if usable:
            node.usable.set()

    def _uses_image(self, node: ClusterNode) -> bool:
        world = self.topology.world
        return isinstance(world, HasImages) and world.uses_image(node.service.name)

    async def _set_up(self, node: ClusterNode, is_under_test: bool) -> None:
        """Run the service's setup commands, once and in order, before the node's first start."""
        if node.service.setup is None or node.launch is None or node.starts or node.external:
            return
        if traits_of(self.topology.world.name).simulated:
            if node.service.command is not None:
                return  # It prepares the program, which the Python form replaces on `sim`.
            raise NotSupported(
                self.topology.world.name, f"run the setup command of service {node.service.name!r}"
            )
        scope = self.context.scope().with_names(**template_variables(node, node.launch.info))
        commands: dict[SetupStep, object] = {}
        lines = zip_longest(commands_in(node.service.setup), node.service.setup_reuse, fillvalue="")
        for number, (command, word) in enumerate(lines, start=1):
            report_copy = partial(node.copied_setups.append, Reuse(word))
            remark = node.setup_remarks.append
            step = SetupStep(number, Reuse(word), self.config.root.absolute(), report_copy, remark)
            commands[step] = command
        shared = []
        if self.sharing is not None and self.sharing.applies_to(node) and not is_under_test:
            # After any other command, the state may differ between scenarios.
            shared = list(takewhile(lambda step: step.reuse is Reuse.ONCE, commands))

        async def execute_shared() -> None:
            for step in shared:
                await self._run_setup(node, commands[step], scope, None)

        if self.sharing is not None and shared:
            texts = [shlex.join(self._arguments(node, commands[step], scope)) for step in shared]
            await self.sharing.share(node, shared, texts, execute_shared)
        for step, command in commands.items():
            if step not in shared:
                must_run = is_under_test or step.reuse is Reuse.NEVER
                await self._run_setup(node, command, scope, None if must_run else step)

    def _arguments(self, node: ClusterNode, command: object, scope: Scope) -> tuple[str, ...]:
        with suppress(ValueError):
            if argv := render_argv(command, scope):
                return argv
        where = self.config.line(node.service.location)
        subject = f"the setup command of node {node.display_name}"
        raise CannotRun(f"{where}: {subject} is empty or has an unclosed quote", help="correct it")

    @contextmanager
    def _reporting_slow_setup(self, line: str) -> Iterator[None]:
        with ExitStack() as undo:
            if (report := self.waiter.report) is not None:
                timer = asyncio.get_running_loop().call_later(_SLOW_SETUP, report, line, True)
                undo.callback(timer.cancel)
            yield

    async def _run_setup(
        self, node: ClusterNode, command: object, scope: Scope, step: SetupStep | None
    ) -> None:
        assert node.launch is not None
        subject = f"the setup command of node {node.display_name}"
        where = self.config.line(node.service.location)
        program, *rest = self._arguments(node, command, scope)
        written = shlex.join((program, *rest))
        shown = f"`{long_excerpt(written)}`"
        try:
            if node.launch.container is None and not self._uses_image(node):
                program = program_of(node.service, program, self.config.root)
            argv = (program, *rest)
            argv = with_user(node.service, argv, node, scope, self.topology.world) or argv
            async with asyncio.timeout(SETUP_TIMEOUT):
                with self._reporting_slow_setup(f"running {subject}, `{excerpt(written)}`"):
                    result = await self.commands.run_on_node(
                        node, argv, unmeasured=Unmeasured.SETUP, setup=step
                    )
        except StepFailed as error:
            raise CannotRun(f"{subject}: {error.message}") from None
        except TimeoutError:
            raise StartTimedOut(
                f"{subject}, {shown}, did not end within {SETUP_TIMEOUT:g} s",
                help=f"{where}: `setup` must exit; a server belongs in `command`",
            ) from None
        if result["exit"] != 0:
            # Many tools write warnings to one stream, and the cause to the other.
            streams = (result[name].strip() for name in ("output", "errors"))
            output = long_excerpt("\n".join(filter(None, streams)))
            late_file = next((name for name in node.launch.files if name in output), "")
            raise CannotRun(
                f"{subject}, {shown}, ended with {result['exit']}: {output}",
                help=late_file
                and f"{where}: {late_file} is written after `setup`; "
                "work on it in `command`: sh -c 'PREPARE && exec SERVER'",
            )
