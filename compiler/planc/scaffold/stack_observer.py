"""Runner of the one scenario in which `planc init` starts a stack and surveys it."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path, PurePath

from planc.config import Config
from planc.emit.module_renderer import emit
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.runner.pytest_supervisor import PytestSession, RunObserver, on_stop_signal
from planc.runner.report_dir import scratch_dir
from planc.runner.request import RunRequest
from planc.scaffold import survey_exchange
from planc.scaffold.api_discovery import health_paths, is_database, published_entries, served_files
from planc.scaffold.exiting_services import doubts_about
from planc.scaffold.plan_syntax import literal
from planc.scaffold.stack_facts import StackFacts, long_running
from planc.scaffold.stack_plan import StackNames
from planc.scaffold.survey.stack_survey import SurveyOrder, conclude, survey
from planc_runtime.results.summary import ScenarioSummary
from planc_vocabulary.compose.stack import Stack, StackService, plan_name
from planc_vocabulary.system_calls.paths import relative_path

_TIMEOUT = "30min"
"""The survey bounds its own time for each entry point."""


class NotObserved(Exception):
    """The stack did not start, or the survey did not finish."""

    def __init__(self, reason: str, exits: Mapping[str, int | None] | None = None) -> None:
        super().__init__(reason)
        self.exits = exits or {}
        """The last exit status of each service that exited by itself."""


def observe(
    root: Path, config: Config, use: str, stack: Stack, jobs: Sequence[str], observer: RunObserver
) -> StackFacts:
    """Start a stack, survey it and remove it. Raises NotObserved or KeyboardInterrupt."""
    notes: list[str] = []
    order = _order(root, stack, jobs, notes)
    # The message of a failure names logs, which must outlast this command.
    reports = root / ".planc" / "survey"
    shutil.rmtree(reports, ignore_errors=True)
    # The scratch folder is inside the project, because a module finds the project from its path.
    with scratch_dir(root / ".planc", "init-") as scratch:
        exchange, module = Path(scratch, "survey.pickle"), Path(scratch, "test_survey.py")
        exchange.write_bytes(survey_exchange.dumps(order))
        path = f"{config.plans}/survey.plan"
        text = "\n".join(_plan(use, stack, order, jobs, survey_exchange.session_path(exchange)))
        build = Build(EditedInputs(str(root), {path: text}), None, config)
        if (model := build.model(path)) is None:
            raise NotObserved("; ".join(each.message for each in build.project.problems.all()))
        placed = partial(build.place, relative_path(module, root))
        module.write_text(emit(model, placed).text, encoding="utf-8")
        request = RunRequest(
            root=root,
            modules=[module],
            reports=reports,
            backend="docker",
            render_reports=False,
            isolated=True,
            exchanged=[exchange],
            pytest_args=["-c", os.devnull, "--rootdir=.", "--noconftest", "-pno:cacheprovider"],
        )
        session = PytestSession(request, observer)
        with on_stop_signal(session.stop):
            result = session.run()
        if result.interrupted:
            raise KeyboardInterrupt
        facts = survey_exchange.loads(exchange.read_bytes())
    if not isinstance(facts, StackFacts):
        reasons = [each.because for each in result.outcomes] or [result.progress.error]
        summaries = [reports / each.folder / "summary.json" for each in result.outcomes]
        exits = dict(pair for each in summaries if each.is_file() for pair in _exits(each, order))
        raise NotObserved(reasons[0] or "pytest could not run", exits)
    shutil.rmtree(reports, ignore_errors=True)
    facts.notes += notes
    facts.doubts += (each for name in facts.jobs for each in doubts_about(stack.services[name]))
    facts.jobs = [*jobs, *facts.jobs]
    if not order.may_write:
        facts.notes.append("no write was tried, because the stack uses an external volume")
    return facts


def _exits(file: Path, order: SurveyOrder) -> Iterator[tuple[str, int | None]]:
    summary = ScenarioSummary.model_validate_json(file.read_bytes())
    services = {each.name: each.service.rpartition(".")[2] for each in summary.nodes}
    for name in order.services:
        yield from (
            (name, e.status) for e in summary.exits if services.get(e.node) == plan_name(name)
        )


def _plan(
    use: str, stack: Stack, order: SurveyOrder, jobs: Sequence[str], exchange: PurePath
) -> Iterator[str]:
    names = StackNames(stack)
    yield from ('plan "Survey"', names.aliased(use))
    yield from (f"extend {names.group(each)} {{ job }}" for each in jobs)
    for name in order.services:
        settings = stack.services[name].settings
        if settings.get("restart", "no") == "no":
            # The survey's guesses may crash a service.
            yield f"extend {names.group(name)} {{ restart on-failure }}"
    groups = "".join(f", nodes({names.group(each)})" for each in order.services)
    yield from ('scenario "the stack is observed" {', f"timeout {_TIMEOUT}", "mortal")
    for step in (survey, conclude):
        yield f'python "{step.__module__}:{step.__name__}"({literal(str(exchange))}{groups})'
    yield "}"


def _order(root: Path, stack: Stack, jobs: Sequence[str], notes: list[str]) -> SurveyOrder:
    services = [stack.services[name] for name in long_running(stack, jobs)]
    services.sort(key=lambda each: stack.network_owner(each.name) != each.name)
    names = [each.name for each in services]
    folders = {each.name: list(_source_folders(root, each)) for each in services}
    own = [
        each.name
        for each in services
        if "build" in each.settings or (folders[each.name] and not is_database(each))
    ]
    volumes = stack.resources.get("volumes", {}).values()
    return SurveyOrder(
        root,
        names,
        published_entries(stack, names),
        own or names,
        [path for each in folders.values() for path in each] or [root],
        {each.name: health_paths(each) for each in services},
        served_files(root, stack, names, notes),
        may_write=not any(each and each.get("external") for each in volumes),
    )


def _source_folders(root: Path, service: StackService) -> Iterator[Path]:
    """Yield the build context and the mounted paths of a service that are inside the project."""
    settings = service.settings
    paths = [settings.get("build", {}).get("context")]
    paths += [each.get("source") for each in settings.get("volumes", ()) if each["type"] == "bind"]
    yield from (Path(each) for each in paths if each and Path(each).is_relative_to(root))
