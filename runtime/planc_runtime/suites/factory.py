"""Factory of the runner of a suite, which registers its host."""

from planc_host.platform_support import with_backend
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.errors import NotSupported
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.interfaces.backend import CanExec
from planc_runtime.interfaces.targets import InjectsThroughHooks, ManagesPods
from planc_runtime.plan.declarations.entities import Suite
from planc_runtime.suites.command import SuiteCommand
from planc_runtime.suites.runner import SuiteRunner


async def open_suite(
    suite: Suite,
    config: ScenarioConfig,
    topology: Topology,
    context: EvalContext,
    recorder: Recorder,
    faults: ActiveFaults,
    overload: OverloadMonitor,
    controls: ControlHooks,
) -> SuiteRunner:
    """Raises NotSupported unless the backend runs this host's programs in its own test network."""
    world = topology.world
    is_elsewhere = isinstance(world, InjectsThroughHooks | ManagesPods)
    if traits_of(world.name).simulated or is_elsewhere or not isinstance(world, CanExec):
        advice = f"use {with_backend('local')} or {with_backend('docker')}"
        what = f"run the command of the workload {suite.name}: {advice}"
        raise NotSupported(world.name, what)
    command = SuiteCommand(suite, config, topology, context, recorder.description.other_logs)
    world.host(command.host)
    topology.hosts[command.host] = None
    await faults.extend_to_new_hosts()
    return SuiteRunner(command, recorder, faults, overload, controls)
