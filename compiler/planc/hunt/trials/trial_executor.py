"""Executor that compiles each generated test case of `planc hunt` and runs it in a forked process
on this host.
"""

import posixpath
import shutil
import threading
from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from itertools import count
from pathlib import Path

from planc.diagnostics import Severity
from planc.emit.module_renderer import emit
from planc.execution.runner.executor import Executor
from planc.execution.runner.missing_results import why_no_result
from planc.execution.runner.purposes import OVERLAPS, TRIAL, Starved
from planc.execution.runner.pytest_supervisor import SilentObserver
from planc.execution.runner.report_dir import scratch_dir
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunProgress
from planc.execution.runner.run_watchdog import Cancel
from planc.hunt.incidents.opening_rounds import is_in_rounds
from planc.hunt.plans.plan_printer import print_plan_to_run
from planc.hunt.races.scenarios import OverlapScenario
from planc.hunt.trials.admission import Admission, default_threads
from planc.hunt.trials.trial import InvalidTrialError, PlanFile, Trial
from planc.hunt.trials.trial_result import (
    NOT_STARTED,
    TrialResult,
    read_interrupted_run,
    read_trial_result,
    with_reported_results,
)
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.pipeline.missing_planc_guard import is_guard
from planc.pipeline.module_paths import output_path
from planc.project.project import Project
from planc.source.load import from_text
from planc.syntax import nodes as n
from planc.syntax import parse
from planc.syntax.traversal import walk
from planc_host.host_admission import Priority
from planc_host.host_load import HostLoad
from planc_host.system_calls.paths import relative_path
from planc_runtime.results.failure_points import Exploration
from planc_runtime.results.summary import ScenarioSummary
from planc_runtime.session.request import ANY_CHECK
from planc_vocabulary.module_header import read_module
lazy from planc_runtime.report import read_run

_TRIAL_FILE = "hunt.plan"
"""The file name under which an unsaved trial is compiled."""
_PYTEST_FILES = (
    *("conftest.py", "pytest.ini", ".pytest.ini", "pytest.toml", ".pytest.toml"),
    *("pyproject.toml", "tox.ini", "setup.cfg"),
)
WAITING = -1.0
"""The argument of `Cancel` while a run waits for its turn."""


class TrialExecutor(ABC):
    """Runs trials. Several threads may call `run` at once.

    After the first `stop`, it starts no new trials but still replays findings. After the second, it
    runs nothing.
    """

    stops = 0
    backend: str

    def stop(self) -> None:
        self.stops += 1

    def run(
        self, trial: Trial, finding: PlanFile | None = None, cancel: Cancel = lambda _: False
    ) -> TrialResult:
        """Run a trial, or replay the plan of a finding. Raise InvalidTrialError for a bad plan.

        The run is interrupted as soon as `cancel` returns true.
        """
        last_stop = 1 if finding is None else 2
        return self._submit(trial, finding, lambda s: self.stops >= last_stop or cancel(s))

    @abstractmethod
    def _submit(self, trial: Trial, finding: PlanFile | None, cancel: Cancel) -> TrialResult: ...


