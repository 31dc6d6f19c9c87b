"""Runner that tests each source mutant with the plans that execute its line."""

import math
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Protocol

from planc.errors import UsageError
from planc.execution.runner.executor import Executor
from planc.execution.runner.request import RunRequest, new_run_id
from planc.execution.runner.result import RunResult
from planc.execution.runner.selection import Selection
from planc.mutate.jobs import mutant_executor
from planc.mutate.source.covered_lines import (
    CoveredLines,
    files_in,
    helper_files,
    read_covered_lines,
)
from planc.mutate.source.mutant_result import (
    MutantResult,
    MutantVerdict,
    classify_run,
    results_as_json,
)
from planc.mutate.source.operators import Mutant, generate_mutants, sample_mutants
from planc.mutate.source.project_copies import ProjectCopies, is_inside_copy
from planc.project.project import Compiled, CompiledPlan
from planc_host.atomic_files import write_atomically
from planc_runtime.results.progress_messages import ScenarioResult

REPORT_FILE = "source.json"
MIN_TIMEOUT = 60.0
"""The minimum number of seconds after which a mutant's run times out."""
_TIMEOUT_FACTOR = 5
"""The timeout as a multiple of the healthy run's duration."""


class MutationObserver(Protocol):
    def baseline_ended(self, result: RunResult, reports: Path, *, in_copy: bool) -> None: ...

    def file_skipped(self, path: str) -> None:
        """Report a file that the nodes load from the original project, even in a copy."""

    def mutants_selected(self, selected: int, total: int) -> None: ...

    def mutant_ended(self, result: MutantResult) -> None: ...


def run_mutants(
    compiled: Compiled,
    request: RunRequest,
    observer: MutationObserver,
    *,
    project_reports: Path,
    limit: int,
    threads: int | None,
) -> list[MutantResult] | None:
    """Test up to `limit` mutants, and write the report into `request.reports`.

    `request` gives the project root, the backend and the seed. Return None if the scenarios do not
    pass without a mutant.
    """
    report = request.reports / REPORT_FILE
    report.unlink(missing_ok=True)
    healthy = replace(
        request, modules=compiled.modules, reports=request.reports / "healthy", coverage=True
    )
    with tempfile.TemporaryDirectory(prefix="planc-source-", ignore_cleanup_errors=True) as scratch:
        copies = ProjectCopies(request.root, Path(scratch), project_reports)
        with mutant_executor(request, threads, in_copies=True) as executor:
            runner = _MutantRunner(compiled, healthy, copies, observer, executor)
            mutants = runner.find_mutants()
            if mutants is None:
                return None
            selected = sample_mutants(mutants, limit, request.seed or 0)
            observer.mutants_selected(len(selected), len(mutants))
            results = executor.map(runner.test, selected)
    write_atomically(report, results_as_json(results))
    return results


def baseline_passed(result: RunResult) -> bool:
    return bool(result.outcomes) and all(each.ok or each.unavailable for each in result.outcomes)


