"""Checks that this host has the programs, Python modules and directories that a scenario needs.

`planc check --on BACKEND` reports what would otherwise be a skip or an error at run time. The
results depend on the host, so they are never cached.
"""

import os
import shlex
from collections.abc import Iterable, Iterator
from functools import cache
from pathlib import Path

from planc import model as m
from planc.analysis.loading.python_module_checks import pythonpath
from planc.config import Config
from planc.diagnostics import Diagnostic
from planc.pipeline import target_checks
from planc.pipeline.backend_differences import difference_notes
from planc.pipeline.kubernetes_checks import unsupported_on_kubernetes
from planc.pipeline.project_diagnostics import code_of
from planc.pipeline.python_reference_checks import PythonReferenceChecker
from planc.pipeline.target_checks import Problem
from planc.source import Span
from planc_host import bundled_libraries, program_lookup
from planc_host.platform_support import with_backend
from planc_host.system_calls.processes import has_user, user_id
from planc_vocabulary.limits import LOCAL_NODES
from planc_vocabulary.measures import MEASURES
from planc_vocabulary.protocols import get_protocol
from planc_vocabulary.rolled_back import FLUSH
lazy from planc_formats.env_files import valid_assignments
lazy from planc_host.project_environment import search_path

_RUNTIME_PLACEHOLDER = "\U000f0000"
"""The placeholder for a value in a command that is known only at run time."""


