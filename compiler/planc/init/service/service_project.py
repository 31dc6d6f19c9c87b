"""Selection of the files that `planc init` adds for a service that starts from a command."""

import os
import posixpath
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path, PurePath
from typing import cast

from planc.errors import UsageError
from planc.execution.runner.pytest_supervisor import RunObserver
from planc.init.learning.stack_facts import StackFacts
from planc.init.printable_text import printable
from planc.init.printing.stack_plan import StackPlan
from planc.init.project_files import StackProject, project_settings
from planc.init.service import first_start
from planc.init.service.first_start import (
    FIRST_RANDOM_PORT,
    OPENS_WITHIN,
    OpenPort,
    main_port,
)
from planc.init.service.library_printer import StartLibrary
from planc.init.service.library_secrets import secrets_of, without_secrets
from planc.init.service.library_stack import library_stack
from planc.init.service.start_options import StartOptions
from planc.init.service.wiring import wire
from planc.init.starting.stack_session import NotObserved, StackSessions, python_step
from planc.live.held_cluster import HeldCluster
from planc.live.statement_compiler import CompileError
from planc.tools.format import format_source
from planc_formats.compose.stack import Stack
from planc_host.kept_secrets import kept_secrets
from planc_runtime.results.summary import ExitSummary

BACKEND = "local"
_LIBRARY, _PLAN = "start.plan", "service.plan"
_COPIES = Path(".planc", "written")
"""The files that the same command would write again. They may be replaced until they are edited."""
_PORT = {"PORT": "8000"}
_Ports = Mapping[str, Sequence[OpenPort]]
_Use = Callable[[Stack, HeldCluster], None]


class _NoPort(NotObserved):
    """The service has started, but has exited or does not listen."""


class _RandomPort(NotObserved):
    """The service may listen on another port at its next start."""


def has_library(root: Path) -> bool:
    """Return whether an earlier call has written how the project's service starts."""
    path = f"{project_settings(root, BACKEND)[0].plans}/{_LIBRARY}"
    try:
        return (root / path).is_file() and any(
            "build" in each.settings for each in library_stack(root, path, {}).services.values()
        )
    except CompileError as error:
        raise UsageError(f"`{path}` has an error", "`planc check` shows it") from error
    except UsageError:
        return False