@dataclass(eq=False, repr=False)
class _MutantRunner:
    compiled: Compiled
    healthy: RunRequest
    copies: ProjectCopies
    observer: MutationObserver
    executor: Executor

    def __post_init__(self) -> None:
        self._files: list[str] = []
        self._covered: CoveredLines = {}
        self._timeout = math.inf

    def find_mutants(self) -> list[Mutant] | None:
        """Return all mutants of executed lines, or None if a healthy run does not pass.

        The second healthy run uses a copy. It shows that the nodes execute the copy's files, and
        that a later failure is caused by neither the copy nor chance.
        """
        healthy = self.healthy
        if not baseline_passed(result := self._run_baseline(healthy, in_copy=False)):
            return None
        self._leave_out([each for each in result.outcomes if each.unavailable])
        helpers = helper_files(self.compiled, healthy.root) if healthy.backend == "sim" else set()
        with self.copies.lend() as copy:
            files = files_in(read_covered_lines(self.compiled, healthy)) - helpers
            self._files = sorted(each for each in files if is_inside_copy(copy / each, copy))
            if not self._files:
                raise _no_code_error()
            request = self._request_in(copy, self.compiled.plans)
            request = replace(request, reports=healthy.reports.with_name("copied"), coverage=True)
            result = self._run_baseline(request, in_copy=True)
            if not baseline_passed(result):
                return None
            self._timeout = max(MIN_TIMEOUT, _TIMEOUT_FACTOR * result.wall)
            self._covered = read_covered_lines(self.compiled, request)
            mutants = []
            for path in self._files:
                lines = {*plan.get(path, ()) for plan in self._covered.values()}
                if not lines:
                    self.observer.file_skipped(path)
                mutants += generate_mutants(path, (copy / path).read_bytes(), lines)
        if not mutants and files_in(self._covered).isdisjoint(self._files):
            raise UsageError(
                "in a copy of the project, the nodes still run the original files",
                "make the service refer to its code by a relative path or as a module",
            )
        if not mutants:
            raise _no_code_error()
        return mutants

    def test(self, mutant: Mutant) -> MutantResult:
        plans = [
            plan
            for plan in self.compiled.plans
            if mutant.statement in self._covered[plan.key].get(mutant.path, ())
        ]
        with self.copies.lend_mutated(mutant) as copy:
            complete = self._request_in(copy, plans)
            fail_fast = replace(complete, pytest_args=["-x"])
            result = classify_run(mutant, self._run(fail_fast))
            # Real processes can fail for reasons other than the mutant.
            needs_confirmation = complete.backend != "sim" and result.verdict in (
                MutantVerdict.FAILED,
                MutantVerdict.ERROR,
            )
            if result.verdict is MutantVerdict.INCONCLUSIVE:
                # A later scenario may still kill it.
                result = classify_run(mutant, self._run(complete))
            elif needs_confirmation and not classify_run(mutant, self._run(fail_fast)).killed:
                reason = "it was killed in one run but not in the next"
                result = replace(result, verdict=MutantVerdict.INCONCLUSIVE, reason=reason)
        if result.verdict is MutantVerdict.TIMED_OUT and self._is_host_overloaded(plans):
            reason = "it timed out, but a run without it is slow too: the host is overloaded"
            result = replace(result, verdict=MutantVerdict.INCONCLUSIVE, reason=reason)
        self.observer.mutant_ended(result)
        return result

    def _leave_out(self, unavailable: Sequence[ScenarioResult]) -> None:
        """Keep the scenarios that the backend cannot run from making each mutant inconclusive."""
        if not (tests := {(each.plan, each.function) for each in unavailable}):
            return
        selection = Selection(self.compiled).narrowed(
            lambda plan, e: (plan.key, e.test) not in tests
        )
        self.compiled = selection.compiled
        self.healthy = replace(self.healthy, only=selection.only)

    def _is_host_overloaded(self, plans: Sequence[CompiledPlan]) -> bool:
        """Return whether a run without a mutant now takes more than a third of the timeout."""
        with self.copies.lend() as copy:
            return self._run(self._request_in(copy, plans)).wall > self._timeout / 3

    def _request_in(self, copy: Path, plans: Sequence[CompiledPlan]) -> RunRequest:
        root = self.healthy.root
        return replace(
            self.healthy,
            modules=[copy / plan.module.absolute().relative_to(root) for plan in plans],
            reports=copy.with_name(f"{copy.name}-reports"),
            root=copy,
            # Each mutant needs a build of its own.
            run_id=new_run_id(),
            python_path=self.copies.python_path(copy, self._files),
            coverage=False,
        )

    def _run_baseline(self, request: RunRequest, *, in_copy: bool) -> RunResult:
        result = self._run(request)
        self.observer.baseline_ended(result, request.reports, in_copy=in_copy)
        return result

    def _run(self, request: RunRequest) -> RunResult:
        """Run a request until it ends or times out. Raise UsageError if the user interrupts it."""
        result = self.executor.run(request, cancel=lambda seconds: seconds > self._timeout)
        self.executor.check()
        return result


def _no_code_error() -> UsageError:
    return UsageError(
        "the nodes executed none of the project's own Python code",
        "`--source` needs a service in Python; `plant` and `catches` work for any language",
    )
