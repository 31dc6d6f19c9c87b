"""Pytest session hooks that write progress messages, the run manifest and the final reports."""

import json
import os
import tempfile
from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import ExitStack, chdir, contextmanager, suppress
from enum import StrEnum
from functools import cached_property
from pathlib import Path
from typing import IO, Any

import pytest
lazy from _pytest.mark.expression import Expression

from planc_host.held_stops import terminating_as_interrupt
from planc_host.system_calls.descriptors import descriptor_of_parent
from planc_host.text_sanitizer import sanitize
from planc_runtime.errors import PlancError
from planc_runtime.pytest_plugin import parent_watchdog
from planc_runtime.pytest_plugin.duplicates import remove_duplicates
from planc_runtime.pytest_plugin.project_outputs import is_started_by_planc
from planc_runtime.pytest_plugin.report_folders import plan_of, report_folders, settings_of
from planc_runtime.pytest_plugin.scenario_items import (
    CollectedTest,
    PlanInProject,
    declaration_of,
    fields_of,
    repetition_of,
    test_name,
    title_of,
)
from planc_runtime.results import progress_messages
from planc_runtime.session.request import TERMINAL_VARIABLE, SessionRequest
lazy from planc_host import git_exclusion
lazy from planc_host.private_folders import remove_abandoned_folders
lazy from planc_host.report_dir_lock import ReportDir
lazy from planc_host.shared_folder import new_shared_folder
lazy from planc_runtime.engine.options import Options, Test
lazy from planc_runtime.engine.scenario_folder import scenario_folder
lazy from planc_runtime.engine.strategy import Strategy
lazy from planc_runtime.hunt.trial_strategy import trial_strategy
lazy from planc_runtime.mutate.wiring import control_strategy
lazy from planc_runtime.pytest_plugin.durations import read_durations, store_durations
lazy from planc_runtime.pytest_plugin.last_verdict import LastVerdict
lazy from planc_runtime.pytest_plugin.result_recorder import ResultRecorder
lazy from planc_runtime.pytest_plugin.run_history import RunHistory
lazy from planc_runtime.pytest_plugin.shards import shard_of
lazy from planc_runtime.pytest_plugin.terminal_filter import TerminalFilter
lazy from planc_runtime.pytest_plugin.uncollected import uncollected_tests
lazy from planc_runtime.report import assemble
lazy from planc_runtime.report.results_reader import plan_folders
lazy from planc_runtime.results.manifest import (
    OmittedScenario,
    begin_run,
    continue_run,
    record_omitted,
)
lazy from planc_runtime.results.merge import merge_concurrent_runs
lazy from planc_runtime.results.report_outputs import claim_for_run, outputs_of_run
lazy from planc_runtime.session.debugger import DebuggerState
lazy from planc_vocabulary.controls.argument_parser import SURVEY

SESSION = "planc-session"
"""The name under which `SessionReporter` is registered with pytest's plug-in manager."""
_COLLECTED = "planc_collected"
"""The key of the file in which a pytest-xdist worker passes on the scenarios that it collected."""
_SHARED = "planc_shared"
DURATIONS = "planc_durations"
"""The key of the stored durations. The controller reads them, since all workers need one order."""
_FIXTURE_PLUGIN = "planc.fixture.plugin"
_HAS_CLUSTER = "planc_has_cluster"
_LAST_FAILED = "cache/lastfailed"
_SHOWN_SKIPS = 5
_NOT_REACHED = "the run ended before it began"
_Key = tuple[str, PlanInProject]
"""A node id with its plan. Node ids outside the rootdir may not be unique."""
_KEY = pytest.StashKey[_Key]()


class _Choice(StrEnum):
    NOW = "now"
    OTHER_PHASE = "other phase"
    OTHER_SHARD = "other shard"
    DESELECTED = "deselected"

    @property
    def is_in_run(self) -> bool:
        return self in (_Choice.NOW, _Choice.OTHER_PHASE)


def strategy_of(request: SessionRequest, control: str | None) -> Strategy:
    """Return the strategy of a test, given the control that the request has for it."""
    strategy = Strategy()
    if control or request.control_of:
        survey = control == SURVEY or bool(request.control_of)
        defect = None if control == SURVEY else control
        strategy = control_strategy(defect, survey=survey)
    elif request.is_trial:
        strategy = trial_strategy(request)
    return strategy


