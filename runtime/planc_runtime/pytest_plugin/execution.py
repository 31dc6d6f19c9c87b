"""Pytest hooks that run each scenario and report its failures with plan lines instead of Python
tracebacks.
"""

import inspect
import math
import os
import shlex
import traceback
from collections.abc import Callable, Generator, Iterator
from contextlib import chdir, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from _pytest.skipping import xfailed_key
lazy from _pytest._code.code import (
    ReprEntryNative,
    ReprExceptionInfo,
    ReprFileLocation,
    ReprTraceback,
)

from planc_host.startup_tuning import resume_collections, session_variables
from planc_host.text_sanitizer import sanitize
from planc_runtime.pytest_plugin.collection import repetitions
from planc_runtime.pytest_plugin.project_outputs import is_started_by_planc
from planc_runtime.pytest_plugin.report_folders import plan_of, settings_of
from planc_runtime.pytest_plugin.scenario_items import (
    DECLARATION,
    NOTE,
    WHOLE_SCENARIO,
    ReportNote,
    declaration_of,
    parameters_of,
    repetition_of,
    row_declaration,
    test_name,
)
from planc_runtime.pytest_plugin.session import (
    SESSION,
    SessionReporter,
    names_backend,
    request_of,
    shared_folder_of_xdist,
    strategy_of,
)
lazy from planc_runtime.backends.catalog import traits_of
lazy from planc_runtime.engine.explain.failure_message import ScenarioFailed, headline, render
lazy from planc_runtime.engine.options import Options, Test
lazy from planc_runtime.engine.run import run_scenario
lazy from planc_runtime.engine.scenario_folder import copy_plan, reset_folder, scenario_folder
lazy from planc_runtime.engine.summary.initial_summary import initial_summary, write_masked
lazy from planc_runtime.errors import CannotRun, PlancError
lazy from planc_runtime.interfaces.setups import Reuse
lazy from planc_runtime.plan.scenario import ScenarioDeclaration
lazy from planc_runtime.pytest_plugin.backend_attempts import backends_for, run_on_first_able
lazy from planc_runtime.pytest_plugin.exclusive_lock import EXCLUSIVE
lazy from planc_runtime.pytest_plugin.project_patches import require_effects, suspicion
lazy from planc_runtime.pytest_plugin.shared_host import run_in_turn
lazy from planc_runtime.results.known_bugs import missed_checks
lazy from planc_runtime.results.known_secrets import SECRETS
lazy from planc_runtime.results.redaction import Redactor
lazy from planc_runtime.results.summary import ScenarioSummary, ScenarioVerdict, known_bugs_of
lazy from planc_runtime.results.verdict_rule import Ending, set_verdict
lazy from planc_runtime.session.debugger import DebuggerState
lazy from planc_vocabulary import run_budget
lazy from planc_vocabulary.backend_choice import is_allowed
lazy from planc_vocabulary.scenario_facts import Feature

_SUMMARY: pytest.StashKey[ScenarioSummary | None] = pytest.StashKey()
_NEED_OPT_IN = ("external", "kubernetes")
"""Their faults leave this host, which nobody expects of a bare `pytest`."""
_FOLDER = pytest.StashKey[str]()
RESULT_AHEAD: pytest.StashKey[Callable[[], ScenarioSummary]] = pytest.StashKey()
"""Returns or raises the result of a scenario that has run ahead of its test."""
_FIXTURES = pytest.StashKey[dict[object, str]]()
"""The names of the fixtures that have begun, by their code objects."""


@pytest.hookimpl(tryfirst=True)
def pytest_fixture_setup(
    fixturedef: pytest.FixtureDef[Any], request: pytest.FixtureRequest
) -> None:
    code = getattr(inspect.unwrap(fixturedef.func), "__code__", None)
    request.config.stash.setdefault(_FIXTURES, {})[code] = fixturedef.argname


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> Generator[None]:
    """Give a scenario its summary before a mark, a hook or a fixture can end its test."""
    is_dry = item.config.getoption("setuponly", False)
    if isinstance(item, pytest.Function) and declaration_of(item) is not None and not is_dry:
        item.stash[_SUMMARY] = None
        # A module that is imported under a fixture's patches would keep them.
        import planc_runtime.engine.run  # noqa: PLC0415
        import planc_runtime.pytest_plugin.project_patches  # noqa: F401, PLC0415

        # The same error recurs in the setup or in the run, where it is reported.
        with suppress(Exception):
            declaration = imported_declaration(item)
            if declaration.xfail and _FOLDER not in item.stash:
                mark = pytest.mark.xfail(reason=declaration.xfail, strict=True)
                item.add_marker(mark, append=False)
            if RESULT_AHEAD in item.stash:
                item.stash[_FOLDER] = str(folder_of(item))
            else:
                write_initial_summary(item, declaration, options_of(item, declaration))
    return (yield)


