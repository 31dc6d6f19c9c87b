"""The strategy of a trial of `planc hunt`, which tells the engine what the hunt needs of it."""

from dataclasses import replace
from functools import partial
from pathlib import Path

from planc_runtime.engine.strategy import LONGEST_OVERTIME, Extension, OnlyRun, Strategy
from planc_runtime.hunt.wiring import interpreter_variant
from planc_runtime.session.request import ANY_CHECK, SessionRequest
from planc_vocabulary.io_steps import AT_STEP
lazy from planc_runtime.results.failure_points import Exploration


def trial_strategy(request: SessionRequest) -> Strategy:
    strategy = Strategy(
        wants_only_failures=request.verdict_only,
        # A hunt asks which other checks fail too, and tells a late recovery from none.
        takes_shortcuts=False,
        overtime=LONGEST_OVERTIME,
        keeps_commands_private=True,
        # A hunt tells a term from a counter by how often it changes.
        stores_each_status=True,
    )
    if request.stop_at is not None:
        strategy = _stopping_at(request.stop_at, strategy)
    if request.points or request.watch is not None:
        strategy = replace(strategy, interpreter=partial(interpreter_variant, watch=request.watch))
    return _at_points(Path(request.points), strategy) if request.points else strategy


def _stopping_at(line: int, strategy: Strategy) -> Strategy:
    """Such a trial asks what happens with its very seed, and at its very step."""
    return replace(
        strategy,
        tries_further_seeds=False,
        tries_neighbouring_steps=False,
        wants_only_failures=True,
        stop_at=line,
        is_hurried=True,
        overtime=0.0 if line == ANY_CHECK else strategy.overtime,
    )


def _at_points(exploration: Path, strategy: Strategy) -> Strategy:
    """The interpreter injects the faults, and checks the recovery after each."""
    faults = Exploration.read(exploration).assignment.faults
    return replace(
        strategy,
        only_run=OnlyRun.FIRST,
        journal=exploration,
        prepared_faults=frozenset({AT_STEP}.union(*faults.values())),
        extends_loads=Extension.ALWAYS,
        checks_loads_at_end=False,
        checks_minorities=False,
    )
