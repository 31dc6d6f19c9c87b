"""The changes that the sandboxed builds of a scenario have withheld from the real files."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple, TypeVar

from planc_host.output_folders import BUILD_OUTPUTS, repository_of
from planc_host.platform_support import LINUX, host_system
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.startup.build_watch import key_of, place_of
from planc_runtime.errors import BuildFailed

if TYPE_CHECKING:
    from planc_runtime.linux.netns.file_view.withheld import WithheldChanges

_OF_RELEASE_8 = ""
"""The name of the one store that all builds shared in release 0.8.0."""

T = TypeVar("T")


class Stores(NamedTuple):
    """The names of the stores of withheld changes before and after a build command."""

    before: str | None
    after: str


def stores_of(steps: Iterable[T]) -> dict[T, Stores]:
    """Name each store after all commands up to it, whose changes it includes."""
    found: dict[T, Stores] = {}
    before = None
    for step in dict.fromkeys(steps):
        found[step] = Stores(before, f"commands/{key_of(repr((before, step)))}")
        before = found[step].after
    return found


def has_expired(name: str, root: Path) -> bool:
    store = _store(name, root)
    return store is not None and store.has_expired()


def withheld_files(name: str | None, root: Path) -> dict[str, str | None]:
    """Return the stored copy of each file by its real path. A deleted file has None."""
    store = _store(name, root)
    return {} if store is None else store.files()


def require_real_files(named: Iterable[Path], user: str, config: ScenarioConfig) -> None:
    """Raise BuildFailed if a program outside the sandbox would get the output of an old build."""
    withheld = withheld_files(config.builds.withheld, config.root)
    for file in named:
        if place_of(file) in withheld or os.path.realpath(file) in withheld:
            raise BuildFailed(
                f"{user} would use the old {os.path.relpath(file, config.root)}, because only the "
                "sandbox has the new one",
                help="delete the outputs of your own build once, so that planc may write them",
            )


def require_no_leftovers(config: ScenarioConfig) -> None:
    """Raise BuildFailed for a file that 0.8.0 has withheld, and no build has written again.

    It may be another plan's, or an output that this incremental build takes to be up to date.
    Neither version is safe to test.
    """
    repository = repository_of(config.root.resolve())
    written = withheld_files(config.builds.withheld, config.root)
    for path in withheld_files(_OF_RELEASE_8, config.root):
        if path not in written and Path(path).is_relative_to(repository):
            raise BuildFailed(
                f"{os.path.relpath(path, config.root)} may be stale, because planc 0.8.0 has "
                "withheld a newer version of it",
                help=f"make one clean build, and then delete {BUILD_OUTPUTS}",
            )


def _store(name: str | None, root: Path) -> WithheldChanges | None:
    if name is None or host_system() != LINUX:
        return None
    from planc_runtime.linux.netns.file_view.withheld import WithheldChanges

    return WithheldChanges(str(root.resolve()), name)