def imported_declaration(item: pytest.Function) -> ScenarioDeclaration:
    """Return the whole declaration. Until its setup, a test may have only that of an index."""
    parent: Any = item.parent
    declaration: ScenarioDeclaration = getattr(getattr(parent.obj, item.originalname), DECLARATION)
    return row_declaration(item) or declaration


def folder_of(item: pytest.Function, options: Options | None = None) -> Path:
    declaration = imported_declaration(item)
    options = options or options_of(item, declaration)
    return scenario_folder(declaration.plan.key, _test(item, declaration), options)


def write_initial_summary(
    item: pytest.Function, declaration: ScenarioDeclaration, options: Options
) -> None:
    test, folder = _test(item, declaration), folder_of(item, options)
    item.stash[_FOLDER] = str(folder)
    reset_folder(folder)
    write_masked(
        initial_summary(declaration, _parameters(item, declaration), options, test), folder
    )
    copy_plan(declaration.plan, folder)


def secret_redactor() -> Redactor:
    return SECRETS.redactor()


@pytest.hookimpl(tryfirst=True)
def pytest_pyfunc_call(pyfuncitem: pytest.Function) -> object:
    """Run a scenario with the engine, and leave all other tests to pytest."""
    declaration = declaration_of(pyfuncitem)
    if declaration is None:
        return None
    if request_of(pyfuncitem.config).skip_known_bugs:
        if mark := pyfuncitem.stash.get(xfailed_key, None):
            pytest.xfail(mark.reason)
        if declaration.known_bugs:
            pytest.xfail("; ".join(declaration.known_bugs))
    if result := pyfuncitem.stash.get(RESULT_AHEAD, None):
        # A plug-in that repeats the test must get a new run.
        del pyfuncitem.stash[RESULT_AHEAD]
        summary = pyfuncitem.stash[_SUMMARY] = result()
    else:
        declaration = declaration.with_fixtures(pyfuncitem.funcargs)
        summary = run_item(pyfuncitem, declaration, options_of(pyfuncitem, declaration))
    if summary.verdict is ScenarioVerdict.SKIPPED:
        pytest.skip(sanitize(summary.because))
    if summary.verdict is ScenarioVerdict.XFAILED:
        pytest.xfail(sanitize(known_bugs_of(summary.expectations)))
    if summary.verdict is not ScenarioVerdict.PASSED:
        raise ScenarioFailed(summary)
    return True


def run_item(
    item: pytest.Function, declaration: ScenarioDeclaration, options: Options
) -> ScenarioSummary:
    """Run a scenario on the backend of its options, or on the first fallback that can."""

    def run(backend: str) -> ScenarioSummary:
        return _run_on_backend(item, declaration, _on_backend(backend, options, item, declaration))

    resume_collections()
    backends = (options.backend, *options.fallbacks)
    summary = item.stash[_SUMMARY] = run_on_first_able(backends, run, folder_of(item, options))
    return summary


def _run_on_backend(
    item: pytest.Function, declaration: ScenarioDeclaration, options: Options
) -> ScenarioSummary:
    plan = plan_of(item)
    assert plan is not None
    try:
        with (
            _naming_patches(item, declaration, options.backend),
            _in_project(item.config, plan.root),
        ):
            summary = item.stash[_SUMMARY] = _run_in_turn(item, declaration, options)
    except PlancError as error:
        text = "\n".join(filter(None, (error.message, error.help)))
        raise pytest.fail.Exception(sanitize(text), pytrace=False) from None
    return summary


