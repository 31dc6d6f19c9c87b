"""Selection of the files that `planc init` adds to a project with a stack."""

import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path

from planc.config import CONFIG, CONFIGS, FOLDERS, Config, ConfigError
from planc.config.loader import load_config
from planc.diagnostics import Diagnostics, Severity
from planc.errors import UsageError
from planc.init.learning.file_facts import declared_links, file_facts
from planc.init.learning.stack_facts import StackFacts
from planc.init.learning.stack_observer import StackObserver
from planc.init.load_requests import guessed_requests, recorded_requests
from planc.init.printing.stack_plan import StackPlan
from planc.init.recorded_plan.replayed_recording import ReplayedRecording
from planc.init.recorded_plan.session import RecordedPlanSession
from planc.init.recording.exchanges import Recording
from planc.init.recording.survey.api_discovery import is_database
from planc.init.recording.survey.entries import Guesses
from planc.init.starting.compose_files import use_statement
from planc.init.starting.exiting_services import doubts_about, is_tool
from planc.init.starting.held_stack import hold
from planc.init.starting.stack_facts import has_containers, long_running
from planc.init.starting.stack_session import NotObserved, StackSessions
from planc.init.trying.plan_trial import try_plan
from planc.pipeline.build import Build
from planc.pipeline.lint_driver import EditedInputs
from planc.source import SourceFile
from planc.syntax.printer.generated_nodes import Unprintable
from planc.tools.format import NotFormatted
from planc_formats.compose.host_access import allowed_access, refused_accesses
from planc_formats.compose.loader import Selection, load_stack, read_file
from planc_formats.compose.stack import Stack, plan_name
from planc_host.system_calls.paths import relative_path
from planc_vocabulary.compose_files import HOST_ACCESSES

_PLAN = "stack.plan"
_CONFIG = """\
# Folders, relative to this file, and the default backend of `planc run`.
plans: {plans}
generated: {generated}
reports: {reports}
backend: {backend}

# Runs ignore the conftest.py files and the pytest settings of the project's other tests.
pytest: isolated
"""


@dataclass
class StackProject:
    config: Config
    plan_path: str
    plan: StackPlan | None = None
    named: list[str] = field(default_factory=list)
    """The Compose files, or the library, of the plan's `use` statement."""
    left_out: dict[str, str] = field(default_factory=dict)
    """A note for each service that the plan does not start."""
    files: dict[str, str] = field(default_factory=dict)
    """The new files by relative path. It is empty if the Compose file is invalid."""
    errors: Diagnostics = field(default_factory=Diagnostics)
    sources: dict[str, SourceFile] = field(default_factory=dict)
    """The files that the errors refer to."""
    compose_files: list[str] = field(default_factory=list)
    """The Compose files that were merged, by relative path."""
    unsaved: dict[str, str] = field(default_factory=dict)
    """The library that the plan uses, until it is written."""
    start_variables: dict[str, str] = field(default_factory=dict)
    """The secrets that this library takes from the environment."""
    recorded_secrets: dict[str, str] = field(default_factory=dict)
    replaced: dict[str, str] = field(default_factory=dict)
    """The files that are written even if they exist."""
    has_edits: bool = False
    """Whether the updated plan differs from the one that was learned."""
    has_broken_lines: bool = False
    """Whether a line of the updated plan fails without faults."""
    missing_services: list[str] = field(default_factory=list)
    """A warning for each service that the recording has called in vain."""
    report: list[str] = field(default_factory=list)
    """What a recording has changed in the plan that exists."""

    @property
    def has_problems(self) -> bool:
        """Whether a plan is saved that must be edited before it tests what was recorded."""
        return self.has_broken_lines or bool(self.missing_services)

    @property
    def use(self) -> str:
        return use_statement(self.named, list(self.left_out))


def project_settings(root: Path, backend: str) -> tuple[Config, dict[str, str]]:
    """Return a project's settings, and the files that it lacks. Raises UsageError."""
    files: dict[str, str] = {}
    if any(os.path.lexists(root / name) for name in CONFIGS):
        try:
            config = load_config(root)
        except ConfigError as error:
            raise UsageError(str(error)) from error
    else:
        folders = {name: unused_folder(root, name) for name in FOLDERS}
        config = Config(folders["plans"], folders["generated"], folders["reports"], backend)
        files[CONFIG] = _CONFIG.format(**folders, backend=backend)
    return config, files


