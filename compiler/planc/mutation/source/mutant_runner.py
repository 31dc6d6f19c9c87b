"""Small changes of the nodes' code, each tried with the plans that ran its line."""

from __future__ import annotations

import argparse
import os
import tempfile
import threading
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path

from planc.atomic_write import write_atomically
from planc.errors import UsageError
from planc.exit_status import CLEAN, FINDINGS
from planc.mutation.source import mutant_result
from planc.mutation.source.covered_lines import (
    CoveredLines,
    files_in,
    helper_files,
    read_covered_lines,
)
from planc.mutation.source.mutant_result import MutantResult
from planc.mutation.source.operators import Mutant, generate_mutants, sample_mutants
from planc.mutation.source.project_copies import ProjectCopies, is_inside_copy
from planc.project.project import Compiled, CompiledPlan, Project
from planc.runner.executors import SubprocessExecutor
from planc.runner.report_dir import LOG, display_path
from planc.runner.request import RunRequest
from planc.runner.result import RunResult, totals
from planc.runner.session import on_stop_signal

FILE = "source.json"
LEAST_PATIENCE = 60.0
"""Seconds after which a run is taken for endless, unless it takes long when all is healthy."""
_SLOWER = 5
"""How many times as long as the healthy run it may take then."""
_TO_CLEAN_UP = 10.0
"""Seconds between two requests to stop."""


def try_changes(
    project: Project, compiled: Compiled, options: argparse.Namespace, folder: Path
) -> int:
    """Run everything healthy and measured, then with one change after the other."""
    workers = options.n or ((os.cpu_count() or 1) if options.on == "sim" else 1)
    base = RunRequest(
        modules=compiled.modules,
        reports=folder / "healthy",
        backend=options.on,
        root=project.root.absolute(),
        seed=options.seed,
        coverage=True,
    )
    path = folder / FILE
    path.unlink(missing_ok=True)
    with tempfile.TemporaryDirectory(prefix="planc-source-", ignore_cleanup_errors=True) as scratch:
        runs = _Runs(
            compiled,
            base,
            ProjectCopies(base.root, Path(scratch), project.reports(options.reports)),
        )
        with on_stop_signal(runs.stop):
            possible = runs.possible()
            if possible is None:
                return FINDINGS
            wanted = sample_mutants(possible, options.most, options.seed or 0)
            print(f"trying {len(wanted)} of {len(possible)} changes", flush=True)
            with ThreadPoolExecutor(workers) as pool:
                found = list(pool.map(runs.tried, wanted))
    print(mutant_result.summary(found))
    write_atomically(path, mutant_result.as_json(found))
    print(f"report: {display_path(path)}")
    return CLEAN


