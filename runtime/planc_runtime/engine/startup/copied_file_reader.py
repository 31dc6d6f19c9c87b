"""Reader of the project files that are copied into each node's data directory before it starts."""

import errno
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from planc_host import bundled_libraries
from planc_host.output_folders import is_report_directory
from planc_runtime.errors import CannotRun
from planc_runtime.plan.declarations.entities import Service

_NOT_COPIED = (".git", ".planc", "__pycache__")
_MAX_FOLDER_MB = 100
"""Each node keeps its copies in memory, and gets them again at every start."""


class Copies(NamedTuple):
    texts: dict[str, str]
    modes: dict[str, int]


def copies_of(service: Service, root: Path) -> Copies:
    """Return a service's copied files by their names on a node. Raises CannotRun."""
    found = Copies({}, {})
    for name, path in service.copies.items():
        source = Path(bundled_libraries.locate(root, path))
        try:
            files = _folder(service, name, source) if source.is_dir() else {name: source}
            for target, file in files.items():
                found.texts[target] = file.read_bytes().decode("utf-8", "surrogateescape")
                if name in service.modes:
                    found.modes[target] = int(service.modes[name], 8)
                elif file.stat().st_mode & stat.S_IXUSR:
                    found.modes[target] = 0o755
        except OSError as error:
            raise CannotRun(
                f"the file {name!r} of {service.name} cannot be copied from {path}: "
                f"{error.strerror}"
            ) from None
    return found


def _folder(service: Service, name: str, source: Path) -> dict[str, Path]:
    """Return the files of a folder by their names on a node. Another `file` line replaces one."""
    found, size = {}, 0
    for file in _files_below(source, ()):
        if (size := size + file.stat().st_size) > _MAX_FOLDER_MB * 1_000_000:
            advice = 'use it where it is, with `cwd "{project}"`'
            raise OSError(errno.EFBIG, f"it has more than {_MAX_FOLDER_MB} MB; {advice}")
        target = Path(name, file.relative_to(source)).as_posix()
        if target not in service.files and target not in service.copies:
            found[target] = file
    return found


def _files_below(folder: Path, visited: tuple[Path, ...]) -> Iterator[Path]:
    """Links are followed, because a disk fault on a copied link would damage the original."""
    if (real := folder.resolve()) in visited:
        return
    for path in sorted(folder.iterdir()):
        if path.is_file():
            yield path
        elif path.is_dir() and path.name not in _NOT_COPIED and not is_report_directory(path):
            yield from _files_below(path, (*visited, real))
