"""Driver of `planc mutate`, which runs the scenarios once without bugs and once with each
deliberately planted bug enabled.

With several backends, each scenario runs on the first one that does not skip it. One matrix can
therefore cover both simulated scenarios and scenarios that need real servers.
"""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from planc.execution.runner.report_dir import LOG, display_path
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import NO_TESTS, RunResult, totals
from planc.mutate.jobs import mutant_executor, on_all_threads
from planc.mutate.planted.matrix import HEALTHY
from planc.project.project import Compiled
from planc_runtime.results.progress_messages import ScenarioResult

Runs = dict[str, list[ScenarioResult]]
"""Results by planted bug, with the key HEALTHY for the run without one."""


@dataclass(frozen=True)
class PlantedBugCampaign:
    root: Path
    folder: Path
    """The report directory. The folders of all results are relative to it."""
    log: Callable[[str], None]
    """Receives a progress message after each run, from any thread."""
    seed: int | None = None
    parallelism: int | None = None

    def run(self, compiled: Compiled, backends: Sequence[str]) -> Runs:
        runs: Runs = {bug: [] for bug in (HEALTHY, *compiled.bugs)}
        remaining = compiled
        base = RunRequest(root=self.root, reports=self.folder, backend=backends[0], seed=self.seed)
        for backend in backends:
            if backend != base.backend:
                self.log(f"running the skipped scenarios on {backend}:")
                only = [f"{p.source}::{each.test}" for p in remaining.plans for each in p.scenarios]
                # The name of a bug contains no dash, so this folder cannot collide with one.
                reports = self.folder / f"on-{backend}"
                base = replace(base, backend=backend, reports=reports, only=only)
            ran = self._run_on_backend(remaining, base)
            for bug, outcomes in ran.items():
                runs[bug] += outcomes
            if not (remaining := _skipped(remaining, ran[HEALTHY])).plans:
                break
        return runs

    def _run_on_backend(self, compiled: Compiled, base: RunRequest) -> Runs:
        """Run all plans once without a bug, and for each bug the plans that claim to catch it."""

        def run(bug: str, base: RunRequest = base) -> list[ScenarioResult]:
            request = replace(
                base,
                modules=[p.module for p in compiled.plans if bug == HEALTHY or bug in p.bugs],
                reports=base.reports / (bug or "healthy"),
                plant=bug or None,
            )
            result = executor.run(request)
            self.log(_describe(request, result))
            prefix = request.reports.relative_to(self.folder)
            return [replace(each, folder=str(prefix / each.folder)) for each in result.outcomes]

        runs: Runs = {}
        with mutant_executor(base, self.parallelism) as executor:
            if base.backend != "sim":
                # In a single process, the healthy run would take longer than all others together.
                runs[HEALTHY] = run(HEALTHY, on_all_threads(base, executor))
            bugs = [bug for bug in (HEALTHY, *compiled.bugs) if bug not in runs]
            runs |= zip(bugs, executor.map(run, bugs), strict=True)
        return runs


def _skipped(compiled: Compiled, outcomes: Iterable[ScenarioResult]) -> Compiled:
    """Return the scenarios that have a case which did not run."""
    skipped = {
        (each.plan, each.function) for each in outcomes if not each.has_run and not each.known_bug
    }
    plans = (
        replace(plan, scenarios=tuple(s for s in plan.scenarios if (plan.key, s.test) in skipped))
        for plan in compiled.plans
    )
    return Compiled(tuple(plan for plan in plans if plan.scenarios))


def _describe(request: RunRequest, result: RunResult) -> str:
    name = f"with {request.plant} planted" if request.plant else "healthy"
    text = f"ran {name}: {totals(result.outcomes) or 'no scenario ran'} ({result.wall:.1f} s)"
    if result.status not in (0, 1, NO_TESTS) and not result.outcomes:
        reason = result.progress.error or "pytest could not run"
        text += f"\n  {reason}; its output is in {display_path(request.reports / LOG)}"
    return text