class LocalTrialExecutor(TrialExecutor, SilentObserver):
    """The `TrialExecutor` for this host, and the observer of its jobs."""

    def __init__(
        self, project: Project, executor: Executor, base: RunRequest, admission: Admission | None
    ) -> None:
        self.backend, self.threads = base.backend, executor.threads
        self.on_notice: Callable[[str], None] = lambda _: None
        """Receives the news of builds and of repeated starts, from the thread of their run."""
        self._project, self._executor = project, executor
        self._base, self._admission = base, admission
        self._compile_lock = threading.Lock()
        self._module_folders = {base.root: base.reports}
        """For each folder that has pytest settings, a temporary one to which they apply."""
        self._without_pytest: set[Path] = set()
        """The temporary folders in which a trial has shown that pytest changes nothing."""

    def stop(self) -> None:
        super().stop()
        if self.stops > 1:
            self._executor.stop()

    def tick(self, progress: RunProgress) -> None:
        while progress.notices:
            self.on_notice(progress.notices.pop(0))

    def run_overlaps(
        self,
        scenario: OverlapScenario,
        planted_bug: str | None,
        seconds: Callable[[], float],
        cancel: Cancel,
    ) -> tuple[list[Path], str]:
        """Return the folders of a scenario's cases, and the error if pytest could not run one.

        `seconds` gives the time for its trials, once it is the scenario's turn.
        """
        plan, admission = scenario.plan, self._admission
        assert admission is not None
        request = self._compiled(plan, plan.path, planted_bug)
        request = replace(request, only=[f"{plan.path}::{scenario.test}"], verdict_only=False)
        with admission.slot(alone=False, cancelled=lambda: cancel(WAITING)) as slot:
            if slot is None:
                return [], ""
            request = replace(request, overlap_seconds=seconds())
            result = self._executor.run(request, self, self._sampling(admission, cancel), OVERLAPS)
        # An interrupted case has no outcome, but it may have findings.
        folders = [each.folder for each in read_run(request.reports).scenarios]
        folders = list(filter(ScenarioSummary.find, folders))
        if result.interrupted or 0 < len(folders) == len(result.outcomes):
            return folders, ""
        return folders, why_no_result(result, request.reports)

    def _submit(self, trial: Trial, finding: PlanFile | None, cancel: Cancel) -> TrialResult:
        is_replay = finding is not None
        path = posixpath.join(posixpath.dirname(trial.base.plan), _TRIAL_FILE)
        plan = finding or PlanFile(path, print_plan_to_run(trial))
        request = self._hurried(self._prepare(trial, plan), trial, plan, is_replay=is_replay)
        result = self._run(trial, plan, request, is_replay, cancel)
        if result.violations and result.folder is not None:
            # The report of a finding quotes the plan, which is not on disk.
            (result.folder / "source.plan").write_text(plan.text, encoding="utf-8")
        if request.points is not None:
            return replace(result, exploration=Exploration.read(Path(request.points)))
        return result

    def _hurried(
        self, request: RunRequest, trial: Trial, plan: PlanFile, *, is_replay: bool
    ) -> RunRequest:
        """Cut the end of a run short. All that precedes a failure follows from the plan's text."""
        is_shared = trial.is_at_points or is_in_rounds(trial)
        if self.backend == "sim":
            # The whole run is cheap, and its other violations are wanted too.
            return replace(request, stop_at=ANY_CHECK if is_shared else None)
        if trial.stop_at is not None and not is_shared:
            return replace(request, stop_at=_line_of(trial.stop_at, plan))
        is_search = not is_replay and trial.stop_at is None
        watch = trial.base.watch_seconds if is_search else None
        return replace(request, stop_at=ANY_CHECK, watch=watch)

    def _compiled(self, plan: PlanFile, origin: str, planted_bug: str | None) -> RunRequest:
        """Return the request for a plan in memory, with the pytest settings of `origin`."""
        folder = self._base.reports / f"run-{threading.get_native_id()}"
        # Compiling holds the GIL, so one trial at a time finishes sooner than all at once.
        with self._compile_lock:
            module = self._module_folder(origin) / folder.name / "test_hunt.py"
            text = compile_plan(self._project, plan, module)
        for each in {folder, module.parent}:
            shutil.rmtree(each, ignore_errors=True)
            each.mkdir(parents=True, exist_ok=True)
        module.write_text(text, encoding="utf-8")
        return replace(self._base, modules=[module], reports=folder / "reports", plant=planted_bug)

    def _prepare(self, trial: Trial, plan: PlanFile) -> RunRequest:
        request = self._compiled(plan, trial.base.plan, trial.planted_bug)
        if trial.exploration is None:
            return request
        points = request.reports.absolute().with_name("points.json")
        _write_exploration(trial.exploration, points)
        return replace(request, points=str(points))

    def _module_folder(self, plan: str) -> Path:
        """Return a folder that has the pytest settings of a plan's own module.

        With `generated: tests/generated`, a trial must be below tests/conftest.py as well.
        """
        root = self._base.root
        own = (root / output_path(self._project.config, plan)).parents
        inner = (each for each in own if root in each.parents)
        parent = next(filter(_has_pytest_settings, inner), root)
        if parent not in self._module_folders:
            scratch = self._executor.enter_context(scratch_dir(parent, ".hunt-"))
            self._module_folders[parent] = scratch
        return self._module_folders[parent]

    def _run(
        self, trial: Trial, plan: PlanFile, request: RunRequest, is_replay: bool, cancel: Cancel
    ) -> TrialResult:
        if (admission := self._admission) is None:
            return self._execute(trial, plan, request, cancel)
        attempts, episode = count(), trial.episode

        def start() -> TrialResult:
            # A repetition must not replace the logs of a violation that it does not reproduce.
            is_first = not next(attempts)
            reports = request.reports if is_first else request.reports.with_name("again")
            if not is_first and trial.exploration is not None and request.points is not None:
                _write_exploration(trial.exploration, Path(request.points))
            attempt = replace(request, reports=reports)
            result = self._execute(trial, plan, attempt, self._sampling(admission, cancel))
            if result.failed_to_start and _has_begun_trials(request):
                return replace(result, failed_to_start=False)
            return result

        def on_failed_start(result: TrialResult) -> None:
            reason = result.reason.partition("\n")[0]
            self.on_notice(f"repeating a run whose cluster did not start: {reason}")

        return admission.run(
            start,
            lambda: cancel(WAITING),
            # A trigger does not depend on timing, and a loop of trials may take minutes to end.
            alone=is_replay and trial.script is None and episode is None,
            may_repeat=trial.exploration is None and episode is None,
            priority=_priority(trial),
            scenario=trial.base.location,
            on_failed_start=on_failed_start,
        )

    def _sampling(self, admission: Admission, cancel: Cancel) -> Cancel:
        def on_tick(seconds: float) -> bool:
            admission.sample()
            admission.is_one_at_a_time = self._executor.takes_turns
            return cancel(seconds)

        return on_tick

    def _execute(
        self, trial: Trial, plan: PlanFile, request: RunRequest, cancel: Cancel
    ) -> TrialResult:
        if cancel(0.0):
            return TrialResult(NOT_STARTED)
        folder = request.modules[0].parents[1]
        is_direct = request.verdict_only and folder in self._without_pytest
        result = self._executor.run(replace(request, direct=is_direct), self, cancel)
        if not result.progress.needs_pytest:
            self._without_pytest.add(folder)
        if result.interrupted:
            return read_interrupted_run(trial, plan, request.reports, result.progress)
        if not result.outcomes:
            reason = why_no_result(result, request.reports)
            error = TrialResult("error", reason=reason, folder=request.reports)
            return with_reported_results(error, trial, result.progress)
        outcome = result.outcomes[-1]
        return read_trial_result(trial, plan, outcome, request.reports / outcome.folder)


