"""Lookup of the programs and modules that a service needs, with installation hints.

A plan names the source of a program, and thereby its version: a wheel, a project path or a system
package. The PATH is searched only for a package or when no source is named, because a program on it
may be much older than the plan assumes.
"""

import os
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from planc_host import program_lookup
from planc_runtime.backends.catalog import traits_of
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import BuildFailed, CannotRun, NotInstalled
from planc_runtime.interfaces.backend import HasImages, World
from planc_runtime.interfaces.images import PreparesContainers
from planc_runtime.plan.declarations.entities import BinaryNeed, ModuleNeed, Service
from planc_vocabulary.phrases import join_words, noun_for
lazy from planc_host.project_environment import search_path
lazy from planc_runtime.backend_support.launch.binary_lookup import hint, in_wheel

REQUIRE_SYSTEMS = "PLANC_REQUIRE_SYSTEMS"
"""If this environment variable is 1, a missing dependency is an error instead of a skip."""


class _Missing(NamedTuple):
    choices: Sequence[BinaryNeed | ModuleNeed]
    folder: Path
    into: Path | None = None
    """The environment that lacks them, unless it is planc's."""


def runs_from_image(service: Service, world: World) -> bool:
    """Return whether the programs of a service come from an image instead of this host."""
    if service.container is not None and isinstance(world, PreparesContainers):
        return True
    return isinstance(world, HasImages) and world.uses_image(service.name)


def check_needs(services: Iterable[Service], config: ScenarioConfig, world: World) -> None:
    """Raise NotInstalled listing all missing dependencies. A simulation needs no programs."""
    missing: dict[str, _Missing] = {}
    affected_services: dict[str, None] = {}
    for service in services:
        if runs_from_image(service, world):
            continue
        folder = config.root / service.folder
        for need in service.needs:
            choices = list(_flatten([need]))
            if traits_of(world.name).simulated:
                choices = [choice for choice in choices if isinstance(choice, ModuleNeed)]
            if not choices or any(_is_installed(each, folder, config.root) for each in choices):
                continue
            into = None
            if service.command is not None and not traits_of(world.name).simulated:
                into = program_lookup.command_environment(service.folder, config.root)
            modules = (each.name for each in choices if isinstance(each, ModuleNeed))
            if not any(program_lookup.in_environment(each, into) for each in modules):
                _check_not_built(service, choices, config)
                missing.setdefault(choices[0].name, _Missing(choices, folder, into))
                affected_services[service.name] = None
    if missing:
        _raise_missing(missing, list(affected_services), config.root)


def _check_not_built(
    service: Service, choices: Sequence[BinaryNeed | ModuleNeed], config: ScenarioConfig
) -> None:
    """A program that the build should have made is an error, which a skip would hide."""
    if service.build_command is not None:
        for need in choices:
            if isinstance(need, BinaryNeed) and need.path and not (need.wheel or need.package):
                raise BuildFailed(
                    f"the build of service {service.name!r} did not create {need.path}",
                    help=f"{config.line(service.location)}: the build runs in the project's root; "
                    f"correct its output, or the path in `needs binary {need.name}`",
                )


def check_installable_needs(service: Service, root: Path) -> None:
    """Raise NotInstalled if a program that no build creates is missing, such as the compiler."""
    folder = root / service.folder
    for need in service.needs:
        if isinstance(need, BinaryNeed) and not need.path and not _find(need, folder, root):
            _raise_missing({need.name: _Missing([need], folder)}, [service.name], root)


def _raise_missing(
    missing: Mapping[str, _Missing],
    affected_services: Sequence[str],
    root: Path,
) -> NoReturn:
    message = (
        f"{noun_for(len(affected_services), 'service')} "
        f"{join_words(map(repr, affected_services))} "
        f"need{'s' * (len(affected_services) == 1)} "
        f"{join_words(map(repr, missing))}, "
        f"which {'is' if len(missing) == 1 else 'are'} not installed"
    )
    hints = _install_hints(list(missing.values()), root)
    if os.environ.get(REQUIRE_SYSTEMS) == "1":
        raise CannotRun(message, help=hints)
    raise NotInstalled(f"{message}: {hints}", help=hints)


