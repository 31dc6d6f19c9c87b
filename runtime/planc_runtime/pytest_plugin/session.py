"""Pytest session hooks that write progress messages, the run manifest and the final reports."""

from __future__ import annotations

import json
import os
import tempfile
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import chdir, contextmanager, suppress
from pathlib import Path
from typing import IO, TYPE_CHECKING, Any

import pytest

from planc_runtime import parent_watchdog
from planc_runtime.errors import PlancError
from planc_runtime.pytest_plugin.duplicates import remove_duplicates
from planc_runtime.pytest_plugin.report_folders import PlanInProject, plan_of, report_folders
from planc_runtime.pytest_plugin.scenario_items import declaration_of, strip_repetition, title_of
from planc_runtime.results import progress_messages
from planc_runtime.session_request import TERMINAL_VARIABLE, SessionRequest
from planc_vocabulary.report_dir_lock import ReportDir
from planc_vocabulary.system_calls.descriptors import descriptor_of_parent

if TYPE_CHECKING:
    from planc_runtime.plan.scenario import ScenarioDeclaration

SESSION = "planc-session"
"""The name under which `Session` is registered with pytest's plug-in manager."""
RESULT_ATTRIBUTE = "planc"
"""The attribute of a test report that carries the scenario's progress line to the controller."""
_COLLECTED = "planc_collected"
"""The key of the file in which a pytest-xdist worker passes on the scenarios that it collected."""
_NOT_REACHED = "the run ended before it began"


def request_of(config: pytest.Config) -> SessionRequest:
    return SessionRequest.from_options(config.option)


