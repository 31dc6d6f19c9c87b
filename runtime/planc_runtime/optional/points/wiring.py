"""Construction of the variant of the interpreter that a hunt needs."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from planc_runtime.engine.recovery.check import Recovery
from planc_runtime.engine.statements.interpreter import Interpreter
from planc_runtime.engine.wiring.checks import Checks
from planc_runtime.engine.wiring.monitoring import Monitoring
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.engine.wiring.statements import Statements
from planc_runtime.optional.points.load_tracer import LoadTracer
from planc_runtime.optional.points.point_probe import PointProbe
from planc_runtime.optional.points.quick_checks import QuickChecks
from planc_runtime.optional.points.round_checks import RoundChecks
from planc_runtime.optional.points.trial_loop import TrialLoop
from planc_runtime.results.failure_points import Exploration


def interpreter_variant(
    run: RunState,
    monitoring: Monitoring,
    checks: Checks,
    statements: Statements,
    recovery: Recovery,
) -> Callable[..., Interpreter]:
    options = run.config.options
    if options.points is not None:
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
        return partial(RoundChecks, recovery, checks.cross_service())
    return partial(QuickChecks, checks.cross_service())