def request_of(config: pytest.Config, root: Path | None = None) -> SessionRequest:
    """Return the session's request. Unless an option names the backend, each project does."""
    if root is None or names_backend(config):
        return SessionRequest.from_options(config.option)
    default = settings_of(root).get("backend", SessionRequest.backend)
    return SessionRequest.from_options(config.option, str(default))


def names_backend(config: pytest.Config) -> bool:
    return config.option.planc_backend is not None


def shared_folder_of_xdist(config: pytest.Config) -> str | None:
    """Return the `SharedFolder` of pytest-xdist's workers, if this is one on the same host."""
    folder = getattr(config, "workerinput", {}).get(_SHARED)
    return str(folder) if folder and os.path.isdir(folder) else None


class SessionReporter:
    """Writes progress and reports. Under pytest-xdist, only the controller does either."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        config.add_cleanup(settings_of.cache_clear)
        self._is_xdist_worker = hasattr(config, "workerinput")
        own_id = getattr(config, "workerinput", {}).get("testrunuid", os.urandom(8).hex())
        self.run_id: str = self._request.run_id or own_id
        """The same in all xdist workers of one session."""
        self._progress_file: IO[str] | None = None
        self.relay: Callable[[str], None] | None = None
        """Takes the progress lines in a fork, because those of two writers could mix."""
        self._recorder: ResultRecorder | None = None
        """It exists in the controller, once the run has begun."""
        self._locked: dict[Path, ReportDir] = {}
        """The report directories that this session has locked. A runner holds its own lock."""
        self._indexes: list[Path] = []
        self._histories: dict[Path, RunHistory] = {}
        self._flaky: list[str] = []
        self._collected: dict[_Key, CollectedTest] = {}
        self._choices: dict[_Key, _Choice] = {}
        self._uncollected: list[CollectedTest] = []
        self._folders: dict[PlanInProject, Path] = {}
        self._unstarted: dict[str, CollectedTest] = {}
        self._durations: dict[str, float] | None = None
        self._exit_reason = ""
        self._stop_signals = ExitStack()
        """Only a session with scenarios changes the effect of SIGTERM."""
        self._is_filtered = is_started_by_planc(config)
        """The command filters what it shows of pytest's output."""
        self._correction = ""
        """The reason why the results overrule pytest's exit status."""

    @property
    def _request(self) -> SessionRequest:
        return request_of(self._config)

    def _filter_terminal(self) -> None:
        plugins = self._config.pluginmanager
        if not self._is_filtered and plugins.has_plugin("terminalreporter"):
            self._is_filtered = True
            plugins.register(TerminalFilter(self._config))

    # --- collection

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.fspath.endswith(".plan"):
            self._filter_terminal()

    def pytest_sessionstart(self, session: pytest.Session) -> None:
        self._session = session
        if not self._is_xdist_worker and TERMINAL_VARIABLE in os.environ:
            DebuggerState.request_terminal = lambda: self._emit(
                progress_messages.TerminalRequested()
            )

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_make_collect_report(
        self, collector: pytest.Collector
    ) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
        report = yield
        if not report.passed and self._request.phase <= 1:
            self._uncollected += uncollected_tests(collector, report)
        return report

    @pytest.hookimpl(wrapper=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> Generator[None]:
        """Narrow the selection to this phase, after all other plug-ins have deselected tests."""
        remove_duplicates(self._config, items)
        # A plug-in may remove tests without calling `pytest_deselected`.
        self._record(items, _Choice.DESELECTED)
        yield
        if self._request.shard:
            self._keep_shard(items)
        selected = list(items)
        if tags := self._request.phase_tags:
            phase = Expression.compile(tags)
            items[:] = [item for item in selected if phase.evaluate(_tag_matcher(item))]
            in_phase = set(items)
            later = [item for item in selected if item not in in_phase]
            self._config.hook.pytest_deselected(items=later)
            self._record(later, _Choice.OTHER_PHASE)

    def _keep_shard(self, items: list[pytest.Item]) -> None:
        tests = {item: self._collected[item.stash[_KEY]] for item in items if _KEY in item.stash}
        others = {item: test for item, test in tests.items() if self._other_shard(test)}
        items[:] = [item for item in items if item not in others]
        self._config.hook.pytest_deselected(items=list(others))
        self._record(others, _Choice.OTHER_SHARD)

    def _other_shard(self, test: CollectedTest) -> int | None:
        """Return the shard of a test, unless this session runs that shard."""
        if not (shard := self._request.shard):
            return None
        number = shard_of(test.plan.key, test.name, shard[1])
        return None if number == shard[0] else number

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection_finish(self, session: pytest.Session) -> None:
        """Tell the controller, which collects nothing, before xdist lets it start the tests."""
        self._record(session.items, _Choice.NOW)
        plans = {plan for _, plan in self._collected}
        if plans or self._uncollected:
            git_exclusion.exclude_bytecode()
            git_exclusion.exclude_earlier_bytecode()
            for root in {plan.root for plan in plans}:
                git_exclusion.make_state_folder(root)
        for test in self._uncollected:
            if test.plan not in plans:
                self._add(test, _Choice.OTHER_SHARD if self._other_shard(test) else _Choice.NOW)
        path = getattr(self._config, "workerinput", {}).get(_COLLECTED)
        if path is not None and self._collected:
            rows = [
                [self._choices[node_id, plan], node_id, str(plan.root), plan.source, plan.key, rest]
                for node_id, plan, *rest in self._collected.values()
            ]
            with suppress(OSError), open(path, "x", encoding="utf-8") as file:
                json.dump(rows, file)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtestloop(self, session: pytest.Session) -> Generator[None, object, object]:
        """Begin the run only if it will take place, because that removes earlier results."""
        stops = session.testsfailed and not self._config.option.continue_on_collection_errors
        if not self._is_xdist_worker and not stops:
            self._begin()
        with self._stop_signals:
            if self._collected:
                self._stop_signals.enter_context(terminating_as_interrupt())
            return (yield)

    def pytest_deselected(self, items: Iterable[pytest.Item]) -> None:
        self._record(items, _Choice.DESELECTED)

    def add_deselected(self, test: CollectedTest) -> None:
        """Record a test for which pytest makes no item."""
        self._add(test, _Choice.DESELECTED)

    def _record(self, items: Iterable[pytest.Item], choice: _Choice) -> None:
        for item in items:
            if (key := item.stash.get(_KEY, None)) is not None:
                # pytest-xdist appends the group of a test to its node id.
                del self._choices[key]
                test = self._collected.pop(key)._replace(node_id=item.nodeid)
            elif (declaration := declaration_of(item)) and (plan := plan_of(item)):
                fields = fields_of(declaration, title_of(item, declaration))
                test = CollectedTest(
                    item.nodeid, plan, test_name(item), repetition_of(item), fields
                )
            else:
                continue
            item.stash[_KEY] = self._add(test, choice)

    def _add(self, test: CollectedTest, choice: _Choice) -> _Key:
        key = test.node_id, test.plan
        self._collected[key], self._choices[key] = test, choice
        self._filter_terminal()
        return key

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        path = Path(tempfile.gettempdir(), f"planc-collected-{os.urandom(8).hex()}.json")
        node.workerinput[_COLLECTED] = str(path)
        self._config.add_cleanup(lambda: path.unlink(missing_ok=True))
        # Only the xdist workers will see which projects have plans, and their backends.
        is_simulated = self._request.backends == ("sim",)
        if node.workerinput["workercount"] > 1 and not is_simulated:
            node.workerinput[_SHARED] = self._shared_folder
            node.workerinput[DURATIONS] = self.durations()

    def durations(self) -> dict[str, float]:
        """Return the durations that order the scenarios. There are none if a failure ends all."""
        config = self._config
        if self._durations is not None:
            return self._durations
        roots = {config.rootpath, config.invocation_params.dir}
        roots |= {plan.root for _, plan in self._collected}
        self._durations = {} if config.getoption("maxfail") else read_durations(sorted(roots))
        return self._durations

    @property
    def setup_copies(self) -> Path:
        """A folder that all processes of the run share, and that is removed with it."""
        shared = self._request.shared_folder or shared_folder_of_xdist(self._config)
        return Path(shared or self._shared_folder, "setups")

    @property
    def failed_systems(self) -> Path:
        """A folder of this session alone, because each trial of a hunt is meant to fail."""
        return Path(shared_folder_of_xdist(self._config) or self._shared_folder, "failed")

    @property
    def broken_loads(self) -> Path:
        return self.failed_systems.with_name("broken")

    @cached_property
    def _shared_folder(self) -> str:
        stack = ExitStack()
        self._config.add_cleanup(stack.close)
        return str(stack.enter_context(new_shared_folder(processes=2)))

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, node: Any) -> None:
        """Begin the run with the scenarios that the first xdist worker collected."""
        path = Path(node.workerinput[_COLLECTED])
        try:
            rows = json.loads(path.read_text(encoding="utf-8"))
        except OSError:
            return
        if self._recorder is None:
            for choice, node_id, root, source, key, rest in rows:
                plan = PlanInProject(Path(root), source, key)
                self._add(CollectedTest(node_id, plan, *rest), _Choice(choice))
            self._begin()
            self._stop_signals.enter_context(terminating_as_interrupt())

    # --- report directories

    def reports_of(self, plan: PlanInProject) -> Path:
        """Return the directory to which this session writes the results of a plan."""
        if plan not in self._folders:
            chosen = self._config.getoption("planc_reports")
            folder = None if chosen is None else Path(chosen)
            self._folders = report_folders({plan, *(p for _, p in self._collected)}, folder)
        folder = self._folders[plan]
        return self._locked[folder].folder if folder in self._locked else folder

    def _folder_of(self, test: CollectedTest, request: SessionRequest) -> Path:
        control = request.control_for(f"{test.plan.source}::{test.name}")
        options = Options(
            reports=self.reports_of(test.plan),
            plant=request.plant,
            strategy=strategy_of(request, control),
        )
        return scenario_folder(test.plan.key, Test(test.name, repeat=test.repeat), options)

    def _selected_plans(self) -> dict[Path, list[PlanInProject]]:
        """Return the plans of the run, including those of later phases, by their directory."""
        found: dict[Path, list[PlanInProject]] = {}
        for (_, plan), choice in self._choices.items():
            if choice.is_in_run:
                found.setdefault(self.reports_of(plan), []).append(plan)
        return found

    def _begin(self) -> None:
        tests = [each for key, each in self._collected.items() if self._choices[key] is _Choice.NOW]
        option = self._config.option
        if not tests or option.collectonly or getattr(option, "setuponly", False):
            return
        remove_abandoned_folders()
        # A fork or a worker may be killed during this session.
        self._config.add_cleanup(remove_abandoned_folders)
        request = self._request
        if not is_started_by_planc(self._config):
            self._config.pluginmanager.register(LastVerdict(self._session))
        self._claim_outputs()
        if request.lock_fd is None:
            for reports in self._selected_plans():
                self._lock(reports)
            self._claim_outputs()
        prepare = continue_run if request.phase > 1 else begin_run
        selected = self._selected_plans()
        with self._exit_on_error():
            for reports, plans in selected.items():
                self._keep_history(reports, plans)
                prepare(reports, {plan.key for plan in plans}, new_baseline=request.new_baseline)
                # A session that is killed must still have accounted for every scenario.
                self._record_omitted(reports)
        by_folder = {self._folder_of(each, request): each for each in tests}
        self._recorder = ResultRecorder(by_folder, self._backend_of, self._emit)
        self._unstarted = {each.node_id: each for each in tests}
        first = str(next(iter(selected), request.reports))
        backend = self._backend_of(tests[0])
        self._emit(progress_messages.SessionStarted(len(tests), backend, request.seed, first))
        self._recorder.add_uncollected()

    def _claim_outputs(self) -> None:
        """Stop if the run would replace a file of the user's."""
        if is_started_by_planc(self._config) and self._request.lock_fd is None:
            return  # The command has claimed or created the whole directory.
        for reports, plans in self._selected_plans().items():
            keys = [plan.key for plan in plans]
            if self._config.getoption("lf", False):
                keys += (each.relative_to(reports).as_posix() for each in plan_folders(reports))
            with self._exit_on_error():
                claim_for_run(reports, outputs_of_run(keys), "--planc-reports DIR")

    def _keep_history(self, reports: Path, plans: list[PlanInProject]) -> None:
        if not is_started_by_planc(self._config) and not self._request.phase:
            is_rerun = self._config.getoption("lf", False)
            self._histories[reports] = RunHistory(reports, plans, is_rerun=is_rerun)

    def _backend_of(self, test: CollectedTest) -> str:
        return request_of(self._config, test.plan.root).backend

    def _lock(self, reports: Path) -> None:
        """Lock a report directory, or switch to a side directory if another run holds it."""
        # The workers of pytest-xdist already have the path, so it can no longer change.
        has_xdist_workers = self._config.getoption("dist", "no") != "no"
        # The next write reports a directory that is not writable.
        with suppress(OSError):
            directory = ReportDir.alone(reports) if has_xdist_workers else ReportDir.take(reports)
            if directory is None:
                pytest.exit(
                    f"another run is writing to {reports}\n"
                    "wait until it ends, or write elsewhere: --planc-reports DIR",
                    returncode=2,
                )
            self._locked[reports] = directory
            self._config.add_cleanup(directory.leave)

    # --- execution

    def pytest_runtest_logstart(self, nodeid: str) -> None:
        if test := self._unstarted.pop(nodeid, None):
            row = test.fields
            self._emit(
                progress_messages.ScenarioStarted(nodeid, row["plan"], row["title"], row["line"])
            )

    def expect_restart(self, item: pytest.Item) -> None:
        """Announce that a scenario waits, and later that it starts again."""
        self._unstarted[item.nodeid] = self._collected[item.stash[_KEY]]
        ended = progress_messages.Phase.ENDED
        self._emit(
            progress_messages.ScenarioAdvanced(item.nodeid, ended, "waits for its repetition")
        )

    def notify(self, text: str) -> None:
        self._emit(progress_messages.Notice("", text, milestone=True))

    def listener(self, node_id: str) -> Callable[[dict[str, Any]], None] | None:
        """Return the callback for a scenario's events, or None if no progress is written."""
        if self._request.progress is None:
            return None
        return lambda event: self._on_event(node_id, event)

    def _on_event(self, node_id: str, event: dict[str, Any]) -> None:
        if (message := progress_messages.of_event(node_id, event)) is not None:
            (self._emit_from_xdist_worker if self._is_xdist_worker else self._emit)(message)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(self) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        """Tell the controller of pytest-xdist about a test that uses the cluster fixture."""
        report = yield
        if self._config.pluginmanager.has_plugin(_FIXTURE_PLUGIN):
            vars(report)[_HAS_CLUSTER] = True
        return report

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_logreport(self, report: pytest.TestReport) -> Generator[None]:
        if _HAS_CLUSTER in vars(report):
            self._filter_terminal()
        if self._recorder is not None and not self._recorder.add(report) and report.failed:
            crash = getattr(report.longrepr, "reprcrash", None)
            text = (crash.message if crash else report.longreprtext).strip().partition("\n")[0]
            self._emit(progress_messages.ErrorInTest(report.nodeid, report.when or "", text))
        return (yield)

    # --- completion

    def pytest_keyboard_interrupt(self, excinfo: pytest.ExceptionInfo[BaseException]) -> None:
        if isinstance(excinfo.value, pytest.exit.Exception):
            self._exit_reason = f"`pytest.exit` ended the run: {excinfo.value.msg}"
        elif parent_watchdog.parent_is_gone():
            self._exit_reason = "the planc command that started the run was killed"

    @pytest.hookimpl(trylast=True)
    def pytest_sessionfinish(self, session: pytest.Session, exitstatus: int) -> None:
        if self._recorder is None:
            return
        self._recorder.close(self._exit_reason)
        if (status := self._status_of(self._recorder, exitstatus)) != exitstatus:
            session.exitstatus = status
        if not self._recorder.is_complete and (reason := self._exit_reason or self._correction):
            self._emit(progress_messages.SessionError(reason, "the report lists what did not run"))
        request = self._request
        if not (request.verdict_only or request.is_trial or request.control or request.plant):
            for root, durations in self._recorder.real_durations().items():
                store_durations(root, durations)
        # A runner that was killed can no longer render the reports that it deferred.
        renders = (request.render_reports or parent_watchdog.parent_is_gone()) and not request.phase
        with self._exit_on_error():
            for reports, plans in self._selected_plans().items():
                self._record_omitted(reports)
                if reports in self._histories:
                    self._flaky += self._histories[reports].finish()
                if renders:
                    # Coverage reports name files relative to the working directory.
                    with chdir(os.path.commonpath([plan.root for plan in plans])):
                        self._render_reports(reports)
        if self._histories:
            self._leave_to_rerun(self._recorder.unfinished)
        if status == pytest.ExitCode.OK and any(e.is_undone for e in self._histories.values()):
            self._correction = "`--lf` did not run a scenario that had failed or was not reached"
            status = session.exitstatus = pytest.ExitCode.TESTS_FAILED
        self._emit(progress_messages.SessionFinished(int(status)))
        if self._progress_file is not None:
            self._progress_file.close()

    def _leave_to_rerun(self, node_ids: list[str]) -> None:
        """Add tests to pytest's list for `--lf`, which has only those that ran and failed."""
        if node_ids and (cache := getattr(self._config, "cache", None)) is not None:
            cache.set(_LAST_FAILED, cache.get(_LAST_FAILED, {}) | dict.fromkeys(node_ids, True))

    def _status_of(self, recorder: ResultRecorder, status: int) -> int:
        """Return the exit status, which is 0 only if the recorded results allow it."""
        if status == pytest.ExitCode.NO_TESTS_COLLECTED and is_started_by_planc(self._config):
            status = pytest.ExitCode.OK  # All modules were skipped.
        if status == pytest.ExitCode.OK and not recorder.is_complete:
            self._correction = "pytest ended before all selected scenarios had run"
            return pytest.ExitCode.INTERRUPTED
        if status == pytest.ExitCode.OK and not recorder.is_ok:
            self._correction = "a scenario did not pass, although pytest counted no failure"
            return pytest.ExitCode.TESTS_FAILED
        # A command has a status of its own for this, and its session may be one phase or shard.
        is_untested = recorder.backend_skips and not recorder.has_run_a_test
        if status == pytest.ExitCode.OK and is_untested and not is_started_by_planc(self._config):
            self._correction = "every selected test was skipped, so this run does not succeed"
            return pytest.ExitCode.TESTS_FAILED
        return status

    def _record_omitted(self, reports: Path) -> None:
        request = self._request
        # A repeated test is listed once, however many of its repetitions did not start.
        rows: dict[object, OmittedScenario] = {}
        for key, test in self._collected.items():
            if self.reports_of(test.plan) == reports:
                row = rows.setdefault(
                    (test.case, self._choices[key].is_in_run),
                    OmittedScenario.model_validate(test.fields | {"test": test.name}),
                )
                row.folders.append(self._folder_of(test, request).relative_to(reports).as_posix())
                if self._choices[key].is_in_run:
                    row.because = _NOT_REACHED
                elif self._choices[key] is _Choice.OTHER_SHARD:
                    row.shard = self._other_shard(test)
        record_omitted(reports, rows.values(), later_phase=request.phase > 1)

    def _render_reports(self, reports: Path) -> None:
        directory = next((each for each in self._locked.values() if each.folder == reports), None)
        if directory is None:
            self._indexes.append(assemble(reports).index)
            return
        with directory:
            merge_concurrent_runs(directory)
            self._indexes.append(assemble(directory.folder).index)

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        if self._recorder and (skips := self._recorder.backend_skips):
            title = f"planc: scenarios that their backend did not run: {skips.total()}"
            terminalreporter.write_sep("=", title, yellow=True, bold=True)
            for reason, count in skips.most_common(_SHOWN_SKIPS):
                terminalreporter.write_line(sanitize(f"[{count}] {reason}"), yellow=True)
        if self._correction:
            terminalreporter.write_line(f"planc: {self._correction}", red=True)
        if self._recorder:
            for remark in (*self._recorder.notices, *self._flaky):
                terminalreporter.write_line(sanitize(f"planc: {remark}"), yellow=True)
        for index in self._indexes:
            terminalreporter.write_line(sanitize(f"planc report: {index}"))

    @contextmanager
    def _exit_on_error(self) -> Iterator[None]:
        try:
            yield
        except PlancError as error:
            self._emit(progress_messages.SessionError(error.message, error.help))
            pytest.exit(sanitize(f"{error.message}\n{error.help}".strip()), returncode=2)

    def _emit(self, message: progress_messages.ProgressLine) -> None:
        self.write_line(progress_messages.encode(message))

    def _emit_from_xdist_worker(self, message: progress_messages.ProgressLine) -> None:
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

    def write_line(self, line: str) -> None:
        """Write and flush a progress line. A reader that has gone away must not end the run."""
        target = self._request.progress
        if target is None or self._is_xdist_worker:
            return
        if self.relay is not None:
            self.relay(line)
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
