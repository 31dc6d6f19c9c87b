"""The changes that the sandboxed builds of a scenario have withheld from the real files."""

import os
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager, nullcontext
from pathlib import Path
from typing import NamedTuple

from planc_host.bundled_libraries import BUNDLED_FOLDER
from planc_host.output_folders import repository_of
from planc_host.platform_support import LINUX, host_system
from planc_runtime.engine.builds.build_watch import key_of, place_of
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.errors import BuildFailed, OldOutputUsed
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.plan.modules.library_loader import declared
from planc_runtime.plan.scenario import ScenarioDeclaration
from planc_vocabulary.scenario_facts import Feature
lazy from planc_host.file_view.withheld import WithheldChanges, compiled_forms
lazy from planc_runtime.linux.syscalls.opened_files import OpenedFiles

_DELETE_OUTPUTS = "delete the outputs of your own build once, so that planc may write them"


class Stores(NamedTuple):
    """The names of the stores of withheld changes before and after a build command."""

    before: str | None
    after: str


def stores_of[T](steps: Iterable[T]) -> dict[T, Stores]:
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
                help=_DELETE_OUTPUTS,
            )


@contextmanager
def forbidding_old_files(name: str | None, config: ScenarioConfig) -> Iterator[None]:
    """Raise OldOutputUsed after the block if anything has opened the old version of an output.

    A command may import or run a file that it does not name.
    """
    root = config.root
    if not (old_files := _old_files(name, root)):
        yield
        return
    with ExitStack() as stack:
        try:
            files = stack.enter_context(closing(OpenedFiles()))
            for path in old_files:
                files.watch(path)
        except OSError as error:
            message = f"cannot watch the old outputs of a build: {error.strerror}"
            raise BuildFailed(message, help=_DELETE_OUTPUTS) from None
        config.builds.own_reads = files.paused
        stack.callback(setattr, config.builds, "own_reads", nullcontext)
        yield
        # A file that has been written since is no longer withheld.
        withheld = withheld_files(name, root)
        used = [old_files[path] for path in files.opened() if old_files[path] in withheld]
    if used:
        raise OldOutputUsed(
            f"a program outside the sandbox has used the old {os.path.relpath(min(used), root)}, "
            "and only the sandbox has the new one",
            help=_DELETE_OUTPUTS,
        )


def runs_code_outside(declaration: ScenarioDeclaration) -> bool:
    """Return whether a scenario may run the project's code outside its nodes."""
    clients = declared(declaration.body.__globals__, Client)
    folders = [each.folder for each in clients if each.over == "python" or each.program]
    has_steps = not declaration.facts.features.isdisjoint({Feature.HOST_PROGRAM, Feature.PYTHON})
    return has_steps or any(folder != BUNDLED_FOLDER for folder in folders)


def _old_files(name: str | None, root: Path) -> dict[str, str]:
    """Return each outdated file of the repository, by each path that has its old content."""
    if not (withheld := withheld_files(name, root)):
        return {}
    repository = repository_of(root.resolve())
    return {
        form: path
        for path in withheld
        if Path(path).is_relative_to(repository)
        and os.path.isfile(path)
        and not os.path.islink(path)
        for form in (path, *compiled_forms(path))
    }


def _store(name: str | None, root: Path) -> WithheldChanges | None:
    if name is None or host_system() != LINUX:
        return None
    return WithheldChanges(str(root.resolve()), name)
