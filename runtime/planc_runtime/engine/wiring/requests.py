"""Construction of the clients, and of the components that execute the calls of a plan."""

from dataclasses import dataclass
from functools import partial

from planc_runtime.engine.calls.caller_hosts import CallerHosts
from planc_runtime.engine.calls.default_cluster import DefaultCluster
from planc_runtime.engine.calls.executor import CallExecutor
from planc_runtime.engine.calls.fanout import Fanout
from planc_runtime.engine.calls.outcome_capture import ending_of
from planc_runtime.engine.clients.factory import ClientFactory
from planc_runtime.engine.clients.not_found_tracker import AbsentKeys
from planc_runtime.engine.clients.second_logins import SecondLogins
from planc_runtime.engine.control_hooks import ControlHooks
from planc_runtime.engine.nodes.certificates import Certificates
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.state import RunState


@dataclass(frozen=True, slots=True)
class Requests:
    controls: ControlHooks
    certificates: Certificates
    logins: SecondLogins
    client_factory: ClientFactory
    absent_keys: AbsentKeys
    callers: CallerHosts
    fanout: Fanout
    default_cluster: DefaultCluster
    executor: CallExecutor
    context: EvalContext
    """The run's context, extended with calls. A condition can make one, but an argument cannot."""


def build_requests(run: RunState, monitoring: Monitoring) -> Requests:
    config, topology, context, faults = run.config, run.topology, run.context, run.faults
    controls = config.strategy.hooks(run) if config.strategy.hooks else ControlHooks()
    certificates = Certificates(config, topology)
    logins = SecondLogins(run.oplog, run.phases, faults)
    client_factory = ClientFactory(
        topology, context, monitoring.user_code, controls, certificates, config, logins
    )
    absent_keys = AbsentKeys(run.oplog, run.phases)
    callers = CallerHosts(topology, context, faults)
    fanout = Fanout(topology, context, run.recorder, callers)
    default_cluster = DefaultCluster(config, topology, run.recorder.remark)
    executor = CallExecutor(
        config,
        topology,
        context,
        run.oplog,
        monitoring.user_code,
        monitoring.commands,
        controls,
        certificates,
        client_factory,
        absent_keys,
        callers,
        default_cluster,
    )
    ending = partial(
        ending_of,
        executor,
        topology=topology,
        faults=faults,
        mortal=config.declaration.mortal,
    )
    return Requests(
        controls,
        certificates,
        logins,
        client_factory,
        absent_keys,
        callers,
        fanout,
        default_cluster,
        executor,
        context.with_readers({"ending": ending}),
    )