def _has_pytest_settings(folder: Path) -> bool:
    texts = (read_module(str(folder / name)) for name in _PYTEST_FILES)
    return any(text is not None and not is_guard(text) for text in texts)


def _write_exploration(exploration: Exploration, path: Path) -> None:
    # A run that cannot start must not appear to have repeated the trials of the one before.
    exploration.model_copy(update={"batch": [], "is_verified": False}).write(path)


def _has_begun_trials(request: RunRequest) -> bool:
    return request.points is not None and bool(Exploration.read(Path(request.points)).batch)


def _priority(trial: Trial) -> Priority:
    if trial.is_at_points:
        return Priority.POINTS
    if trial.episode is None or (trial.reports_rounds and not trial.has_precedence):
        return Priority.NORMAL
    return Priority.OPENING if trial.reports_rounds else Priority.CONFIRMATION


def _line_of(check: n.Node | None, plan: PlanFile) -> int | None:
    """Return the line of a check in a plan, unless the plan has it more than once."""
    if check is None:
        return None
    tree, _ = parse(from_text(plan.text, plan.path))
    lines = [node.span.line for node in walk(tree) if node == check]
    return lines[0] if len(lines) == 1 else None


def compile_plan(project: Project, plan: PlanFile, module: Path) -> str:
    """Return the pytest module for a plan in memory. Raise InvalidTrialError if it has errors."""
    root = project.root.absolute()
    build = Build(EditedInputs(str(root), {plan.path: plan.text}), None, project.config)
    model = build.model(plan.path)
    if model is None:
        errors = [each for each in build.project.problems.all() if each.severity is Severity.ERROR]
        raise InvalidTrialError(errors[0].message if errors else "the file is not a plan")
    return emit(model, partial(build.place, relative_path(module, root))).text


@contextmanager
def local_executor(
    project: Project,
    backend: str = "sim",
    *,
    threads: int | None = 1,
    allow_hosts: Sequence[str] = (),
) -> Iterator[LocalTrialExecutor]:
    """Provide an executor for this host, and remove the files of its trials afterwards.

    Without a number of `threads`, a run on real servers waits until the host has idle time for it.
    """
    root, admission = project.root.absolute(), None
    # A simulation does not depend on how much CPU time it gets.
    if backend != "sim" and TRIAL.starved is Starved.FAILURES:
        admission = Admission(HostLoad().read, by_load=not threads)
    executor = Executor(TRIAL, root, threads=threads or default_threads(backend), forks=True)
    # The scratch folder is inside the project, so that pytest finds the project's settings.
    with scratch_dir(project.reports(None), "hunt-") as scratch, executor:
        base = RunRequest(
            root=root,
            reports=scratch,
            backend=backend,
            allow_hosts=tuple(allow_hosts),
            verdict_only=backend in ("sim", "local"),
            is_trial=True,
        )
        yield LocalTrialExecutor(project, executor, base, admission)
