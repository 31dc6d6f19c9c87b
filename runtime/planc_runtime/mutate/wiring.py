"""The strategy and the controller of a run that applies a control or surveys them."""

from contextlib import suppress
from functools import partial

from planc_runtime.engine.judge.selection import MeasuredRuns
from planc_runtime.engine.strategy import OnlyRun, Strategy
from planc_runtime.engine.wiring.state import RunState
from planc_runtime.mutate.controller import Controller
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.argument_parser import parse_control
from planc_vocabulary.controls.conditions import OVERLAP


def control_strategy(control: str | None, *, survey: bool = False) -> Strategy:
    """`survey` is True in every run of `planc mutate --controls`, with or without a control."""
    return Strategy(
        # A control tests each check on the history of one run, and compares it with a healthy one.
        only_run=OnlyRun.FIRST if _needs_overlaps(control) else OnlyRun.LAST,
        tries_further_seeds=False,
        tries_neighbouring_steps=False,
        compares_without_faults=False,
        takes_shortcuts=False,
        hooks=partial(_build_controller, control, survey=survey),
        defect=control,
        overtime=0.0 if survey else Strategy().overtime,
        proves_operations=False,
        keeps_commands_private=True,
    )


def _needs_overlaps(control: str | None) -> bool:
    # The run itself reports a malformed control.
    with suppress(ValueError):
        return control is not None and parse_control(control).when == OVERLAP
    return False


def _build_controller(control: str | None, run: RunState, *, survey: bool) -> Controller:
    config, phases = run.config, run.phases
    controlled = Run(
        config.declaration,
        config.folder,
        run.world,
        run.recorder.summary,
        run.recorder.remark,
        run.oplog.history,
        run.faults,
        phases.marks,
        phases.workloads,
        run.topology.nodes,
        lambda: MeasuredRuns.of(run.fact_collector.current()).span(),
        run.context.scope,
        config.rng,
        config.line,
        run.recorder.note,
        lambda: run.recorder.run_results.latest,
    )
    return Controller(controlled, control, survey=survey)