@contextmanager
def _in_project(config: pytest.Config, root: Path) -> Iterator[None]:
    """Give a scenario the working directory and the environment that `planc run` gives it."""
    with chdir(root), pytest.MonkeyPatch.context() as patch:
        if not is_started_by_planc(config):
            budget = run_budget.variables(settings_of(root).get("budget") or {})
            for name, value in (session_variables() | budget).items():
                patch.setenv(name, value)
        yield


def _run_in_turn(
    item: pytest.Function, declaration: ScenarioDeclaration, options: Options
) -> ScenarioSummary:
    config, scenario = (
        item.config,
        (declaration, _parameters(item, declaration), options, _test(item, declaration)),
    )
    # An exclusive scenario would wait forever for the fixture of its own pytest session.
    if options.backend == "sim" or options.stays_up:
        return run_scenario(*scenario)[0]
    return run_in_turn(
        *scenario,
        root=config.invocation_params.dir if is_started_by_planc(config) else config.rootpath,
        shared=request_of(config).shared_folder or shared_folder_of_xdist(config),
        exclusive=item.get_closest_marker(EXCLUSIVE) is not None,
    )[0]


@contextmanager
def _naming_patches(
    item: pytest.Item, declaration: ScenarioDeclaration, backend: str
) -> Iterator[None]:
    """Refuse the project's patches that break any scenario, and name those that may break this."""
    simulated = traits_of(backend).simulated
    if is_allowed(backend, declaration.only_on, declaration.skip_on):
        require_effects(simulated=simulated)
    if simulated or _FOLDER not in item.stash:
        yield
        return
    folder = Path(item.stash[_FOLDER])
    try:
        yield
    except (Exception, BaseExceptionGroup, pytest.fail.Exception) as error:
        if isinstance(error, PlancError) or not (note := suspicion()):
            raise
        while isinstance(error, BaseExceptionGroup):
            error = error.exceptions[0]
        because = secret_redactor().data(f"{type(error).__name__}: {error}\n{note}")
        if stored := ScenarioSummary.find(folder):
            set_verdict(stored, Ending.ERROR, because)
            stored.write(folder)
        raise CannotRun(because) from None
    summary = item.stash[_SUMMARY]
    if (
        summary
        and summary.verdict is not ScenarioVerdict.PASSED
        and summary.skip != "declared"
        and (note := suspicion())
    ):
        summary.remarks.append(note)
        with suppress(OSError):
            summary.write(folder)


def options_of(item: pytest.Function, declaration: ScenarioDeclaration) -> Options:
    session, plan = _session_of(item), plan_of(item)
    assert plan is not None
    request = request_of(item.config, plan.root)
    control = request.control_for(f"{declaration.plan.source}::{test_name(item)}")
    backend, *fallbacks = backends_for(declaration, request.backends)
    has_defect = bool(control or request.control_of or request.plant)
    is_guarded = request.backend in _NEED_OPT_IN and not has_defect
    options = Options(
        is_backend_chosen=request.is_backend_chosen,
        fallbacks=tuple(fallbacks),
        lacks_opt_in=request.backend in _NEED_OPT_IN and not names_backend(item.config),
        seed=request.seed,
        simulator=request.simulator,
        reports=session.reports_of(plan),
        plant=request.plant,
        strategy=strategy_of(request, control),
        coverage=request.coverage,
        stretch=request.stretch,
        new_baseline=request.new_baseline,
        progress=session.listener(item.nodeid),
        allow_hosts=tuple(request.allow_hosts),
        run_id=session.run_id,
        failed_systems=session.failed_systems if is_guarded else None,
        verdict_only=request.verdict_only,
        calls=tuple(request.calls.split(",")) if request.calls else (),
        # A replay must reach a trial for which only a hunt had the time.
        overlap_seconds=math.inf if request.calls else request.overlap_seconds,
        hold_fd=request.hold_fd,
        stays_up=request.stays_up,
        prepared_faults=frozenset(request.prepared_faults),
        debug=bool(item.config.getoption("usepdb", False)),
        stops_at_first_failure=item.config.getoption("maxfail", None) == 1,
        ignore_xfail=bool(item.config.getoption("runxfail", False)),
        has_xfail_mark=item.get_closest_marker("xfail") is not None,
    )
    return _on_backend(backend, options, item, declaration)