def _install_hints(missing: Sequence[_Missing], root: Path) -> str:
    """Return installation hints, with a single command for all modules that need pip."""
    modules = [
        each
        for each in missing
        if len(each.choices) == 1 and isinstance(each.choices[0], ModuleNeed)
    ]
    together = [each for each in modules if each.into == modules[0].into]
    hints = []
    if len(together) > 1:
        wheels = dict.fromkeys(e.choices[0].wheel or e.choices[0].name for e in together)
        hints.append(f"`{program_lookup.install_wheels(*wheels, into=together[0].into)}`")
        missing = [each for each in missing if each not in together]
    hints += (_hint(need, e.folder, root, e.into) for e in missing for need in e.choices)
    return "; ".join(dict.fromkeys(hints))


def program_of(service: Service, name: str, root: Path) -> str:
    """Return the path of a program that the service declares in `needs`, or else its name."""
    for need in _flatten(service.needs):
        if isinstance(need, BinaryNeed) and need.name == name:
            found = _find(need, root / service.folder, root)
            if found is not None:
                return str(found)
    return name


def hidden_programs(service: Service, root: Path) -> Iterator[str]:
    """Describe each program that comes from a wheel, although the host's package has it too."""
    for need in _flatten(service.needs):
        if not (isinstance(need, BinaryNeed) and need.wheel and need.package):
            continue
        other = program_lookup.for_project(need.name, root)
        # A wheel may put its own program on the PATH, or a script that starts it.
        if other is None or not program_lookup.is_elf(other):
            continue
        found = program_lookup.in_wheel(need.name, need.wheel, root)
        if found is not None and not other.samefile(found[0]):
            setting = f'needs binary {need.name} from package "{need.package}"'
            yield (
                f"{need.name} comes from the wheel {need.wheel} {found[1]}; to run {other} "
                "instead, uninstall that wheel or, for a cluster of one service, "
                f"write `extend CLUSTER {{ {setting} }}`"
            )


def program_folders(service: Service, root: Path) -> tuple[Path, ...]:
    """Return the folders of a service's programs that the PATH would not find."""
    names = (need.name for need in _flatten(service.needs) if isinstance(need, BinaryNeed))
    found = {name: program_of(service, name, root) for name in names}
    path = search_path(root)
    off_path = (
        location
        for name, location in found.items()
        if location not in (name, shutil.which(name, path=path))
    )
    return tuple(dict.fromkeys(Path(location).absolute().parent for location in off_path))


def _flatten(needs: Sequence[Any]) -> Iterator[BinaryNeed | ModuleNeed]:
    for need in needs:
        if isinstance(need, list | tuple):
            yield from _flatten(need)
        else:
            yield need


def _is_installed(need: BinaryNeed | ModuleNeed, folder: Path, root: Path) -> bool:
    if isinstance(need, ModuleNeed):
        return program_lookup.find_module(need.name, (folder, root)) is not None
    return _find(need, folder, root) is not None


def _find(need: BinaryNeed, folder: Path, root: Path) -> Path | None:
    if need.wheel is not None and (wheel_binary := in_wheel(need.name, need.wheel, root)):
        return wheel_binary
    if need.path is not None and (
        project_binary := program_lookup.in_project(need.name, need.path, (folder, root))
    ):
        return project_binary
    searches_path = need.package is not None or (need.wheel is None and need.path is None)
    if searches_path and (found := program_lookup.for_project(need.name, root)):
        return found
    return program_lookup.script_of_wheel(need.name, need.wheel, root) if need.wheel else None


def _hint(need: BinaryNeed | ModuleNeed, folder: Path, root: Path, into: Path | None) -> str:
    if isinstance(need, ModuleNeed):
        command = program_lookup.install_wheels(need.wheel or need.name, into=into)
        advice = program_lookup.import_advice(need.name, root)
        return advice or f"{need.name} comes with `{command}`"
    if need.path is None or need.wheel is not None or need.package is not None:
        return hint(need.name, need.wheel, need.package, into)
    expected_path = os.path.relpath(folder / need.path, root)
    script = _installer(folder, root)
    installer_hint = f", where `{os.path.relpath(script, root)}` installs it" if script else ""
    return f"{need.name} is expected at {expected_path}{installer_hint}"


def _installer(folder: Path, root: Path) -> Path | None:
    """Return a suite's `install` script, found in the service's folder or above it."""
    for ancestor in (folder, *folder.parents):
        script = ancestor / "install"
        if script.is_file() and os.access(script, os.X_OK):
            return script
        if ancestor == root:
            break
    return None
