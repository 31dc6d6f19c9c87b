"""The loop of `planc run --watch`, which reruns the scenarios that each edit changes."""

import threading
from collections.abc import Callable, Sequence
from importlib import import_module

from planc.cli.console import print_error
from planc.cli.output.diagnostics import show_diagnostics
from planc.errors import UsageError
from planc.execution.impact.edit_tracker import EditTracker
from planc.execution.runner.executor import Executor
from planc.execution.runner.pytest_supervisor import RunObserver, on_stop_signal
from planc.execution.runner.request import RunRequest
from planc.execution.runner.result import RunResult
from planc.execution.runner.selection import ScenarioFilter
from planc.project.project import Compiled, Project, compiled_plans, write_modules
from planc_host.text_sanitizer import sanitize
from planc_vocabulary.phrases import first_few

POLL_INTERVAL = 0.05
"""Seconds between two checks of the files."""

RunScenarios = Callable[[Compiled, ScenarioFilter, "Watch"], bool]
"""Runs the selected scenarios, displays the result, and returns whether the run completed. It may
raise UsageError."""


class Watch:
    def __init__(
        self, project: Project, paths: Sequence[str], output_format: str, executor: Executor
    ) -> None:
        self._project = project
        self._paths = paths
        self._format = output_format
        self._tracker = EditTracker(project, paths)
        self._stopped = threading.Event()
        self._executor = executor

    def run(self, run_scenarios: RunScenarios) -> None:
        """Run all scenarios, then the changed ones after each edit, until `stop` is called."""
        with on_stop_signal(self.stop):
            while not self._stopped.is_set():
                self._tracker.checkpoint()
                try:
                    self._run_changed(run_scenarios)
                except UsageError as error:
                    print_error(error)
                if outputs := self._tracker.end_round():
                    names = first_few(outputs, 3)
                    print(sanitize(f"ignoring {names}, which the runs seem to rewrite"))
                if not self._stopped.is_set() and not self._tracker.has_edits():
                    _load_compiler()
                    files = self._tracker.file_count
                    print(f"\nwatching {files} files for edits; press Ctrl-C to stop", flush=True)
                while not (self._stopped.wait(POLL_INTERVAL) or self._tracker.has_edits()):
                    pass

    def stop(self) -> None:
        self._stopped.set()
        self._executor.stop()

    def run_until_edit(self, request: RunRequest, observer: RunObserver) -> RunResult:
        """Run a job, and interrupt it as soon as an edit makes it obsolete."""
        return self._executor.run(request, observer, lambda _: self._tracker.has_edits())

    def _run_changed(self, run_scenarios: RunScenarios) -> None:
        result = self._project.generate(self._paths)
        self._tracker.track_inputs(result)
        if not result.has_errors:
            write_modules(result)
        show_diagnostics(result, self._format)
        if result.has_errors:
            return
        changed = self._tracker.changed_tests(result)
        if not any(changed.values()):
            print("the edit changes no scenario")
        elif run_scenarios(
            compiled_plans(result),
            lambda plan, scenario: scenario.test in changed[plan.source],
            self,
        ):
            self._tracker.mark_as_run()


def _load_compiler() -> None:
    """Spare the first edit the imports that a compilation from the cache did not need."""
    for name in ("pipeline.build", "syntax.parser", "emit.module_renderer"):
        import_module(f"planc.{name}")