class Prerequisites:
    """Checks the scenarios of one plan for one backend."""

    def __init__(self, root: Path, config: Config, plan: m.Plan, backend: str) -> None:
        self.root = root
        self.plan = plan
        self.backend = backend
        self._options = config.backends.get(backend, {}) if backend == "docker" else {}
        self._declared = {each.key: each for each in plan.declarations}
        self._folder = (root / plan.path).parent
        self._project = (root, *pythonpath(root))
        self._python = cache(PythonReferenceChecker(root).missing)

    def unsupported(self, scenario: m.Scenario) -> list[Diagnostic]:
        """Report what the backend cannot run on any host."""
        parts = self._parts(scenario)
        if self.backend == "kubernetes":
            found = unsupported_on_kubernetes(parts)
            return self._to_diagnostics("backend-cannot-start", scenario, found)
        found = (
            self._unsupported_on_sim(parts)
            if self.backend == "sim"
            else self._unsupported_on_real_backend(scenario, parts)
        )
        if self.backend == "external":
            clusters, services = self._started(scenario)
            found = target_checks.unsupported_on_external(clusters, services, parts)
        else:
            found = iter([*self._unsupported_stack(parts)] or found)
        return self._to_diagnostics("backend-cannot-start", scenario, found)

    def missing(self, scenario: m.Scenario) -> list[Diagnostic]:
        """Report what is not installed on this host."""
        return self._to_diagnostics("not-installed", scenario, self.not_installed(scenario))

    def not_installed(self, scenario: m.Scenario) -> list[Problem]:
        if self.backend == "kubernetes":
            return []  # Programs come from images.
        parts = self._parts(scenario)
        services = [part for part in parts if isinstance(part, m.Service)]
        found = [*self._of_service(service) for service in services]
        found += self._of_python(parts)
        in_containers = self.backend != "external" and any(map(self._has_image, services))
        if self.backend != "sim" and not in_containers:
            for part in parts:
                if isinstance(part, m.ExecCall):
                    found += self._program(part.command, services)
        return found

    def _started(self, scenario: m.Scenario) -> tuple[list[m.Cluster], list[m.Service]]:
        """Return the newest versions of a scenario's clusters, and their services."""
        named = (*map(self._declared.get, scenario.clusters), *scenario.own_clusters)
        clusters = [each for each in named if isinstance(each, m.Cluster)]
        keys = dict.fromkeys(nodes.service.key for each in clusters for nodes in each.members)
        return clusters, [e for e in map(self._declared.get, keys) if isinstance(e, m.Service)]

    def differences(self, scenarios: Iterable[m.Scenario]) -> list[Diagnostic]:
        """Report what runs, but behaves differently than on `local`."""
        if self.backend != "docker":
            return []
        return difference_notes(map(self._parts, scenarios), self._has_image)

    def _to_diagnostics(
        self, name: str, scenario: m.Scenario, found: Iterable[Problem]
    ) -> list[Diagnostic]:
        label = f'needed by "{scenario.name}"'
        skip = f'write `skip on {self.backend} "reason"` in the scenario'
        return [
            Diagnostic(
                code_of(name),
                message,
                self._in_project(span, scenario),
                label=label,
                help=f"{fix}; or {skip}",
            )
            for span, message, fix in found
        ]

    def _in_project(self, span: Span, scenario: m.Scenario) -> Span:
        """Replace a place in a bundled library with the line of the project that uses it."""
        if not bundled_libraries.is_bundled(span.path):
            return span
        uses = (
            part.span
            for part in self._parts(scenario)
            if isinstance(part, m.Reference)
            and part.key.startswith(f"{span.path}#")
            and not bundled_libraries.is_bundled(part.span.path)
        )
        return next(uses, scenario.title.span)

    def _parts(self, scenario: m.Scenario) -> list[m.Part]:
        """Return every part of a scenario and of the declarations that it uses."""
        found: list[m.Part] = []
        seen: set[str] = set()
        pending: list[object] = [scenario, *map(self._declared.get, scenario.clusters)]
        seen.update(scenario.clusters)
        while pending:
            for part in m.walk(pending.pop()):
                found.append(part)
                if isinstance(part, m.Reference | m.FaultUse) and part.key not in seen:
                    seen.add(part.key)
                    used = self._declared.get(part.key)
                    # Any other cluster is replaced, by the scenario or by an extension.
                    if not isinstance(used, m.Cluster):
                        pending.append(used)
        return target_checks.without_unused_hooks(found, self.backend)

    # --- unsupported features ---

    def _unsupported_stack(self, parts: list[m.Part]) -> Iterator[Problem]:
        stacks = [part for part in parts if isinstance(part, m.Service) and part.compose]
        if stacks and self.backend != "docker":
            message = f"`{self.backend}` cannot run a Compose stack"
            yield stacks[0].span, message, f"run it {with_backend('docker')}"
        if self.backend in ("sim", "local"):
            for part in parts:
                if isinstance(part, m.Service) and not part.has_program and part.ports:
                    yield from target_checks.without_program([part], self.backend)
                elif isinstance(part, m.Service) and not part.compose and _has_only_image(part):
                    message = f"`{self.backend}` cannot run the image of the service `{part.name}`"
                    fix = f"run it {with_backend('docker')}, or give the service "
                    fix += "a `command` or `python` too"
                    yield (part.image or part).span, message, fix
        if self.backend != "docker":
            for part in parts:
                if isinstance(part, m.Version) and (part.image or part.build or part.args):
                    message = f"`{self.backend}` cannot upgrade to an image"
                    yield part.span, message, f"run it {with_backend('docker')}"

    def _unsupported_on_sim(self, parts: list[m.Part]) -> Iterator[Problem]:
        for part in parts:
            match part:
                case m.Service(python=None, command=command) if command is not None:
                    message = f"`sim` cannot run the program of the service `{part.name}`"
                    yield command.span, message, 'give it a `python "module:main"` entry point'
                case m.Service(command=None, setup=setup) if setup is not None:
                    message = f"`sim` cannot run the setup command of the service `{part.name}`"
                    yield setup.span, message, "move the setup into its Python code"
                case m.Client(over="sql"):
                    message = f"`sim` cannot run the driver of the SQL client `{part.name}`"
                    yield part.span, message, f"run it {with_backend('local')}"
                case m.ExploreTogether():
                    message = "`sim` cannot run `explore together`, which needs a real database"
                    yield part.span, message, f"run it {with_backend('local')}"
                case m.Measure() | m.Apply() if _measures_memory(part):
                    message = "`sim` cannot measure the memory of a node: all share one process"
                    yield part.span, message, f"run it {with_backend('local')}"
                case m.ExecCall(command=m.Constant(value=text), on=on) if on and text == FLUSH:
                    continue
                case m.ExecCall():
                    yield part.span, "`sim` cannot run a program", f"run it {with_backend('local')}"

    def _unsupported_on_real_backend(
        self, scenario: m.Scenario, parts: list[m.Part]
    ) -> Iterator[Problem]:
        clusters = [part for part in parts if isinstance(part, m.Cluster)]
        nodes = sum(len(each.node_names) for each in clusters)
        if self.backend == "local" and (message := LOCAL_NODES.violation(nodes)):
            yield scenario.title.span, message, LOCAL_NODES.fix

    def _has_image(self, service: m.Service) -> bool:
        if service.compose is not None or _has_only_image(service):
            return True
        if service.image is not None and self.backend == "docker":
            return True
        images = self._options.get("images")
        own = images.get(service.name) if isinstance(images, dict) else None
        return bool(own or self._options.get("image"))

    # --- services -------------------------------------------------------------------------------

    def _of_service(self, service: m.Service) -> Iterator[Problem]:
        folders = (self.root / service.folder, self.root)
        if self.backend == "external":
            for need in (each for each in service.needs if each.form == "module"):
                if not self._is_installed(need, folders):
                    message = f"the service `{service.name}` needs `{need.name}` for its clients"
                    yield need.span, message, _install_hints(need, self.root)
            return
        if self._has_image(service):
            return
        lacking = [need for need in service.needs if not self._is_installed(need, folders)]
        project = None
        if lacking and self.backend != "sim" and service.command is not None:
            project = program_lookup.command_environment(service.folder, self.root)
            lacking = [
                need
                for need in lacking
                if need.form != "module" or not program_lookup.in_environment(need.name, project)
            ]
        if service.build_command is not None:
            lacking = [need for need in lacking if all(e.form != "path" for e in need.sources)]
        for need in lacking:
            message = f"the service `{service.name}` needs `{need.name}`, which is not installed"
            yield need.span, message, _install_hints(need, self.root, project)
        if service.tls and program_lookup.find_module("cryptography") is None:
            message = "certificates need the Python package `cryptography`"
            yield service.span, message, program_lookup.install_extra("tls")
        if service.build_command is not None:
            # The build may create any other program or module.
            if self.backend != "sim" or service.command is None:
                yield from self._program(service.build_command, [service])
        elif self.backend != "sim" and service.command is not None:
            # The package of a missing server usually brings its setup program too.
            lacks_program = any(need.form == "binary" for need in lacking)
            setup = None if lacks_program else service.setup
            for command in filter(None, (service.command, setup)):
                yield from self._program(command, [service], starts=command is service.command)
        elif service.python and not lacking and not self._sets(service, "PYTHONPATH"):
            path = tuple(dict.fromkeys((folders[0], self._folder, *self._project)))
            if found := self._python(service.python, path):
                yield service.span, f"the service `{service.name}`: {found.message}", found.help
        if self.backend != "sim":
            yield from self._process_problems(service, folders, is_installed=not lacking)

    def _sets(self, service: m.Service, variable: str) -> bool:
        for path in service.env_files:
            if any(each.name == variable for each in valid_assignments(self.root / path)):
                return True
        return variable in dict(service.env)

    def _is_installed(self, need: m.Need, folders: tuple[Path, Path]) -> bool:
        if need.form == "module":
            return program_lookup.find_module(need.name, (*folders, *self._project)) is not None
        return self.backend == "sim" or _locate(need, folders) is not None

    def _process_problems(
        self, service: m.Service, folders: tuple[Path, Path], *, is_installed: bool
    ) -> Iterator[Problem]:
        cwd, user = _static_text(service.cwd), _static_text(service.user)
        is_static = _RUNTIME_PLACEHOLDER not in cwd and not (service.setup or service.build_command)
        if service.cwd and is_static and not any((folder / cwd).is_dir() for folder in folders):
            fix = "the path is relative to this file or to the project root"
            yield service.cwd.span, f"there is no directory `{cwd}`", fix
        switches_user = is_installed and service.command is not None and user_id() == 0
        if (
            service.user
            and switches_user
            and user
            and _RUNTIME_PLACEHOLDER not in user
            and not has_user(user)
        ):
            fix = "install the package that creates this user"
            yield service.user.span, f"there is no user `{user}` on this host", fix

    def _program(
        self, command: m.Expression, services: list[m.Service], *, starts: bool = False
    ) -> Iterator[Problem]:
        """Search for a command's program. `starts` is true for the command that starts the node."""
        if isinstance(command, m.ListOf):
            command = command.items[0]  # It may create the programs of the others.
        try:
            name = shlex.split(_static_text(command))[0]
        except ValueError, IndexError:
            yield (
                command.span,
                "the command is empty or has an unclosed quote",
                "correct the command",
            )
            return
        needs = [(need, service) for service in services for need in service.needs]
        if _RUNTIME_PLACEHOLDER in name or any(need.name == name for need, _ in needs):
            return
        program = Path(name).name
        declare_hint = (
            f'declare where it comes from: needs binary {program} from path "bin/{program}"'
        )
        if os.path.isabs(name):
            if not os.access(name, os.X_OK):
                yield command.span, f"there is no program `{name}`", declare_hint
        elif os.sep in name:
            provided_files = (each for s in services for each, _ in (*s.files, *s.copies))
            is_provided = any(map(Path(name).is_relative_to, provided_files))
            if services and services[0].sandbox:
                return
            if starts and not (is_provided or services[0].setup or services[0].cwd):
                message = f"there is no program `{name}` in the data directory of a node"
                fix = f"{declare_hint}, and write `{program}` here"
                if os.path.isfile(self.root / name):
                    fix = 'run it in the project: cwd "{project}"'
                yield command.span, message, fix
        elif not any(self._sets(service, "PATH") for service in services):
            found = (_locate(need, (self.root / s.folder, self.root)) for need, s in needs)
            binary_dirs = [str(each.parent) for each in found if each is not None]
            folders = (self.root, *(each for s in services for each in self._working_folders(s)))
            searched = (search_path(self.root, each) for each in folders)
            path = os.pathsep.join([*binary_dirs, *searched])
            if program_lookup.on_path(name, path) is None:
                yield (
                    command.span,
                    f"the program `{name}` is not on the PATH",
                    f"install it, or {declare_hint}",
                )

    def _working_folders(self, service: m.Service) -> list[Path]:
        """Return the folders that a service's `cwd` may name."""
        cwd = _static_text(service.cwd).removeprefix(f"{_RUNTIME_PLACEHOLDER}/")
        return [self.root / service.folder / cwd, self.root / cwd] if cwd else []

    # --- Python ---------------------------------------------------------------------------------

    def _of_python(self, parts: list[m.Part]) -> Iterator[Problem]:
        libraries = ((self.root / path).parent for path in self.plan.uses)
        for part in parts:
            if _uses_generated_values(part) and program_lookup.find_module("hypothesis") is None:
                assert isinstance(part, m.Item)
                message = "generated values need the Python package `hypothesis`"
                yield part.span, message, program_lookup.install_extra("inputs")
            if isinstance(part, m.Client):
                row = get_protocol(part.over)
                if row.module and program_lookup.find_module(row.module) is None:
                    message = f"a client over {part.over} needs the Python package `{row.module}`"
                    yield part.span, message, program_lookup.install_extra(row.extra)
        folders = tuple(dict.fromkeys((self._folder, *libraries, *self._project)))
        for part in parts:
            reference = _reference(part)
            if reference is not None and isinstance(part, m.Item):
                own = isinstance(part, m.Client) and part.over == "python"
                methods = tuple(op.name for op in part.operations if not op.calls) if own else ()  # type: ignore[attr-defined]
                first = (self.root / part.span.path).parent
                path = (
                    tuple(dict.fromkeys((first, *folders)))
                    if isinstance(part, m.Client)
                    else folders
                )
                if found := self._python(reference, path, methods):
                    yield part.span, found.message, found.help


