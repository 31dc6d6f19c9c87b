"""What a service needs on this machine: where it is found, or how to get it.

A plan says what brings a program, and with it which version: the wheel that is installed, a path of
the project, a package of the system. Only for the last, or when nothing is said, the PATH is
searched: what happens to lie there may be years older than what the plan speaks of.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from planc_runtime.errors import CannotRun, NotInstalled
from planc_runtime.interfaces.backend import HasImages
from planc_runtime.plan.nouns import BinaryNeed, ModuleNeed, Service
from planc_vocabulary import installed

if TYPE_CHECKING:
    from planc_runtime.engine.stage import Stage

REQUIRE_SYSTEMS = "PLANC_REQUIRE_SYSTEMS"
"""Environment variable: with 1, a system that is not installed is an error, not a skip."""


def check_needs(services: Iterable[Service], stage: Stage) -> None:
    """Raise NotInstalled for all that is missing; a simulation runs no programs and needs none."""
    missing: dict[str, tuple[list[BinaryNeed | ModuleNeed], Path]] = {}
    wanting: dict[str, None] = {}
    for service in services:
        if isinstance(stage.world, HasImages) and stage.world.uses_image(service.name):
            continue
        folder = stage.root / service.folder
        for need in service.needs:
            choices = list(_flat([need]))
            if stage.world.name == "sim":
                choices = [choice for choice in choices if isinstance(choice, ModuleNeed)]
            if choices and not any(_is_there(choice, folder, stage.root) for choice in choices):
                missing.setdefault(choices[0].name, (choices, folder))
                wanting[service.name] = None
    if not missing:
        return
    said = (
        f"service{'s' * (len(wanting) > 1)} {_listed(wanting)} need{'s' * (len(wanting) == 1)}"
        f" {_listed(missing)}, which {'is' if len(missing) == 1 else 'are'} not here"
    )
    ways = _ways(list(missing.values()), stage.root)
    if os.environ.get(REQUIRE_SYSTEMS) == "1":
        raise CannotRun(said, help=ways)
    raise NotInstalled(f"{said}: {ways}", help=ways)


def _listed(names: Iterable[str]) -> str:
    *others, last = map(repr, names)
    return f"{', '.join(others)} and {last}" if others else last


def _ways(missing: Sequence[tuple[Sequence[BinaryNeed | ModuleNeed], Path]], root: Path) -> str:
    """Say how to get what is missing; modules that only pip brings, with one command."""
    wheels = [
        need.wheel or need.name
        for choices, _ in missing
        for need in choices
        if isinstance(need, ModuleNeed) and len(choices) == 1
    ]
    together = [f"`pip install {' '.join(dict.fromkeys(wheels))}`"] if len(wheels) > 1 else []
    others = (
        _hint(choice, folder, root)
        for choices, folder in missing
        for choice in choices
        if not (together and len(choices) == 1 and isinstance(choice, ModuleNeed))
    )
    return "; ".join(dict.fromkeys([*together, *others]))


def program_of(service: Service, name: str, root: Path) -> str:
    """Return where a program lies that the service says where to get; else its bare name."""
    for need in _flat(service.needs):
        if isinstance(need, BinaryNeed) and need.name == name:
            found = _find(need, root / service.folder, root)
            if found is not None:
                return str(found)
    return name


def program_folders(service: Service, root: Path) -> tuple[Path, ...]:
    """Return the folders of the programs that a service needs and the PATH would not lead to."""
    names = (need.name for need in _flat(service.needs) if isinstance(need, BinaryNeed))
    found = {name: program_of(service, name, root) for name in names}
    elsewhere = (at for name, at in found.items() if at not in (name, shutil.which(name)))
    return tuple(dict.fromkeys(Path(at).absolute().parent for at in elsewhere))


def _flat(needs: Sequence[Any]) -> Iterator[BinaryNeed | ModuleNeed]:
    for need in needs:
        if isinstance(need, list | tuple):
            yield from _flat(need)
        else:
            yield need


def _is_there(need: BinaryNeed | ModuleNeed, folder: Path, root: Path) -> bool:
    if isinstance(need, ModuleNeed):
        return installed.find_module(need.name, (folder, root)) is not None
    return _find(need, folder, root) is not None


def _find(need: BinaryNeed, folder: Path, root: Path) -> Path | None:
    from planc_runtime.backend_support.launch.binary_lookup import find_binary, in_wheel

    if need.wheel is not None and (carried := in_wheel(need.name, need.wheel)):
        return carried
    if need.path is not None and (
        own := installed.in_project(need.name, need.path, (folder, root))
    ):
        return own
    if need.package is not None or (need.wheel is None and need.path is None):
        return find_binary(need.name)
    return None


def _hint(need: BinaryNeed | ModuleNeed, folder: Path, root: Path) -> str:
    from planc_runtime.backend_support.launch.binary_lookup import hint

    if isinstance(need, ModuleNeed):
        return f"{need.name} comes with `pip install {need.wheel or need.name}`"
    if need.path is None or need.wheel is not None or need.package is not None:
        return hint(need.name, need.wheel, need.package)
    place = os.path.relpath(folder / need.path, root)
    script = _installer(folder, root)
    brings = f", where `{os.path.relpath(script, root)}` brings it" if script else ""
    return f"{need.name} is looked for at {place}{brings}"


def _installer(folder: Path, root: Path) -> Path | None:
    """Return the command `install` of a suite: beside its systems, or in a folder above them."""
    for above in (folder, *folder.parents):
        script = above / "install"
        if script.is_file() and os.access(script, os.X_OK):
            return script
        if above == root:
            break
    return None
