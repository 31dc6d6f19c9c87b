"""Construction of the interpreter of the scenario body, or of the variant of its strategy."""

from collections.abc import Awaitable, Callable, Mapping
from typing import Any

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.statements.clean_up import CleanUp
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
lazy from planc_runtime.live import wiring as live_wiring
lazy from planc_runtime.races.wiring import explore_together

Hold = Callable[[Mapping[str, Any]], Awaitable[None]]


def build_interpreter(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
) -> Interpreter:
    interpreter_of: Callable[..., Interpreter] = Interpreter
    if variant := run.config.strategy.interpreter:
        interpreter_of = variant(run, monitoring, checks, statements, recovery)
    return interpreter_of(
        run.config,
        run.context,
        run.recorder,
        requests.controls,
        requests.executor,
        checks.explorer,
        statements.steps,
        statements.injectors,
        statements.launcher,
        statements.blocks,
        statements.searches,
        statements.flow,
        CleanUp(
            run.config,
            run.recorder,
            requests.controls,
            statements.injectors,
            run.faults,
            statements.waiter,
        ),
        lambda block, earlier: explore_together(run, requests, statements, block, earlier),
    )


def build_hold(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    interpreter: Interpreter,
) -> Hold | None:
    """Return the function that keeps the cluster up after the verdict, if it is requested."""
    if run.config.options.hold_fd is None:
        return None
    return live_wiring.build_hold(run, monitoring, requests, checks, statements, interpreter)