def stack_project(root: Path, compose_file: str, *more: str) -> StackProject:
    """Return the files to write, from the project's files alone.

    Raises UsageError if an existing planc.yaml is invalid.
    """
    config, files = project_settings(root, "docker")
    project = StackProject(config, f"{config.plans}/{_PLAN}")
    project.named = named = [compose_file, *more]
    stack = load_stack(str(root), named, allowed=HOST_ACCESSES)
    project.compose_files = [relative_path(each, root) for each in stack.files]
    project.left_out = {} if stack.errors else _left_out(root, stack)
    if project.left_out:
        stack = _remainder(root, project, stack)
    if stack.errors:
        _compile(root, project, f'plan "The stack"\n{project.use}\n')
        if not project.errors:
            raise UsageError(f"{compose_file}: {stack.errors[0].message}", stack.errors[0].help)
    else:
        project.files = files
        _set_plan_from_files(root, project, stack)
    return project


def _set_plan_from_files(root: Path, project: StackProject, stack: Stack) -> None:
    """A faulty description of an API must not prevent a recording, which does not need it."""
    facts = file_facts(root, stack)
    try:
        _set_compiling_plan(root, project, stack, facts)
    except NotObserved as error:
        notes = [*facts.notes, f"no request is taken from the files, because {error}"]
        _set_plan(root, project, stack, replace(facts, assumed=[], notes=notes))
        if project.errors:
            # The stack itself has the error, and its user needs the requests once that is fixed.
            with suppress(Unprintable):
                _set_plan(root, project, stack, facts)


def _remainder(root: Path, project: StackProject, whole: Stack) -> Stack:
    selection = Selection(without=list(map(plan_name, project.left_out)))
    stack = load_stack(str(root), project.named, selection, allowed=HOST_ACCESSES)
    stack.routes, stack.proxies = whole.routes, whole.proxies
    return stack


def _without_tools[Result](
    sessions: StackSessions, project: StackProject, start: Callable[[StackObserver], Result]
) -> Result:
    """Start a stack, and leave out the services that nothing needs if their exit prevents that."""
    assert project.plan is not None
    while True:
        stack, facts = project.plan.stack, project.plan.facts
        try:
            return start(StackObserver(sessions, project.use, stack, facts.jobs))
        except NotObserved as error:
            services = long_running(stack, facts.jobs)
            needed = {server for _, server in declared_links(stack, services)}
            exits = {
                name: status
                for name, status in error.exits.items()
                if name not in needed and (status == 0 or is_tool(stack.services[name]))
            }
            if not (exits and has_containers(stack)) or all(
                e in exits or is_database(stack.services[e]) for e in services
            ):
                raise
            for name, status in exits.items():
                project.left_out[name] = (
                    f"{name} is left out, because it exited with status {status}"
                )
            doubts = [*doubts_about(stack.services[name]) for name in exits]
            facts = StackFacts(jobs=facts.jobs, doubts=[*facts.doubts, *doubts])
            project.plan = StackPlan(_remainder(sessions.root, project, stack), facts)


def complete_replays(
    sessions: StackSessions,
    project: StackProject,
    session: RecordedPlanSession,
    announce: Callable[[str], None],
) -> None:
    """Start a stack as often as the replays need, which is once if its data can be restored."""

    def start(observer: StackObserver) -> None:
        attend = partial(session.attend, observer.stack)
        hold(sessions, observer.declarations, observer.stack, attend)

    while session.next_start:
        announce(f"starting the stack in a test network {session.next_start}")
        _without_tools(sessions, project, start)