def _has_only_image(service: m.Service) -> bool:
    return service.command is None and service.python is None


def _reference(part: m.Part) -> str | None:
    """Return the Python reference in a model element, if it has one."""
    match part:
        case m.PythonCall(reference=reference) | m.Client(python=str() as reference):
            return reference
        case m.ExpectHistory(model=str() as model) if ":" in model:
            return model
        case m.Values(form="python", described=m.Constant(value=str() as reference)):
            return reference
        case m.For(
            generated=m.GeneratedValues(form="python"), values=m.Constant(value=str() as text)
        ):
            return text
    return None


def _uses_generated_values(part: m.Part) -> bool:
    described = isinstance(part, m.Values) and part.described is not None
    return described or isinstance(part, m.GeneratedValues)


def _static_text(text: m.Expression | None) -> str:
    """Return a string with a placeholder for each value that is not known at compile time."""
    match text:
        case None:
            return ""
        case m.Constant(value=str() as value) | m.Reference(value=str() as value):
            return value
        case m.Template(parts=parts):
            return "".join(
                part if isinstance(part, str) else _RUNTIME_PLACEHOLDER for part in parts
            )
    return _RUNTIME_PLACEHOLDER


def _locate(need: m.Need, folders: tuple[Path, Path]) -> Path | None:
    """Search for a program in the same order as a run: its wheel, the project, the PATH."""
    sources = {source.form: source.name for source in need.sources}
    if need.form != "binary":
        return None
    wheel, root = sources.get("wheel"), folders[1]
    if wheel and (wheel_paths := program_lookup.in_wheel(need.name, wheel, root)):
        return wheel_paths[0]
    if "path" in sources and (
        own := program_lookup.in_project(need.name, sources["path"], folders)
    ):
        return own
    if "package" in sources and (found := program_lookup.for_project(need.name, root)):
        return found
    return program_lookup.script_of_wheel(need.name, wheel, root) if wheel else None


def _install_hints(need: m.Need, root: Path, into: Path | None = None) -> str:
    if need.form == "module" and (advice := program_lookup.import_advice(need.name, root)):
        return advice
    # An absolute path only says where a package puts the program.
    sources = [each for each in need.sources if not os.path.isabs(each.name)]
    return " or ".join(_install_hint(each, into) for each in sources or need.sources)


def _install_hint(source: m.Source, into: Path | None) -> str:
    if source.form == "path":
        return f"put it at `{source.name}`, relative to this file or to the project root"
    if source.form == "wheel":
        return f"`{program_lookup.install_wheels(source.name, into=into)}`"
    return f"`{program_lookup.install_package(source.name)}`"


def _measures_memory(part: m.Measure | m.Apply) -> bool:
    if isinstance(part, m.Measure):
        return MEASURES[part.name].gauge == "memory"
    return part.function in ("memory", "cpu")
