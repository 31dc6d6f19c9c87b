"""Construction of the interpreter of the scenario body, or of the variant that a hunt needs."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from typing import Any

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.requests import Requests
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_runtime.plan.expr import Expr
from planc_runtime.plan.overlaps import ExploreTogether


def build_interpreter(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
) -> Interpreter:
    interpreter_of = _variant(run, monitoring, checks, statements, recovery)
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
        partial(_explore_together, run, requests, checks, statements),
    )


async def _explore_together(
    run: RunState,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    block: ExploreTogether,
    earlier: Sequence[tuple[Expr, Any]],
) -> None:
    # Imported late, because few scenarios have such a block.
    from planc_runtime.optional.overlaps.wiring import explore_together

    await explore_together(run, requests, checks.evaluator, statements, block, earlier)


def _variant(
    run: RunState,
    monitoring: Monitoring,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
) -> Callable[..., Interpreter]:
    # The variants are imported late, because only a hunt needs them.
    options = run.config.options
    if options.points is not None:
        from planc_runtime.optional.points.load_tracer import LoadTracer
        from planc_runtime.optional.points.point_probe import PointProbe
        from planc_runtime.optional.points.trial_loop import TrialLoop
        from planc_runtime.results.failure_points import Exploration

        probe = PointProbe(
            run.topology,
            run.context,
            run.oplog,
            run.faults,
            monitoring.exits,
            statements.injectors,
            statements.blocks,
            statements.waiter,
        )
        is_load = Exploration.read(options.points).assignment.is_load
        explorer_of: Callable[..., Interpreter] = LoadTracer if is_load else TrialLoop
        return partial(explorer_of, probe, recovery, checks.cross_service())
    if run.config.is_in_rounds:
        from planc_runtime.optional.points.round_checks import RoundChecks

        return partial(RoundChecks, recovery, checks.cross_service())
    if options.watch is not None:
        from planc_runtime.optional.points.quick_checks import QuickChecks

        return partial(QuickChecks, checks.cross_service())
    return Interpreter


def build_hold(
    run: RunState,
    monitoring: Monitoring,
    requests: Requests,
    checks: Checks,
    statements: Statements,
    interpreter: Interpreter,
) -> Callable[[Mapping[str, Any]], Awaitable[None]] | None:
    """Return the function that keeps the cluster up after the verdict, if it is requested."""
    config, topology, recorder = run.config, run.topology, run.recorder
    if config.options.hold_fd is None:
        return None
    from planc_runtime.optional.hold.server import HoldServer
    from planc_runtime.optional.hold.statement_runner import StatementRunner
    from planc_runtime.optional.overlaps.table_states import TableStates

    runner = StatementRunner(
        config,
        topology,
        recorder,
        run.faults,
        interpreter,
        statements.waiter,
        checks.inconclusive,
        statements.commands,
    )
    exits, callers = monitoring.exits, requests.callers
    tables = TableStates(requests.client_factory)
    return HoldServer(
        config, topology, recorder, exits, callers, runner, requests.certificates, tables.requests
    ).hold
