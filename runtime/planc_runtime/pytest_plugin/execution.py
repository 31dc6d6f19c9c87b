"""Pytest hooks that run each scenario and report its failures with plan lines instead of Python
tracebacks.
"""

from __future__ import annotations

import os
import shlex
from collections.abc import Generator
from contextlib import AbstractContextManager, chdir, nullcontext, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE, host_lock
from planc_runtime.pytest_plugin.project_outputs import is_started_by_planc
from planc_runtime.pytest_plugin.report_folders import plan_of
from planc_runtime.pytest_plugin.scenario_items import REPEAT, declaration_of, test_name
from planc_runtime.pytest_plugin.session import RESULT_ATTRIBUTE, SESSION, Session, request_of
from planc_runtime.results.progress_messages import ScenarioResult, encode
from planc_vocabulary.controls.argument_parser import SURVEY
from planc_vocabulary.startup_tuning import resume_collections

if TYPE_CHECKING:
    from planc_runtime.plan.scenario import ScenarioDeclaration
    from planc_runtime.results.summary import ScenarioSummary

_SUMMARY = pytest.StashKey[tuple[Any, Path, Path]]()
"""A scenario's summary, its folder and the report directory."""


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> object:
    """Run a scenario with the engine, and leave all other tests to pytest."""
    declaration = declaration_of(pyfuncitem)
    if declaration is None:
        return None
    from planc_runtime.engine.verdicts.failure_message import ScenarioFailed
    from planc_runtime.results.summary import ScenarioVerdict

    summary = _run(pyfuncitem, declaration)
    if summary.verdict is ScenarioVerdict.SKIPPED:
        pytest.skip(summary.because)
    if summary.verdict is not ScenarioVerdict.PASSED:
        raise ScenarioFailed(summary)
    return True


def _run(item: pytest.Function, declaration: ScenarioDeclaration) -> ScenarioSummary:
    from planc_runtime.engine.options import Options, Test
    from planc_runtime.engine.run import run_scenario
    from planc_runtime.errors import PlancError
    from planc_runtime.plan.entities import uses_compose

    resume_collections()
    session = item.config.pluginmanager.get_plugin(SESSION)
    assert isinstance(session, Session)
    request, plan = request_of(item.config), plan_of(item)
    assert plan is not None
    control = request.control_for(f"{declaration.plan.source}::{test_name(item)}")
    options = Options(
        backend=(uses_compose(declaration.clusters) and request.stack_backend) or request.backend,
        seed=request.seed,
        simulator=request.simulator,
        reports=session.reports_of(plan),
        plant=request.plant,
        control=None if control == SURVEY else control,
        survey=control == SURVEY or bool(request.control_of),
        coverage=request.coverage,
        stretch=request.stretch,
        new_baseline=request.new_baseline,
        progress=session.listener(item.nodeid),
        allow_hosts=tuple(request.allow_hosts),
        run_id=session.run_id,
        stop_at=request.stop_at,
        quick_until=request.quick_until,
        points=Path(request.points) if request.points else None,
        debug=bool(item.config.getoption("usepdb", False)),
    )
    names = [name for columns, _ in declaration.parameters for name in columns]
    parameters = {name: item.funcargs[name] for name in names}
    test = Test(test_name(item), item.nodeid, _repetition(item))
    try:
        # Commands and planc.yaml are found from the working directory, which `planc run` also sets.
        with _host_lock(item, options.backend), chdir(plan.root):
            summary, folder = run_scenario(declaration, parameters, options, test)
    except PlancError as error:
        pytest.fail("\n".join(filter(None, (error.message, error.help))), pytrace=False)
    item.stash[_SUMMARY] = (summary, folder, options.reports)
    return summary


def _host_lock(item: pytest.Function, backend: str) -> AbstractContextManager[None]:
    if backend == "sim":
        return nullcontext()
    # Two scenarios against the same servers would see each other's faults.
    exclusive = backend == "external" or item.get_closest_marker(EXCLUSIVE) is not None
    return host_lock(item.config.rootpath, exclusive=exclusive)


def _repetition(item: pytest.Function) -> int:
    callspec = getattr(item, "callspec", None)
    return 0 if callspec is None else int(callspec.params.get(REPEAT, 0))


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Replace a failure's traceback with the plan's lines, and attach the scenario's result."""
    if _SUMMARY in item.stash and call.excinfo is not None and _is_verdict(call.excinfo.value):
        # pytest would search every module for the source of a traceback that is not shown.
        vars(item)["repr_failure"] = lambda *_: _representation(item, item.stash[_SUMMARY][0])
    try:
        report = yield
    finally:
        vars(item).pop("repr_failure", None)
    if _SUMMARY not in item.stash:
        return report
    summary, folder, reports = item.stash[_SUMMARY]
    if call.when != "call":
        if report.failed and call.excinfo is not None:
            _record_teardown_error(summary, folder, call.excinfo.exconly())
        return report
    name = folder.relative_to(reports).as_posix()
    vars(report)[RESULT_ATTRIBUTE] = encode(ScenarioResult.of(item.nodeid, summary, name))
    if report.failed and call.excinfo is not None and _is_verdict(call.excinfo.value):
        from planc_runtime.debugger import DebuggerState

        report.longrepr = _representation(item, summary)
        if DebuggerState.inspected:
            # The debugger already stopped at the failure. pytest's would stop after the teardown.
            call.excinfo = None
    elif report.skipped:
        report.longrepr = (str(item.path), item.location[1] or 0, f"Skipped: {summary.because}")
    return report


def _record_teardown_error(summary: ScenarioSummary, folder: Path, error: str) -> None:
    """Keep the reports from showing a pass for a test that pytest counts as an error."""
    from planc_runtime.results.summary import ScenarioVerdict

    if summary.verdict is ScenarioVerdict.PASSED:
        summary.verdict = ScenarioVerdict.ERROR
        summary.because = f"the teardown of a pytest fixture failed: {error}"
        with suppress(OSError):
            summary.write(folder)


def _with_directory(item: pytest.Item, summary: ScenarioSummary) -> ScenarioSummary:
    """Make the replay command work from the directory in which pytest was started."""
    plan, start = plan_of(item), item.config.invocation_params.dir
    if plan is None or plan.root == start or is_started_by_planc(item.config):
        return summary
    replay = f"(cd {shlex.quote(os.path.relpath(plan.root, start))} && {summary.replay})"
    return summary.model_copy(update={"replay": replay})


def _is_verdict(error: BaseException) -> bool:
    from planc_runtime.engine.verdicts.failure_message import ScenarioFailed

    return isinstance(error, ScenarioFailed)


def _representation(item: pytest.Item, summary: ScenarioSummary) -> Any:
    """Build pytest's failure output: planc's text, and one line for the short summary."""
    from _pytest._code.code import (
        ReprEntryNative,
        ReprExceptionInfo,
        ReprFileLocation,
        ReprTraceback,
    )

    from planc_runtime.engine.verdicts.failure_message import headline, render

    entry = ReprEntryNative([render(_with_directory(item, summary)) + "\n"])
    crash = ReprFileLocation(str(item.path), (item.location[1] or 0) + 1, headline(summary))
    return ReprExceptionInfo(
        reprtraceback=ReprTraceback([entry], None, style="native"), reprcrash=crash
    )
