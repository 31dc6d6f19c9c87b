"""Construction of the controller of a run that applies a control or surveys them."""

from __future__ import annotations

from planc_runtime.engine.wiring.state import RunState
from planc_runtime.optional.controls.controller import Controller
from planc_runtime.optional.controls.run_interface import Run


def build_controller(run: RunState) -> Controller:
    config, phases = run.config, run.phases
    controlled = Run(
        config.declaration,
        config.folder,
        run.world,
        run.recorder.summary,
        run.oplog.history,
        run.faults,
        phases.marks,
        phases.workloads,
        run.topology.nodes,
        phases.timeline,
        run.context.scope,
        config.rng,
        config.line,
        run.recorder.note,
    )
    return Controller(controlled, config.options.control, survey=config.options.survey)