def _on_backend(
    backend: str, options: Options, item: pytest.Function, declaration: ScenarioDeclaration
) -> Options:
    """Return the options with a backend, and with the session's folders that it uses."""
    session = _session_of(item)
    shares_setups = backend == "local" and _may_share_setup(item, declaration)
    return replace(
        options,
        backend=backend,
        setup_copies=session.setup_copies if shares_setups else None,
        broken_loads=None if backend == "sim" else session.broken_loads,
    )


def _session_of(item: pytest.Item) -> SessionReporter:
    session = item.config.pluginmanager.get_plugin(SESSION)
    assert isinstance(session, SessionReporter)
    return session


def _may_share_setup(item: pytest.Item, declaration: ScenarioDeclaration) -> bool:
    """A scenario must not pay for a copy that nothing uses. An exploration has its replays."""
    others = (declaration_of(other) for other in item.session.items if other is not item)
    return _has_setup_to_share(declaration) and (
        Feature.OVERLAPS in declaration.facts.features
        or any(map(_has_setup_to_share, filter(None, others)))
    )


def _has_setup_to_share(declaration: ScenarioDeclaration) -> bool:
    if not isinstance(declaration, ScenarioDeclaration):
        return True  # It comes from an index, which does not list the services.
    services = (member.service for cluster in declaration.clusters for member in cluster.members)
    return any(service.sandbox and Reuse.ONCE in service.setup_reuse[:1] for service in services)


def _parameters(item: pytest.Function, declaration: ScenarioDeclaration) -> dict[str, Any]:
    values = parameters_of(item)
    return {name: values[name] for name in declaration.columns}


def _test(item: pytest.Function, declaration: ScenarioDeclaration) -> Test:
    return Test(
        test_name(item), item.nodeid, repetition_of(item), repetitions(item.config, declaration)
    )


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Replace a failure's traceback with the plan's lines, and attach a `ReportNote`."""
    if _SUMMARY not in item.stash:
        return (yield)
    summary = item.stash[_SUMMARY] if call.when == "call" else None
    error = None if call.excinfo is None else call.excinfo.value
    failure = summary if error is not None and _is_verdict(error) else None
    if failure is not None:
        # pytest would search every module for the source of a traceback that is not shown.
        vars(item)["repr_failure"] = lambda *_: _representation(item, failure)
    try:
        report = yield
    finally:
        vars(item).pop("repr_failure", None)
    is_strict = summary is not None and _defer_unexpected_pass(item, report, error)
    unexcused = _missed_checks(item, report, failure)
    _reject_excused_error(report, error, None if unexcused else failure)
    reason = getattr(report, "wasxfail", None)
    vars(report)[NOTE] = ReportNote(
        folder=item.stash.get(_FOLDER, ""),
        is_verdict=failure is not None,
        exception="" if failure else secret_redactor().data(_message_of(item, call)),
        known_bug="" if reason is None else str(reason) or "it has the tag or mark `xfail`",
        shown_bugs=_shown_bugs(report, summary, is_strict=is_strict),
        unexcused=unexcused,
        is_row_marked=row_declaration(item) is not None,
    )._asdict()
    if report.failed and failure is not None:
        because = "\n".join(filter(None, (failure.because, unexcused)))
        report.longrepr = _representation(item, failure.model_copy(update={"because": because}))
        if DebuggerState.inspected:
            # The debugger already stopped at the failure. pytest's would stop after the teardown.
            call.excinfo = None
    elif report.skipped and summary is not None and reason is None:
        text = sanitize(f"Skipped: {summary.because}")
        report.longrepr = (str(item.path), item.location[1] or 0, text)
    _redact(report)
    return report


def _redact(report: pytest.TestReport) -> None:
    """pytest's own output is uploaded with the reports, and a fixture may print a secret."""
    if redactor := secret_redactor():
        report.sections = [(name, redactor.data(text)) for name, text in report.sections]
        if report.failed and (text := redactor.data(report.longreprtext)) != report.longreprtext:
            report.longrepr = text


