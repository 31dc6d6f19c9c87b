"""Runs the pytest sessions of `planc mutate --controls`, and prints its results."""

from __future__ import annotations

import argparse
import contextlib
import os
import shutil
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from planc.cli import CLEAN, FINDINGS, INCONCLUSIVE, SKIPPED
from planc.cli.console import rich_console, text_width
from planc.cli.output.control_matrix import show
from planc.cli.output.run_summary import NO_TESTS
from planc.cli.output.verdicts import totals
from planc.errors import UsageError
from planc.gates.evaluation import unavailable
from planc.gates.thresholds import GateVerdict
from planc.mutation.controls import report
from planc.mutation.controls.campaign import Batch, run_campaign
from planc.project.project import Compiled, Project
from planc.runner.executors import SubprocessExecutor
from planc.runner.forkserver import ForkServer
from planc.runner.report_dir import LOG, display_path, render_controls
from planc.runner.result import ScenarioResult
from planc.runner.session import RunRequest, RunResult, on_stop_signal
from planc.runner.stale_results import JUNIT
from planc_vocabulary.controls.settings import SURVEY

FOLDER = "controls"
"""Below the folder of `planc mutate`."""


def try_controls(
    project: Project,
    compiled: Compiled,
    backends: Sequence[str],
    options: argparse.Namespace,
    folder: Path,
) -> int:
    """Run the campaign, show and write its results, and return the exit status."""
    root = project.root
    # The results of an earlier campaign must not be mistaken for those of this one.
    shutil.rmtree(folder, ignore_errors=True)
    with contextlib.ExitStack() as stack:
        base = RunRequest((), folder, backends[0], root, seed=options.seed)
        base.extra = ("-k", options.k) if options.k else ()
        warm = (
            stack.enter_context(ForkServer(root, base.environment())) if "sim" in backends else None
        )
        sessions = _Sessions(compiled, base, options.n, warm)
        stack.enter_context(on_stop_signal(sessions.together.stop))
        results = run_campaign(sessions.run, backends, folder)
    if not results.scenarios:
        raise UsageError(f"no scenario matches `-k {options.k}`", "`planc list` shows the titles")
    share = project.config.gates.unavailable_rate
    results = replace(results, missed_gate=_missed_gate(list(sessions.healthy.values()), share))
    for path in folder.glob(f"*/**/{JUNIT}"):
        # Build servers collect every JUnit file, and these are full of intended failures.
        path.unlink()
    show(rich_console(width=text_width()), results)
    written = report.write(results, folder)
    for path in (*render_controls(folder), *written):
        print(f"report: {display_path(path)}")
    if results.findings:
        return FINDINGS
    if all(each.skipped for each in results.scenarios):
        return SKIPPED
    return INCONCLUSIVE if results.nothing_applied else CLEAN


def _missed_gate(healthy: Sequence[ScenarioResult], share: float | None) -> str:
    """Return the finding if the healthy runs miss the gate `unavailable-rate`."""
    if share is None or (gate := unavailable(healthy, share)).state is not GateVerdict.FAILED:
        return ""
    return (
        f"the gate `unavailable-rate` was missed: {gate.measured}, wanted {gate.wanted}; "
        f"{gate.details[0]}"
    )


class _Sessions:
    def __init__(
        self, compiled: Compiled, base: RunRequest, at_once: int | None, warm: ForkServer | None
    ) -> None:
        self.together = SubprocessExecutor()
        self.healthy: dict[str, ScenarioResult] = {}
        """The healthy run of each scenario, on the last backend that tried it."""
        self._compiled = compiled
        self._base = base
        self._at_once = at_once
        self._warm = warm

    def run(self, backend: str, batches: Sequence[Batch]) -> list[list[Path]]:
        simulated = backend == "sim"
        # Real processes share the host's CPUs, so by default they run one after the other.
        workers = self._at_once or ((os.cpu_count() or 1) if simulated else 1)
        base = replace(self._base, backend=backend, warm=self._warm if simulated else None)
        if workers > 1 and not simulated and len(batches) == 1:
            base.extra = (*base.extra, "-n", str(workers))
        with ThreadPoolExecutor(workers) as pool:
            folders = list(pool.map(lambda batch: self._run_batch(batch, base), batches))
        self.together.check()
        return folders

    def _run_batch(self, batch: Batch, base: RunRequest) -> list[Path]:
        sources = {test.partition("::")[0] for test in batch.tests}
        settings = replace(
            base,
            modules=[p.module for p in self._compiled.plans if not sources or p.source in sources],
            reports=batch.reports,
            only=list(batch.tests),
            control=batch.control,
            extra=[*base.extra, *(f"--planc-control-of={t}={c}" for t, c in batch.tests.items())],
        )
        ended = self.together.run(settings)
        self.together.check()
        name = "healthy" if batch.control == SURVEY else f"under {batch.control}"
        _require_complete(ended, name, settings)
        if batch.control == SURVEY:
            self.healthy |= {outcome.id: outcome for outcome in ended.outcomes}
        if ended.outcomes:
            where = f"on {settings.backend}"
            print(f"ran {name} {where}: {totals(ended.outcomes)} ({ended.wall:.1f} s)", flush=True)
        return [batch.reports / outcome.folder for outcome in ended.outcomes]


def _require_complete(ended: RunResult, name: str, settings: RunRequest) -> None:
    """Raise UsageError if a session broke off, because its scenarios would be missing silently."""
    missing = len(ended.outcomes) < (ended.progress.expected or 0)
    if missing or ended.status not in (0, 1, NO_TESTS):
        reason = ended.progress.trouble or "pytest did not run all scenarios"
        raise UsageError(
            f"the {name} run did not finish: {reason}"
            if settings.control == SURVEY
            else f"the run {name} did not finish: {reason}",
            f"its output is in {display_path(settings.reports / LOG)}",
        )