class Session:
    """Writes progress and reports. Under pytest-xdist, only the controller does either."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._is_worker = hasattr(config, "workerinput")
        self.run_id: str = getattr(config, "workerinput", {}).get("testrunuid", os.urandom(8).hex())
        """The same in all workers of one session."""
        self._progress_file: IO[str] | None = None
        self._begun = False
        self._locked: dict[Path, ReportDir] = {}
        """The report directories that this session has locked. A runner holds its own lock."""
        self._indexes: list[Path] = []
        self._collected: dict[str, dict[str, str]] = {}
        """The `OmittedScenario` fields of every collected scenario, by node id."""
        self._selected: dict[tuple[str, PlanInProject], bool] = {}
        """Whether each scenario is selected. Node ids outside the rootdir may not be unique."""
        self._folders: dict[PlanInProject, Path] = {}
        self._started: set[str] = set()

    @property
    def _request(self) -> SessionRequest:
        return request_of(self._config)

    # --- collection

    def pytest_sessionstart(self) -> None:
        if not self._is_worker and TERMINAL_VARIABLE in os.environ:
            from planc_runtime.debugger import DebuggerState

            DebuggerState.request_terminal = lambda: self._emit(
                progress_messages.TerminalRequested()
            )

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> Generator[None]:
        """Narrow the selection to this phase, after all other plug-ins have deselected tests."""
        remove_duplicates(self._config, items)
        yield
        selected = list(items)
        if tags := self._request.phase_tags:
            from _pytest.mark.expression import Expression

            phase = Expression.compile(tags)
            items[:] = [item for item in selected if phase.evaluate(_tag_matcher(item))]
            in_phase = set(items)
            later = [item for item in selected if item not in in_phase]
            self._config.hook.pytest_deselected(items=later)
        self._record(selected, _NOT_REACHED)

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Tell the controller, which collects nothing, before xdist lets it start the tests."""
        path = getattr(self._config, "workerinput", {}).get(_COLLECTED)
        if path is not None and self._collected:
            selected = [
                [node_id, str(plan.root), plan.source, plan.key, is_selected]
                for (node_id, plan), is_selected in self._selected.items()
            ]
            count = sum(declaration_of(item) is not None for item in session.items)
            with suppress(OSError), open(path, "x", encoding="utf-8") as file:
                json.dump([self._collected, selected, count], file)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        """Begin the run only if it will take place, because that removes earlier results."""
        stops = session.testsfailed and not self._config.option.continue_on_collection_errors
        if not self._is_worker and not stops:
            self._begin(sum(declaration_of(item) is not None for item in session.items))
        return (yield)

    def pytest_deselected(self, items: Iterable[pytest.Item]) -> None:
        self._record(items)

    def _record(self, items: Iterable[pytest.Item], because: str = "") -> None:
        for item in items:
            declaration, plan = declaration_of(item), plan_of(item)
            if declaration is not None and plan is not None:
                self._selected[item.nodeid, plan] = bool(because)
                self._collected[item.nodeid] = {
                    "plan": declaration.plan.key,
                    "plan_title": declaration.plan.title,
                    "source": declaration.plan.source,
                    "title": title_of(item, declaration),
                    "line": _line_of(declaration),
                    "severity": declaration.severity or declaration.plan.severity,
                    "because": because,
                }

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        path = Path(tempfile.gettempdir(), f"planc-collected-{os.urandom(8).hex()}.json")
        node.workerinput[_COLLECTED] = str(path)
        self._config.add_cleanup(lambda: path.unlink(missing_ok=True))

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, node: Any) -> None:
        """Begin the run with the scenarios that the first worker collected."""
        path = Path(node.workerinput[_COLLECTED])
        try:
            collected, selected, count = json.loads(path.read_text(encoding="utf-8"))
        except OSError:
            return
        if not self._begun:
            self._collected = collected
            for node_id, root, source, key, is_selected in selected:
                self._selected[node_id, PlanInProject(Path(root), source, key)] = is_selected
            self._begin(count)

    # --- report directories

    def reports_of(self, plan: PlanInProject) -> Path:
        """Return the directory to which this session writes the results of a plan."""
        if plan not in self._folders:
            chosen = self._config.getoption("planc_reports")
            folder = None if chosen is None else self._config.invocation_params.dir / chosen
            self._folders = report_folders({plan, *(p for _, p in self._selected)}, folder)
        folder = self._folders[plan]
        return self._locked[folder].folder if folder in self._locked else folder

    def _selected_plans(self) -> dict[Path, list[PlanInProject]]:
        """Return the plans of the run, including those of later phases, by their directory."""
        found: dict[Path, list[PlanInProject]] = {}
        for (_, plan), is_selected in self._selected.items():
            if is_selected:
                found.setdefault(self.reports_of(plan), []).append(plan)
        return found

    def _begin(self, count: int) -> None:
        option = self._config.option
        if not count or option.collectonly or getattr(option, "setuponly", False):
            return
        from planc_runtime.results.manifest import begin_run, continue_run

        request = self._request
        if request.lock_fd is None:
            for reports in self._selected_plans():
                self._lock(reports)
        self._begun = True
        prepare = continue_run if request.phase > 1 else begin_run
        selected = self._selected_plans()
        with self._exit_on_error():
            for reports, plans in selected.items():
                prepare(reports, {plan.key for plan in plans}, new_baseline=request.new_baseline)
        first = str(next(iter(selected), request.reports))
        self._emit(progress_messages.SessionStarted(count, request.backend, request.seed, first))

    def _lock(self, reports: Path) -> None:
        """Lock a report directory, or switch to a side directory if another run holds it."""
        # The workers of pytest-xdist already have the path, so it can no longer change.
        has_workers = self._config.getoption("dist", "no") != "no"
        # The next write reports a directory that is not writable.
        with suppress(OSError):
            directory = ReportDir.alone(reports) if has_workers else ReportDir.take(reports)
            if directory is None:
                pytest.exit(
                    f"another run is writing to {reports}\n"
                    "wait until it ends, or write elsewhere: --planc-reports DIR",
                    returncode=2,
                )
            self._locked[reports] = directory

    # --- execution

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        self._started.add(nodeid)
        if not self._is_worker and (row := self._collected.get(nodeid)):
            self._emit(
                progress_messages.ScenarioStarted(nodeid, row["plan"], row["title"], row["line"])
            )

    def listener(self, node_id: str) -> Callable[[dict[str, Any]], None] | None:
        """Return the callback for a scenario's events, or None if no progress is written."""
        if self._request.progress is None:
            return None
        return lambda event: self._on_event(node_id, event)

    def _on_event(self, node_id: str, event: dict[str, Any]) -> None:
        if event["kind"] == "image":
            message = progress_messages.ImageAdvanced(node_id, event["text"], event["milestone"])
            (self._emit_from_worker if self._is_worker else self._emit)(message)
        elif self._is_worker:
            return
        elif event["kind"] == "scenario":
            self._emit(progress_messages.ScenarioAdvanced(node_id, event["phase"], "", event["t"]))
        elif event["kind"] == "step":
            self._emit(
                progress_messages.ScenarioAdvanced(node_id, "drive", event["text"], event["t"])
            )

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        line = getattr(report, RESULT_ATTRIBUTE, None)
        if line is not None and not self._is_worker:
            self._write_line(line)
        elif report.failed and self._begun:
            crash = getattr(report.longrepr, "reprcrash", None)
            text = (crash.message if crash else report.longreprtext).strip().partition("\n")[0]
            self._emit(progress_messages.ErrorInTest(report.nodeid, report.when or "", text))
            if report.when == "setup":
                # The reports list it as not run, instead of omitting it.
                self._started.discard(report.nodeid)

    # --- completion

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, exitstatus: int) -> None:
        if not self._begun:
            return
        request = self._request
        # A runner that was killed can no longer render the reports that it deferred.
        renders = (request.render_reports or parent_watchdog.parent_is_gone()) and not request.phase
        with self._exit_on_error():
            for reports, plans in self._selected_plans().items():
                self._record_omitted(reports, later_phase=request.phase > 1)
                if renders:
                    # Coverage reports name files relative to the working directory.
                    with chdir(os.path.commonpath([plan.root for plan in plans])):
                        self._render_reports(reports)
        self._emit(progress_messages.SessionFinished(int(exitstatus)))
        if self._progress_file is not None:
            self._progress_file.close()

    def _record_omitted(self, reports: Path, *, later_phase: bool) -> None:
        from planc_runtime.results.manifest import OmittedScenario, record_omitted

        # A repeated test is listed once, however many of its repetitions did not start.
        rows = {
            strip_repetition(node_id): OmittedScenario.model_validate(self._collected[node_id])
            for node_id, plan in self._selected
            if node_id not in self._started and self.reports_of(plan) == reports
        }
        record_omitted(reports, rows.values(), later_phase=later_phase)

    def _render_reports(self, reports: Path) -> None:
        from planc_runtime.report import assemble
        from planc_runtime.results.merge import merge_concurrent_runs

        directory = next((each for each in self._locked.values() if each.folder == reports), None)
        if directory is None:
            self._indexes.append(assemble(reports).index)
            return
        with directory:
            merge_concurrent_runs(directory)
            self._indexes.append(assemble(directory.folder).index)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        for index in self._indexes:
            terminalreporter.write_line(f"planc report: {index}")

    @contextmanager
    def _exit_on_error(self) -> Iterator[None]:
        try:
            yield
        except PlancError as error:
            self._emit(progress_messages.SessionError(error.message, error.help))
            pytest.exit(f"{error.message}\n{error.help}".strip(), returncode=2)

    def _emit(self, message: progress_messages.ProgressLine) -> None:
        self._write_line(progress_messages.encode(message))

    def _emit_from_worker(self, message: progress_messages.ProgressLine) -> None:
        """Write to the controller's file, because pytest-xdist forwards only the ends of tests."""
        folder, _, number = str(target := self._request.progress).rpartition("/")
        if folder == "/dev/fd":
            target = descriptor_of_parent(number)
        if target not in (None, "-"):
            with (
                suppress(OSError),
                open(str(target), "a", encoding="utf-8", opener=_no_wait) as file,
            ):
                file.write(progress_messages.encode(message) + "\n")

    def _write_line(self, line: str) -> None:
        """Write and flush a progress line. A reader that has gone away must not end the run."""
        target = self._request.progress
        if target is None or self._is_worker:
            return
        if target == "-":
            reporter = self._config.pluginmanager.get_plugin("terminalreporter")
            if reporter is not None:
                reporter.write_line(line)
            return
        try:
            if self._progress_file is None:
                self._progress_file = open(target, "a", encoding="utf-8")  # noqa: SIM115
            self._progress_file.write(line + "\n")
            self._progress_file.flush()
        except OSError:
            self._progress_file = None


def _no_wait(path: str, flags: int) -> int:
    """Open a file. A pipe without a reader is an error instead of blocking."""
    return os.open(path, flags | getattr(os, "O_NONBLOCK", 0))


def _tag_matcher(item: pytest.Item) -> Any:
    return lambda tag: item.get_closest_marker(tag) is not None


def _line_of(declaration: ScenarioDeclaration) -> str:
    from planc_runtime.plan.sourcemap import locate

    location = declaration.location
    return str(locate(location, declaration.plan.source)) if location else ""
