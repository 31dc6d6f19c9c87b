"""Construction of the server that keeps a cluster up after its verdict."""

from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_runtime.live.connections import Connections
from planc_runtime.live.server import HoldServer
from planc_runtime.live.statement_runner import StatementRunner
from planc_runtime.races.study.table_states import TableStates


def build_hold(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    interpreter: Interpreter,
) -> Callable[[Mapping[str, Any]], Awaitable[None]]:
    """Return the function that keeps the cluster up after the verdict."""
    config, topology, recorder = run.config, run.topology, run.recorder
    runner = StatementRunner(
        config,
        topology,
        recorder,
        run.faults,
        interpreter,
        statements.waiter,
        run.fact_collector,
        statements.commands,
    )
    exits, callers = monitoring.exits, requests.callers
    tables = TableStates(requests.client_factory, statements.waiter)
    of_init = tables.requests | Connections(topology).requests
    return HoldServer(
        config, topology, recorder, exits, callers, runner, requests.certificates, of_init
    ).hold