def _defer_unexpected_pass(
    item: pytest.Item, report: pytest.TestReport, error: BaseException | None
) -> bool:
    """Leave the pass of a strict `xfail` to the controller, which sees all repetitions.

    Return whether the test has such a mark.
    """
    mark = item.stash.get(xfailed_key, None)
    if mark is None or not mark.strict or item.config.getoption("runxfail"):
        return False
    if error is None:
        report.outcome, report.longrepr, report.wasxfail = "passed", None, mark.reason
    return True


def _missed_checks(
    item: pytest.Item, report: pytest.TestReport, failure: ScenarioSummary | None
) -> str:
    """Return why a failure that pytest has excused counts all the same, or an empty string."""
    if not (failure and failure.verdict is ScenarioVerdict.FAILED and hasattr(report, "wasxfail")):
        return ""
    assert isinstance(item, pytest.Function)
    features = imported_declaration(item).facts.features
    cause = missed_checks(failure, has_expectations=Feature.EXPECTATION in features)
    return cause and f"`xfail` does not excuse a run that did not reach its checks: {cause}"


def _shown_bugs(
    report: pytest.TestReport, summary: ScenarioSummary | None, *, is_strict: bool
) -> dict[str, bool] | None:
    if summary is None or report.failed or summary.verdict is ScenarioVerdict.SKIPPED:
        return None
    whole = {WHOLE_SCENARIO: summary.verdict is ScenarioVerdict.FAILED} if is_strict else {}
    return whole | summary.shown_bugs


def _reject_excused_error(
    report: pytest.TestReport, error: BaseException | None, failure: ScenarioSummary | None
) -> None:
    """Let `xfail` excuse only the verdict `failed`. pytest accepts any exception in any phase."""
    is_error = error is not None and not isinstance(error, pytest.xfail.Exception)
    is_bug = failure is not None and failure.verdict is ScenarioVerdict.FAILED
    if is_error and not is_bug and vars(report).pop("wasxfail", None) is not None:
        report.outcome = "failed"


def _message_of(item: pytest.Item, call: pytest.CallInfo[None]) -> str:
    if call.excinfo is None:
        return ""
    error = call.excinfo.value
    if isinstance(error, pytest.FixtureLookupError):
        return f"the fixture `{error.argname}` was not found"
    is_plain = isinstance(error, pytest.skip.Exception | pytest.fail.Exception)
    message = str(error) if is_plain else call.excinfo.exconly()
    if call.when == "call" or isinstance(error, pytest.skip.Exception | pytest.xfail.Exception):
        return message
    first, newline, rest = message.partition("\n")
    places = ", ".join(f"in the fixture `{name}`" for name in _failed_fixtures(item, error))
    return f"{first} ({places}){newline}{rest}" if places else message


def _failed_fixtures(item: pytest.Item, error: BaseException) -> list[str]:
    """Find them in the traceback, because pytest has no hook around a fixture's teardown."""
    if isinstance(error, BaseExceptionGroup):
        return [*_failed_fixtures(item, each) for each in error.exceptions]
    names = item.config.stash.get(_FIXTURES, {})
    frames = traceback.walk_tb(error.__traceback__)
    return [names[frame.f_code] for frame, _ in frames if frame.f_code in names][-1:]


def _with_directory(item: pytest.Item, summary: ScenarioSummary) -> ScenarioSummary:
    """Make the replay command work from the directory in which pytest was started."""
    plan, start = plan_of(item), item.config.invocation_params.dir
    if plan is None or plan.root == start or is_started_by_planc(item.config):
        return summary
    replay = f"(cd {shlex.quote(os.path.relpath(plan.root, start))} && {summary.replay})"
    return summary.model_copy(update={"replay": replay})


def _is_verdict(error: BaseException) -> bool:
    return isinstance(error, ScenarioFailed)


def _representation(item: pytest.Item, summary: ScenarioSummary) -> Any:
    """Build pytest's failure output: planc's text, and one line for the short summary."""
    entry = ReprEntryNative([render(_with_directory(item, summary)) + "\n"])
    crash = ReprFileLocation(str(item.path), (item.location[1] or 0) + 1, headline(summary))
    return ReprExceptionInfo(
        reprtraceback=ReprTraceback([entry], None, style="native"), reprcrash=crash
    )