class ServiceProject:
    def __init__(self, root: Path, options: StartOptions) -> None:
        """Raises UsageError before anything starts."""
        self._root, self._options = root, options
        self._secrets = secrets_of(options)
        config, files = project_settings(root, BACKEND)
        self.library = f"{config.plans}/{_LIBRARY}"
        self.project = StackProject(
            config, f"{config.plans}/{_PLAN}", named=[_LIBRARY], files=files
        )
        self._wiring = wire(root, options.databases) if options.commands else None
        plan = self.project.plan_path
        self.is_added = self._must_stay(plan)
        if options.commands and self._must_stay(self.library):
            raise UsageError(
                f"`{self.library}` already exists, and may have your edits; nothing was written",
                "to start the service as that file says, leave out --command and its options; "
                "to replace the file, delete it",
            )

    def _must_stay(self, path: str) -> bool:
        with suppress(OSError):
            copy = self._root / _COPIES / posixpath.basename(path)
            return (self._root / path).read_bytes() != copy.read_bytes()
        return os.path.lexists(self._root / path)

    def start(
        self, observer: RunObserver, announce: Callable[[str], None], use: _Use | None
    ) -> StackSessions:
        """Complete the library, and return the sessions that use it. Raises NotObserved.

        If the service must be started for that, `use` gets it while it runs.
        """
        project = self.project
        sessions = StackSessions(
            self._root, project.config, observer, BACKEND, variables=self.project.start_variables
        )
        if self._wiring is not None:
            for each in self._wiring.notes:
                announce(f"note: {printable(each)}")
            library = StartLibrary(self._options, self._wiring)
            try:
                library = self._observed(sessions, library, announce, use)
            except NotObserved as error:
                lines = [str(error), *map(printable, self._wiring.addresses)]
                raise NotObserved("\n".join(lines)) from error
            project.files[self.library] = project.unsaved[self.library] = self._text(library)
            sessions = replace(sessions, unsaved=dict(project.unsaved))
        try:
            stack = library_stack(self._root, self.library, project.unsaved)
        except CompileError as error:
            raise NotObserved(str(error)) from error
        project.plan = StackPlan(stack, StackFacts())
        return sessions

    def _text(self, library: StartLibrary) -> str:
        """Even the first start reads the secrets as variables, so that its output masks them."""
        text, variables = without_secrets(library.text(), self._secrets)
        self.project.start_variables.update(variables)
        return text

    def _observed(
        self,
        sessions: StackSessions,
        library: StartLibrary,
        announce: Callable[[str], None],
        use: _Use | None,
    ) -> StartLibrary:
        options, wiring = library.options, library.wiring
        lacks_port = wiring.port is None and "PORT" not in options.variables
        with_port = replace(library, options=options.completed_by(StartOptions(variables=_PORT)))
        # A platform that reads a Procfile sets the variable, and the service may rely on that.
        is_expected = "PORT" in " ".join(options.commands) or (self._root / "Procfile").exists()
        library = with_port if lacks_port and is_expected else library
        may_set_port = lacks_port and not is_expected

        def with_ports(started: StartLibrary) -> StartLibrary:
            search = first_start.PortSearch(started.names, started is with_port or not may_set_port)

            def when_up(cluster: HeldCluster, answer: object) -> None:
                ports = cast(_Ports, answer)
                number = main_port(ports).number
                if not search.is_last_attempt and number >= FIRST_RANDOM_PORT:
                    raise _RandomPort(f"port {number} may be random")
                for line in _listeners(ports):
                    announce(line)
                if use is not None:
                    unsaved = {self.library: self._text(replace(started, ports=ports))}
                    use(library_stack(self._root, self.library, unsaved), cluster)

            return replace(started, ports=self._ports(sessions, started, search, when_up))

        announce("starting the service in a test network, on a copy of its files")
        try:
            return with_ports(library)
        except _RandomPort as reason:
            announce(f"{reason}, so trying again with PORT set")
        except _NoPort:
            if not may_set_port:
                raise
            # It is not set at first, because a recorded command may rely on the default port.
            announce("the service opened no port, so trying again with PORT set")
        return with_ports(with_port)

    def _ports(
        self,
        sessions: StackSessions,
        library: StartLibrary,
        search: first_start.PortSearch,
        when_up: Callable[[HeldCluster, object], None],
    ) -> _Ports:
        def plan(file: PurePath) -> str:
            step = python_step(first_start.observe, file, library.names)
            scenario = f'scenario "the service starts" {{\ntimeout 30min\nexpect {step}\n}}'
            return f'plan "Survey"\n{self.project.use}\n{scenario}\n'

        unsaved = {self.library: self._text(library)}
        result = replace(sessions, unsaved=unsaved).run(plan, search, when_up)
        ports, logs = result.answer, f"its log is below {sessions.reports}"
        if not result.has_passed and result.summary and result.summary.exits:
            raise _NoPort(_described(result.summary.exits[0], logs))
        if not isinstance(ports, dict) or result.summary is None:
            raise NotObserved(result.reason)
        logs = "\n".join([logs, *map(printable, result.summary.logged)])
        if not any(ports.values()):
            raise _NoPort(
                f"no port answered while the command ran, for at most {OPENS_WITHIN} s; {logs}"
            )
        if (first := main_port(ports)).status >= 500:
            raise NotObserved(
                f"port {first.number} answers `/` and the usual health paths with {first.status}, "
                f"so planc cannot see when it is ready; {logs}"
            )
        if not result.has_passed:
            raise NotObserved(result.reason)
        return ports

    def library_text(self) -> str:
        text = self.project.files.get(self.library)
        return text or (self._root / self.library).read_text(encoding="utf-8-sig")

    def append_to_library(self, lines: Sequence[str]) -> bool:
        """Return False if the library may have a user's edits, and is therefore unchanged."""
        if self._must_stay(self.library):
            return False
        text = format_source("\n".join([self.library_text(), *lines]))
        self.project.files[self.library] = self.project.unsaved[self.library] = text
        return True

    def take_replaced(self) -> None:
        """Take the files that replace unedited ones out of the project's new files."""
        self._hide_secrets()
        files, plan = self.project.files, self.project.plan_path
        paths = [self.library, plan]
        existing = [e for e in paths if e in files and os.path.lexists(self._root / e)]
        self.project.replaced |= {each: files.pop(each) for each in existing}

    def _hide_secrets(self) -> None:
        """The library may also be that of an earlier call, which did not know the secrets yet."""
        project, path = self.project, self.library
        assert project.plan is not None
        secrets = kept_secrets(self._root) | project.start_variables | project.recorded_secrets
        hidden, variables = without_secrets(self.library_text(), secrets)
        if variables and self._must_stay(path):
            names = ", ".join(f"{{env.{each}}}" for each in variables)
            project.plan.facts.warnings.append(
                f"{path} has a recorded secret, but may have your edits; put {names} in its place"
            )
        elif variables:
            project.files[path] = project.unsaved[path] = hidden
        project.start_variables |= variables

    def remember(self, written: Mapping[str, str], *, is_guessed: bool) -> None:
        """Keep copies, by which a later call with other options can see that nothing is edited."""
        paths = [self.library]
        # A recording cannot be made again from the command line alone.
        if is_guessed and not self.is_added:
            paths.append(self.project.plan_path)
        with suppress(OSError):
            (self._root / _COPIES).mkdir(parents=True, exist_ok=True)
            for path in paths:
                if path in written:
                    copy = self._root / _COPIES / posixpath.basename(path)
                    copy.write_bytes(written[path].encode())


def _listeners(ports: _Ports) -> Iterator[str]:
    if not ports[service := next(iter(ports))]:
        yield f"warning: {service} opened no port, although the first --command is the service"
    for name, found in ports.items():
        for port in found[:1]:
            answer = f" and answers GET {port.path} with {port.status}" if port.path else ""
            yield f"{name} listens on port {port.number}{answer}"


def _described(ended: ExitSummary, logs: str) -> str:
    head = f"{ended.node} exited with status {ended.status}; {logs}"
    return "\n".join([head, *map(printable, ended.last_lines)])
