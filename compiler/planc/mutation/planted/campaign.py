"""The runs of `planc mutate`: healthy, and once for each planted bug.

Of several backends a scenario takes the first that does not skip it, so that one matrix has both
what can be simulated and what needs real servers.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

from planc.cli.output.run_summary import NO_TESTS
from planc.cli.output.verdicts import totals
from planc.mutation.planted.matrix import HEALTHY
from planc.project.project import Compiled
from planc.runner.executors import SubprocessExecutor
from planc.runner.forkserver import ForkServer
from planc.runner.report_dir import LOG, display_path
from planc.runner.result import ScenarioResult
from planc.runner.session import RunRequest, RunResult, on_stop_signal

Runs = dict[str, list[ScenarioResult]]
"""By bug, HEALTHY for none."""


@dataclass(frozen=True)
class PlantedBugCampaign:
    root: Path
    folder: Path
    """Of the reports; the folders of outcomes are relative to it."""
    seed: int | None = None
    at_once: int | None = None

    def run(self, compiled: Compiled, backends: Sequence[str]) -> Runs:
        runs: Runs = {bug: [] for bug in (HEALTHY, *compiled.bugs)}
        left = compiled
        base = RunRequest((), self.folder, backends[0], self.root, seed=self.seed)
        for backend in backends:
            if backend != base.backend:
                print(f"on {backend}, what was skipped so far:", flush=True)
                only = [f"{p.source}::{each.test}" for p in left.plans for each in p.scenarios]
                # No bug's name has a dash.
                reports = self.folder / f"on-{backend}"
                base = replace(base, backend=backend, reports=reports, only=only)
            ran = self._each_bug(left, base)
            for bug, outcomes in ran.items():
                runs[bug] += outcomes
            if not (left := _skipped(left, ran[HEALTHY])).plans:
                break
        return runs

    def _each_bug(self, compiled: Compiled, base: RunRequest) -> Runs:
        """Run everything once healthy, and once per bug the plans that claim to catch it."""
        simulated = base.backend == "sim"
        # Real processes share the machine's time: side by side they would disturb each other.
        workers = self.at_once or ((os.cpu_count() or 1) if simulated else 1)
        together = SubprocessExecutor()

        def run(bug: str, extra: Sequence[str] = ()) -> list[ScenarioResult]:
            settings = replace(
                base,
                modules=[p.module for p in compiled.plans if bug == HEALTHY or bug in p.bugs],
                reports=base.reports / (bug or "healthy"),
                plant=bug or None,
                extra=extra,
            )
            ended = together.run(settings)
            _tell(settings, ended)
            place = settings.reports.relative_to(self.folder)
            return [replace(each, folder=str(place / each.folder)) for each in ended.outcomes]

        runs: Runs = {}
        with contextlib.ExitStack() as stack:
            if simulated:
                base = replace(
                    base, warm=stack.enter_context(ForkServer(self.root, base.environment()))
                )
            pool = stack.enter_context(ThreadPoolExecutor(workers))
            stack.enter_context(on_stop_signal(together.stop))
            if workers > 1 and not simulated:
                # Scenario after scenario, the healthy run would outlast all others together.
                runs[HEALTHY] = pool.submit(run, HEALTHY, ("-n", str(workers))).result()
            bugs = [bug for bug in (HEALTHY, *compiled.bugs) if bug not in runs]
            runs |= zip(bugs, pool.map(run, bugs), strict=True)
        together.check()
        return runs


def _skipped(compiled: Compiled, outcomes: Iterable[ScenarioResult]) -> Compiled:
    """Return the scenarios of which a case was skipped."""
    left = {(each.plan, each.function) for each in outcomes if each.verdict == "skipped"}
    plans = (
        replace(plan, scenarios=tuple(s for s in plan.scenarios if (plan.key, s.test) in left))
        for plan in compiled.plans
    )
    return Compiled(tuple(plan for plan in plans if plan.scenarios))


def _tell(settings: RunRequest, ended: RunResult) -> None:
    name = f"with {settings.plant} planted" if settings.plant else "healthy"
    result = totals(ended.outcomes) or "no scenario ran"
    lines = [f"ran {name}: {result} ({ended.wall:.1f} s)"]
    if ended.status not in (0, 1, NO_TESTS) and not ended.outcomes:
        reason = ended.progress.trouble or "pytest could not run"
        lines.append(f"  {reason}; its output is in {display_path(settings.reports / LOG)}")
    # At once: others tell of theirs at the same time.
    print("\n".join(lines), flush=True)
