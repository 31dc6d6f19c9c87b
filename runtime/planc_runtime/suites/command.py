"""Executor of a workload's test command, on a client host of the test network."""

import asyncio
import os
import sys
from collections.abc import Callable, Sequence
from contextlib import AsyncExitStack, closing, suppress
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from planc_host.output_folders import SUITE_OUTPUT
from planc_runtime.backend_support.launch import command_coverage
from planc_runtime.backend_support.launch.command_line import find_program
from planc_runtime.backend_support.tenancy import require_host
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.nodes.template_rendering import render_argv, render_templates
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.backend import CanExec, HostCommand
from planc_runtime.interfaces.node_commands import Unmeasured
from planc_runtime.interfaces.sandboxes import HasPrivateFiles, Locate
from planc_runtime.plan.declarations.entities import Suite
from planc_runtime.plan.values.nodeset import NodeSet
from planc_runtime.results.summary import NodeSummary
from planc_runtime.suites.environment import hidden_variables, variables
from planc_runtime.suites.execution import Execution
from planc_runtime.suites.localhost import forwarding, has_own_network
from planc_runtime.suites.observation import observing
from planc_runtime.suites.output import keep_output
from planc_runtime.suites.reports import Reports
from planc_runtime.suites.stub import CannotStub, Stub
from planc_runtime.suites.traffic import Traffic
lazy from planc_runtime.engine.builds.command_files import words_in
lazy from planc_runtime.engine.builds.withheld_builds import require_real_files

_LAUNCHER = (sys.executable, "-I", "-S", str(Path(__file__).with_name("launcher.py")))
_SHELL_OPERATORS = frozenset({"&&", "||", "|", ">", "2>&1"})
_SHELL_HELP = "no shell runs the command: set variables with `env`, or write `sh -c '...'`"
_POLL_INTERVAL = 0.2


@dataclass(slots=True)
class SuiteCommand:
    suite: Suite
    config: ScenarioConfig
    topology: Topology
    context: EvalContext
    logs: list[NodeSummary]
    """The scenario's logs besides those of its nodes."""
    _reports: Reports = field(init=False)

    def __post_init__(self) -> None:
        self._reports = Reports(self.config.root, self.suite.name, self.config.options.run_id)

    @property
    def host(self) -> str:
        return f"client-{self.suite.name}-1"

    @property
    def own_nodes(self) -> Sequence[ClusterNode]:
        return self.topology.nodes_of(self.suite.on.name)

    async def execute(
        self,
        is_overdue: Callable[[float], bool],
        stub: Stub | None = None,
        on_traffic: Callable[[Traffic], None] = lambda _: None,
    ) -> Execution:
        """Run the command until it ends, or `is_overdue` says so of its start. Raises CannotRun."""
        require_host(f"the workload {self.suite.name} runs its tests in the project")
        own, now = self.own_nodes, self.context.now
        nodes = [*own, *(each for each in self.topology.nodes() if each not in own)]
        world = self.topology.world
        traffic = Traffic(frozenset(each.machine for each in own))
        parent = self.config.folder.absolute()
        private = TemporaryDirectory(prefix=SUITE_OUTPUT, dir=parent, ignore_cleanup_errors=True)
        with private as folder, closing(self._reports):
            junit = Path(folder, "junit.xml")
            locate = await self._private_files(stub)
            command = await self._command(nodes, junit, Path(folder, "output"), locate)
            start = now()
            async with AsyncExitStack() as stack:
                if stub is None:
                    stack.enter_context(observing(world, self.host, nodes, traffic, on_traffic))
                else:
                    await stack.enter_async_context(stub.serving(world, self.host))
                    command = stub.diverted(command)
                if has_own_network(own):
                    await stack.enter_async_context(forwarding(world.host(self.host), nodes))
                try:
                    status = await self._wait_for(command, lambda: is_overdue(start))
                finally:
                    output = keep_output(command.output, self._log(stub), start)
            report = None if status is None else self._reports.read(status)
        return Execution(start, now(), traffic, status, report, output)

    async def _private_files(self, stub: Stub | None) -> Locate | None:
        """Return None if the execution belongs to the scenario as it is written. Raises CannotStub.

        Any other would leave the results of a failure that planc has caused in the user's files.
        """
        config, world = self.config, self.topology.world
        is_changed = config.strategy.keeps_commands_private or config.options.plant
        if not (stub or is_changed or config.comparison_of):
            return None
        if isinstance(world, HasPrivateFiles):
            return await world.private_files()
        if stub is not None:
            raise CannotStub("this backend cannot keep the command from your files")
        return None

    def _log(self, stub: Stub | None) -> Path:
        """The errors of a stub must not be mistaken for those of the cluster."""
        name = self.suite.name
        log = NodeSummary(name=name, log=f"logs/{name}.output.log")
        if stub is not None:
            log = NodeSummary(name=f"{name} against a stub", log=f"logs/{name}.stub.log")
        if all(each.log != log.log for each in self.logs):
            self.logs.append(log)
        return self.config.folder / log.log

    async def _command(
        self, nodes: Sequence[ClusterNode], junit: Path, output: Path, locate: Locate | None
    ) -> HostCommand:
        root, what = self.config.root.absolute(), f"the workload {self.suite.name}"
        names = {**nodes[0].names(), "node": NodeSet((nodes[0],), single=True), "junit": str(junit)}
        scope = self.context.scope(names=names)
        env = {"PWD": str(root), **variables(nodes, render_templates(self.suite.env, scope), junit)}
        try:
            name, *arguments = render_argv(self.suite.command, scope)
        except ValueError:
            raise CannotRun(f"the command of {what} is empty or has an unclosed quote") from None
        if operators := _SHELL_OPERATORS.intersection(arguments):
            raise CannotRun(f"the command of {what} contains `{min(operators)}`", help=_SHELL_HELP)
        try:
            program = find_program(name, root, {**os.environ, **env}, f" of {what}")
        except CannotRun as error:
            advice = "install it, or write its path from the project's root"
            raise CannotRun(error.message, help=_SHELL_HELP if "=" in name else advice) from None
        if self.config.builds.withheld is not None:
            named = [root / word for word in words_in([program, *arguments])]
            require_real_files(named, what, self.config)
        command_coverage.skip(Unmeasured.TESTS, [program], root, env)
        arguments = await self._reports.prepare(program, arguments, junit, locate)
        settings = str(root), str(output), ",".join(hidden_variables(env))
        output.touch()  # noqa: ASYNC240
        argv = (*_LAUNCHER, *settings, program, *arguments)
        return HostCommand(argv, output, env=env, is_private=locate is not None)

    async def _wait_for(self, command: HostCommand, is_overdue: Callable[[], bool]) -> int | None:
        assert isinstance(self.topology.world, CanExec)
        running = await self.topology.world.exec_command(self.host, command)
        try:
            while not is_overdue():
                with suppress(TimeoutError):
                    async with asyncio.timeout(_POLL_INTERVAL):
                        return await running.wait()
            return None
        finally:
            await running.kill()