class _Runs:
    def __init__(self, compiled: Compiled, base: RunRequest, copies: ProjectCopies) -> None:
        self._compiled = compiled
        self._base = base
        self._copies = copies
        self._all = SubprocessExecutor()
        self._each: list[SubprocessExecutor] = []
        """One for each run, which can so be stopped alone."""
        self._files: list[str] = []
        self._ran: CoveredLines = {}
        self._patience = threading.TIMEOUT_MAX

    def stop(self) -> None:
        for each in (self._all, *self._each):
            each.stop()

    def possible(self) -> list[Mutant] | None:
        """Return the changes that can be judged; None where no run is green without one.

        The second healthy run is that of a copy. It shows that the copy's files are what runs, and
        that a scenario which fails there has more of a reason than the copy, or chance.
        """
        base = self._base
        if not _is_green(self._run(base), base, "healthy"):
            print("what is not green without a change says nothing about one")
            return None
        others = helper_files(self._compiled, base.root) if base.backend == "sim" else set()
        with self._copies.lent() as copy:
            files = files_in(read_covered_lines(self._compiled, base)) - others
            self._files = sorted(each for each in files if is_inside_copy(copy / each, copy))
            if not self._files:
                raise _nothing_ran()
            settings = replace(
                self._in(copy, self._compiled.plans), reports=base.reports.with_name("copied")
            )
            ended = self._run(settings)
            if not _is_green(ended, settings, "healthy in a copy"):
                print("it fails now and then, or needs something of the project's own place")
                return None
            self._patience = max(LEAST_PATIENCE, _SLOWER * ended.wall)
            self._ran = read_covered_lines(self._compiled, settings)
            found = []
            for path in self._files:
                lines = {line for ran in self._ran.values() for line in ran.get(path, ())}
                if not lines:
                    print(f"not tried: {path}, of which nodes do not run the copy")
                found += generate_mutants(path, (copy / path).read_bytes(), lines)
        if not found and files_in(self._ran).isdisjoint(self._files):
            raise UsageError(
                "in a copy of the project the nodes still run the project's own files",
                "let the service name its code by a relative path, or as a module",
            )
        if not found:
            raise _nothing_ran()
        return found

    def tried(self, change: Mutant) -> MutantResult:
        self._all.check()
        plans = [plan for plan in self._compiled.plans
                 if change.statement in self._ran[plan.key].get(change.path, ())]  # fmt: skip
        with self._copies.changed(change) as copy:
            whole = replace(self._in(copy, plans), coverage=False)
            quick = replace(whole, pytest_args=["-x"])
            found = mutant_result.classify_run(change, self._run(quick))
            # Real processes may fail without a reason in the code.
            by_chance = whole.backend != "sim" and found.verdict in (
                mutant_result.FAILED,
                mutant_result.BROKEN,
            )
            if found.verdict == mutant_result.UNSURE:
                # A later scenario may be sure.
                found = mutant_result.classify_run(change, self._run(whole))
            elif by_chance and not mutant_result.classify_run(change, self._run(quick)).noticed:
                why = "it was not green in one run, and was not noticed in the next"
                found = replace(found, verdict=mutant_result.UNSURE, because=why)
        if found.verdict == mutant_result.ENDLESS and self._is_slow(plans):
            why = "it took too long, but so does a run without it: the machine is busy"
            found = replace(found, verdict=mutant_result.UNSURE, because=why)
        said = "noticed" if found.noticed else found.verdict
        print(f"{said:<12} {change.path}:{change.line}\n", end="", flush=True)
        return found

    def _is_slow(self, plans: Sequence[CompiledPlan]) -> bool:
        """Say whether a run without a change takes so long now that it comes near the limit."""
        with self._copies.lent() as copy:
            return (
                self._run(replace(self._in(copy, plans), coverage=False)).wall > self._patience / 3
            )

    def _in(self, copy: Path, plans: Sequence[CompiledPlan]) -> RunRequest:
        base = self._base
        return replace(
            base,
            modules=[copy / plan.module.absolute().relative_to(base.root) for plan in plans],
            reports=copy.with_name(f"{copy.name}-reports"),
            root=copy,
            python_path=self._copies.python_path(copy, self._files),
        )

    def _run(self, settings: RunRequest) -> RunResult:
        """Run to the end, or interrupt what takes too long; raises UsageError when all were."""
        alone, over = SubprocessExecutor(), threading.Event()
        self._each.append(alone)
        self._all.check()

        def watch() -> None:
            patience = self._patience
            while not over.wait(patience):
                alone.stop()
                patience = _TO_CLEAN_UP

        threading.Thread(target=watch, daemon=True).start()
        try:
            ended = alone.run(settings)
        finally:
            over.set()
        self._all.check()
        return ended


def _is_green(ended: RunResult, settings: RunRequest, name: str) -> bool:
    """Tell of a run without a change, and say whether all went well in it."""
    print(f"ran {name}: {totals(ended.outcomes) or 'no scenario ran'}", flush=True)
    wrong = [each for each in ended.outcomes if not each.ok]
    for each in wrong:
        print(f"  {each.verdict}  {each.line}  {each.title}: {each.because}")
    if wrong or not ended.outcomes:
        print(f"  its output is in {display_path(settings.reports / LOG)}")
    return bool(ended.outcomes) and not wrong


def _nothing_ran() -> UsageError:
    return UsageError(
        "no line of the project's own Python code ran in a node",
        "it is for services in Python; `plant` and `catches` work for any",
    )
