"""Writer of the files of `planc init`, and of its advice on what comes next."""

import os
import shlex
from collections.abc import Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path

from planc.errors import UsageError
lazy from planc.project.project import Project, write_modules


def write_all(folder: Path, files: Mapping[str, bytes], help: str) -> None:
    """Write all files or none."""
    refuse_to_overwrite(folder, list(files), help)
    with ExitStack() as undo:
        try:
            for name, data in files.items():
                path = folder / name
                for parent in reversed([each for each in path.parents if not each.exists()]):
                    parent.mkdir()
                    undo.callback(parent.rmdir)
                with path.open("xb") as file:
                    undo.callback(path.unlink)
                    file.write(data)
        except OSError as error:
            raise UsageError(
                f"cannot write `{path}`: {error.strerror}; nothing was written",
                "check the permissions and the free space of the folder",
            ) from error
        undo.pop_all()
    for name in files:
        print(f"wrote {folder / name}")


def compile_new_plan(plan: Path) -> None:
    """Write the plan's modules, without which CI rejects the project. `planc run` shows errors."""
    with suppress(UsageError):
        result = Project.of([str(plan)]).generate([str(plan)])
        if not result.has_errors:
            write_modules(result)


def refuse_to_overwrite(folder: Path, names: Sequence[str], help: str) -> None:
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"`{folder}` is a file", "name a folder: planc init DIR")
    existing = [name for name in names if os.path.lexists(folder / name)]
    if existing:
        raise UsageError(f"`{folder / existing[0]}` already exists; nothing was written", help)


def next_steps(folder: Path, commands: Mapping[str, str]) -> None:
    cd_prefix = "" if folder == Path(".") else f"cd {shlex.quote(str(folder))} && "
    print("\ntry it:")
    width = max(23, *map(len, commands))
    for command, description in commands.items():
        print(f"  {cd_prefix}{command:<{width}} # {description}")