def observe_project(
    sessions: StackSessions,
    project: StackProject,
    missing: Mapping[str, str],
    replayed: ReplayedRecording | None,
    announce: Callable[[str], None],
) -> Recording:
    """Replace the plan by one that is learned from a recording, or else from guessed requests.

    `missing` are the capabilities that the engine lacks, which also limit the plan from the files.
    Return the guessed requests. Raises NotObserved.
    """
    assert project.plan is not None
    if missing:
        guessed = replace(project.plan.facts, missing=dict(missing))
        _set_plan(sessions.root, project, project.plan.stack, guessed)
    observed = replace(project, left_out=dict(project.left_out))
    guesses = Guesses()
    if replayed is None:
        announce("starting the stack in a test network, with fresh data, to guess its requests")
        guesses = _without_tools(sessions, observed, StackObserver.guess)
    exchanges = [*entry.exchanges for entry in guesses.entries]
    recording = Recording(exchanges, guesses.notes, is_guessed=True)
    bound = recorded_requests(replayed) if replayed else guessed_requests(recording)
    announce("replaying the writes on a fresh stack, to see where they land")
    facts = _without_tools(sessions, observed, lambda observer: observer.learn(bound, missing))
    assert observed.plan is not None
    stack = observed.plan.stack
    facts.entries, facts.notes = guesses.entries, [*guesses.notes, *facts.notes]
    facts.doubts += observed.plan.facts.doubts
    if not facts.links and (links := declared_links(stack, long_running(stack, facts.jobs))):
        facts.links, facts.lasting = links, {server for _, server in links}
        facts.notes.append(
            "no service connected to another, so the dependencies come from the files"
        )
    plan_of = partial(_set_compiling_plan, sessions.root, observed, stack)
    plan = plan_of(facts)
    announce("running the plan without faults on a fresh stack")
    try_plan(sessions, observed.use, plan, plan_of)
    project.plan, project.files, project.left_out = observed.plan, observed.files, observed.left_out
    return recording


def _set_plan(root: Path, project: StackProject, stack: Stack, facts: StackFacts) -> StackPlan:
    """Give a project the plan for some facts, and the errors of that plan. Raises Unprintable."""
    project.plan = plan = StackPlan(stack, facts)
    try:
        text = plan.text(project.use)
    except NotFormatted:
        text = plan.unformatted(project.use)
    project.files = {**project.files, project.plan_path: text}
    _compile(root, project, text)
    return plan


def _set_compiling_plan(
    root: Path, project: StackProject, stack: Stack, facts: StackFacts
) -> StackPlan:
    """Raises NotObserved."""
    try:
        plan = _set_plan(root, project, stack, facts)
    except Unprintable as error:
        raise NotObserved(f"a plan cannot express a request: {error}") from error
    if project.errors:
        raise NotObserved(f"its plan does not compile: {next(iter(project.errors)).message}")
    return plan


def _left_out(root: Path, stack: Stack) -> dict[str, str]:
    """Return the services that a plan cannot start, each with a note."""
    configs = (read_file(str(root / name)) for name in CONFIGS)
    allowed = allowed_access(next(filter(None, configs), None))
    found = {
        name: f"{name} is left out, because it needs the engine's socket; "
        "requests go directly to the services that it routes to"
        for name in stack.proxies
    }
    for name in (each for each in stack.services if each not in found):
        if refusals := refused_accesses(stack, stack.services[name], allowed):
            found[name] = (
                f"{name} is left out, because it uses {next(iter(refusals.values()))}; to test it, "
                f"write `compose: {{allow: [{', '.join(refusals)}]}}` in planc.yaml "
                "and generate the plan again"
            )
    # If nothing would remain, the compiler's error says how to allow the service.
    return found if set(long_running(stack)) - set(found) else {}


def unused_folder(root: Path, name: str) -> str:
    """Avoid a folder that the project uses for something else. Plans can share theirs."""
    if name == "plans" and (root / name).is_dir():
        return name
    while os.path.lexists(root / name):
        name = f"planc-{name}"
    return name


def _compile(root: Path, project: StackProject, text: str) -> None:
    project.errors, project.sources = errors_in(root, project, text)


def errors_in(
    root: Path, project: StackProject, text: str
) -> tuple[Diagnostics, dict[str, SourceFile]]:
    """Return the errors of a plan that is not saved, and the files that they refer to."""
    path = project.plan_path
    build = Build(EditedInputs(str(root), {**project.unsaved, path: text}), None, project.config)
    build.model(path)
    errors = [each for each in build.project.problems.all() if each.severity is Severity.ERROR]
    spans = [each.span for each in errors] + [e.span for each in errors for e in each.related]
    return Diagnostics(errors), {span.path: build.source(span.path) for span in spans}
