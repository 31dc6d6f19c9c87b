"""Runner that executes batches of scenarios as pytest sessions, each under one injected defect, for
`planc mutate --controls`.
"""

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field, replace
from pathlib import Path

from planc.errors import UsageError
from planc.execution.gates.verdict_rate_gates import unavailable
from planc.execution.runner.executor import Executor
from planc.execution.runner.report_dir import LOG, display_path
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import NO_TESTS, RunResult, totals
from planc.mutate.controls.campaign import Batch, run_campaign
from planc.mutate.controls.results import Results
from planc.mutate.jobs import mutant_executor, on_all_threads
from planc.mutate.matrix_report_writer import remove_run_junit
from planc.project.project import Compiled, Project
from planc_host.written_files.changes import discard_listed
from planc_runtime.results.progress_messages import ScenarioResult
from planc_runtime.results.quality_gate_results import GateVerdict
from planc_vocabulary.controls.argument_parser import SURVEY

FOLDER = "controls"
"""The subfolder of the report directory of `planc mutate`."""


def run_controls(
    project: Project,
    compiled: Compiled,
    backends: Sequence[str],
    base: RunRequest,
    parallelism: int | None,
    log: Callable[[str], None],
) -> Results:
    """Run the campaign in `base.reports`, with the seed and pytest arguments of `base`."""
    # The results of an earlier campaign must not be mistaken for those of this one.
    discard_listed(base.reports)
    with ExitStack() as stack:
        runner = _BatchRunner(stack, compiled, base, parallelism, log)
        results = run_campaign(runner.run, backends, base.reports)
    remove_run_junit(base.reports)
    max_unavailable_rate = project.config.gates.unavailable_rate
    return replace(
        results, missed_gate=_missed_gate(list(runner.healthy.values()), max_unavailable_rate)
    )


def _missed_gate(healthy: Sequence[ScenarioResult], max_unavailable_rate: float | None) -> str:
    """Return the finding if the healthy runs miss the gate `unavailable-rate`."""
    if (
        max_unavailable_rate is None
        or (gate := unavailable(healthy, max_unavailable_rate)).verdict is not GateVerdict.FAILED
    ):
        return ""
    return (
        f"the gate `unavailable-rate` was missed: {gate.measured}, wanted {gate.wanted}; "
        f"{gate.details[0]}"
    )


@dataclass
class _BatchRunner:
    _stack: ExitStack
    _compiled: Compiled
    _base: RunRequest
    _parallelism: int | None
    _log: Callable[[str], None]
    _executors: dict[str, Executor] = field(default_factory=dict)
    healthy: dict[str, ScenarioResult] = field(default_factory=dict)
    """The healthy run of each scenario, on the last backend that tried it."""

    def run(self, backend: str, batches: Sequence[Batch]) -> list[list[Path]]:
        base = replace(self._base, backend=backend)
        if (executor := self._executors.get(backend)) is None:
            executor = self._stack.enter_context(mutant_executor(base, self._parallelism))
            self._executors[backend] = executor
        if len(batches) == 1:
            base = on_all_threads(base, executor)
        return executor.map(lambda batch: self._run_batch(batch, base), batches)

    def _run_batch(self, batch: Batch, base: RunRequest) -> list[Path]:
        sources = {test.partition("::")[0] for test in batch.tests}
        request = replace(
            base,
            modules=[p.module for p in self._compiled.plans if not sources or p.source in sources],
            reports=batch.reports,
            only=list(batch.tests),
            control=batch.control,
            control_of=[f"{test}={control}" for test, control in batch.tests.items()],
        )
        executor = self._executors[base.backend]
        result = executor.run(request)
        executor.check()
        name = "healthy" if batch.control == SURVEY else f"under {batch.control}"
        _require_complete(result, name, request)
        if batch.control == SURVEY:
            self.healthy |= {outcome.id: outcome for outcome in result.outcomes}
        if result.outcomes:
            counts = totals(result.outcomes)
            self._log(f"ran {name} on {request.backend}: {counts} ({result.wall:.1f} s)")
        return [batch.reports / outcome.folder for outcome in result.outcomes]


def _require_complete(result: RunResult, name: str, request: RunRequest) -> None:
    """Raise UsageError if a session ended early, since nothing else would show the gap."""
    missing = len(result.outcomes) < (result.progress.expected or 0)
    if missing or result.status not in (0, 1, NO_TESTS):
        run = "the healthy run" if request.control == SURVEY else f"the run {name}"
        raise UsageError(
            f"{run} did not finish: {result.progress.error or 'pytest did not run all scenarios'}",
            f"its output is in {display_path(request.reports / LOG)}",
        )
