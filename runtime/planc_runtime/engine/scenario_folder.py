"""Naming, creation and cleanup of the folder that holds a scenario's output files."""

import os
import shutil
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
lazy from concurrent.futures import ThreadPoolExecutor

from planc_host.atomic_files import discard
from planc_host.output_folders import file_name
from planc_host.private_folders import SCRATCH_VARIABLE, parent_of_private_folders
from planc_host.system_calls.paths import IGNORES_LETTER_CASE
from planc_host.written_files.changes import move_listed, remove_listed
from planc_host.written_files.listing import announce, listed_below
from planc_runtime.engine.options import Options, Test
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Plan
from planc_runtime.plan.sourcemap import project_root

FILES = "files"
FILES_VARIABLE = "PLANC_FILES"
"""The environment variable that gives user code the path of the `files` folder."""
_MANY_FILES, _THREADS = 32, 8


def scenario_folder(plan_key: str, test: Test, options: Options) -> Path:
    """Return the folder of a test, with a name that is valid on every file system."""
    parts = [test.name, *([f"repeat{test.repeat}"] if test.repeat else [])]
    parts += [f"plant-{bug}" for bug in options.plants]
    if defect := options.strategy.defect:
        parts.append(f"control-{defect.partition(':')[0]}")
    name = file_name("+".join(parts), ignores_case=IGNORES_LETTER_CASE)
    if options.is_ahead and options.run_ahead is not None:
        return options.run_ahead.output(name)
    if options.stack > 1:
        # The reports would take a folder among the scenarios for another scenario.
        return options.reports / plan_key / f"stack-{options.stack}" / name
    return options.reports / plan_key / "scenarios" / name


@contextmanager
def writing(path: Path) -> Iterator[None]:
    """Turn a write error, such as a full disk, into a message for the user."""
    try:
        yield
    except OSError as error:
        help = "write the reports elsewhere: --reports DIR"
        if path.is_relative_to(parent := parent_of_private_folders()):
            path, help = parent, f"set {SCRATCH_VARIABLE} to another folder for running scenarios"
        raise CannotRun(f"cannot write {path}: {error.strerror or error}", help=help) from None


def reset_folder(folder: Path) -> None:
    """Create a folder without the files of earlier runs. Raises CannotRun if that fails."""
    with writing(folder):
        _remove_run(folder)
        (folder / "logs").mkdir(parents=True, exist_ok=True)


class RunFolders:
    """The files of a scenario's runs: the latest in its folder, and the others in subfolders."""

    def __init__(self, top: Path) -> None:
        self.top = top
        self.names: list[str] = []
        """The subfolder that each run has, or gets when it is set aside."""

    def begin(self, kind: str) -> int:
        """Make room for another run, and return its number. Raises CannotRun."""
        number = len(self.names)
        if number:
            with writing(self.top):
                self._set_aside()
                (self.top / "logs").mkdir(exist_ok=True)
        else:
            reset_folder(self.top)
        self.names.append(f"{kind}-{number + 1}" if kind in self.names else kind)
        return number

    def keep(self, main: int, subfolders: Mapping[int, str]) -> None:
        """Put one run into the folder and some into subfolders, and delete all others."""
        latest = len(self.names) - 1
        with writing(self.top):
            if main != latest:
                self._set_aside()
            for number, name in enumerate(self.names):
                if number != main and number not in subfolders:
                    _remove_run(self.top / name)
            if main != latest:
                move_listed(self.top / self.names[main], self.top)
            for number, name in subfolders.items():
                if name != self.names[number]:
                    move_listed(self.top / self.names[number], self.top / name)

    def _set_aside(self) -> None:
        entries = [each for each in self.top.iterdir() if each.name not in self.names]
        (target := self.top / self.names[-1]).mkdir(exist_ok=True)
        for each in entries:
            move_listed(each, target / each.name)


@contextmanager
def exposing_files_folder(folder: Path) -> Iterator[None]:
    """Create the folder in which user code can save files, and export its path."""
    files_folder = (folder / FILES).absolute()
    with writing(files_folder):
        files_folder.mkdir()
    before = os.environ.get(FILES_VARIABLE)
    os.environ[FILES_VARIABLE] = str(files_folder)
    try:
        yield
    finally:
        del os.environ[FILES_VARIABLE]
        if before is not None:
            os.environ[FILES_VARIABLE] = before
        with suppress(OSError):  # A folder that is not empty stays.
            files_folder.rmdir()


def copy_plan(plan: Plan, folder: Path) -> None:
    """Copy the plan into the scenario folder, because it may change before the report is read."""
    module = Path(plan.location.file) if plan.location else Path.cwd() / "module.py"
    with suppress(OSError):
        announce(folder / "source.plan")
        shutil.copyfile(project_root(module, plan.source) / plan.source, folder / "source.plan")


def remove_data(folder: Path) -> None:
    """Remove the nodes' data of a scenario that passed, ignoring errors."""
    _unlink_many_files(folder / "data")
    discard(folder / "data")


def _remove_run(folder: Path) -> None:
    _unlink_many_files(folder)
    remove_listed(folder)


def _unlink_many_files(top: Path) -> None:
    """Remove planc's files of large folders concurrently, and leave the rest to the caller.

    A file that was synced may wait for the disk when it is removed, and a database has thousands.
    """

    def unlink(path: str) -> None:
        with suppress(OSError):
            os.unlink(path)

    if not os.path.islink(top):
        for parent, _, names in os.walk(top):
            if len(names) >= _MANY_FILES:
                own = filter(listed_below(parent), names)
                # RuntimeError means that the host allows no further thread.
                with suppress(RuntimeError), ThreadPoolExecutor(_THREADS) as threads:
                    threads.map(unlink, [os.path.join(parent, each) for each in own])
