"""The scenarios in which `planc init` guesses a stack's requests, and learns from a recording."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import islice
from pathlib import Path, PurePath

from planc.init.binding.steps import BoundRequests
from planc.init.guessing.stack_survey import SurveyOrder, survey
from planc.init.learning import session_steps
from planc.init.learning.session_steps import LearningOrder
from planc.init.learning.stack_facts import StackFacts
from planc.init.recording.survey.api_discovery import (
    api_files,
    health_paths,
    is_database,
    published_entries,
)
from planc.init.recording.survey.entries import Guesses
from planc.init.starting.exiting_services import doubts_about
from planc.init.starting.stack_facts import long_running
from planc.init.starting.stack_names import StackNames
from planc.init.starting.stack_session import StackSessions, python_step
from planc.syntax.printer import literal
from planc.vocabulary.faults import FAULTS
from planc_formats.compose.stack import Stack, StackService

_MAX_APIS = 8
_TIMEOUT = "30min"
"""The steps bound their own time."""


@dataclass(frozen=True)
class StackObserver:
    """Each method starts the stack and removes it. They raise NotObserved or KeyboardInterrupt."""

    sessions: StackSessions
    use: str
    stack: Stack
    jobs: Sequence[str]

    @property
    def declarations(self) -> str:
        names, stack = StackNames(self.stack), self.stack
        lines = [
            names.aliased(self.use),
            *(f"extend {names.group(e)} {{ job }}" for e in self.jobs),
        ]
        for name in long_running(stack, self.jobs):
            if stack.services[name].settings.get("restart", "no") == "no":
                # A request that a service does not expect may crash it.
                lines.append(f"extend {names.group(name)} {{ restart on-failure }}")
        return "\n".join(lines)

    def guess(self) -> Guesses:
        notes: list[str] = []
        order = _order(self.sessions.root, self.stack, self.jobs, notes)
        result = self.sessions.run(lambda file: self._plan([self._step(survey, file)]), order)
        if not isinstance(guesses := result.answer, Guesses):
            raise result.error(self.stack)
        guesses.notes += notes
        if not order.may_write:
            guesses.notes.append("no write was tried, because the stack uses an external volume")
        return guesses

    def learn(self, bound: BoundRequests, missing: Mapping[str, str]) -> StackFacts:
        """`missing` are the capabilities that the engine lacks."""
        stack, services = self.stack, _services(self.stack, self.jobs)
        published = {each.service for each in published_entries(stack, services)}
        order = LearningOrder(stack, services, published, bound)
        names = StackNames(stack)
        workers = names.unique("workers")
        held = [] if FAULTS["pause"].capability in missing else services

        def plan(file: PurePath) -> str:
            steps = [f"let {workers} = {self._step(session_steps.begin, file)}"]
            for name in held:
                steps.append(f"when {literal(name)} in {workers} {{ pause {names.group(name)} }}")
            steps += [self._step(session_steps.write, file), "heal"]
            return self._plan([*steps, self._step(session_steps.conclude, file)])

        result = self.sessions.run(plan, order)
        if not isinstance(facts := result.answer, StackFacts):
            raise result.error(stack)
        self.sessions.forget()
        facts.doubts += (each for name in facts.jobs for each in doubts_about(stack.services[name]))
        facts.jobs, facts.missing = [*self.jobs, *facts.jobs], dict(missing)
        return facts

    def _step(self, function: Callable[..., object], file: PurePath) -> str:
        names = StackNames(self.stack)
        return python_step(function, file, map(names.group, _services(self.stack, self.jobs)))

    def _plan(self, steps: Sequence[str]) -> str:
        head = ['scenario "the stack is observed" {', f"timeout {_TIMEOUT}", "mortal"]
        return "\n".join(['plan "Survey"', self.declarations, *head, *steps, "}"])


def _services(stack: Stack, jobs: Sequence[str]) -> list[str]:
    """Return the long-running services, with the owners of networks first."""
    return sorted(long_running(stack, jobs), key=lambda each: stack.network_owner(each) != each)


def _order(root: Path, stack: Stack, jobs: Sequence[str], notes: list[str]) -> SurveyOrder:
    names = _services(stack, jobs)
    services = [stack.services[each] for each in names]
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
        [*each for each in folders.values()] or [root],
        {each.name: health_paths(each) for each in services},
        {
            file.path: file.service
            for file in islice(api_files(root, stack, names, notes), _MAX_APIS)
        },
        may_write=not any(each and each.get("external") for each in volumes),
    )


def _source_folders(root: Path, service: StackService) -> Iterator[Path]:
    """Yield the build context and the mounted paths of a service that are inside the project."""
    settings = service.settings
    paths = [settings.get("build", {}).get("context")]
    paths += [each.get("source") for each in settings.get("volumes", ()) if each["type"] == "bind"]
    yield from (Path(each) for each in paths if each and Path(each).is_relative_to(root))
