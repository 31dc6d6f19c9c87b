"""A private copy of a project, in which programs run on a host that has no namespaces.

Nothing hides the real project from them. They use the copy because their working directory, their
arguments and their variables name it instead; see `ProjectCopy.relocated`.
"""

import errno
import json
import os
import re
import shutil
import stat
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from pathlib import Path

from planc_host import project_environment
from planc_host.output_folders import is_in_scenario_folder, is_private_folder, repository_of
from planc_host.system_calls.processes import user_id

_STATE = ".planc"
_ENVIRONMENTS = ("*/pyvenv.cfg", "*/*/pyvenv.cfg", "*/*/*/pyvenv.cfg")
_ENTRY_POINTS = ("*.pth", "__editable__*.py")
"""The files in site-packages through which Python finds a project that is installed as editable."""


class ProjectCopy:
    """The copy is below the new folder `store`. Paths below the folders `kept` stay as they are."""

    def __init__(self, project: Path, store: Path, kept: Iterable[Path] = ()) -> None:
        self.project, store = project.resolve(), store.resolve()
        self._top = repository_of(self.project)
        self.root = store / self._top.name / self.project.relative_to(self._top)
        own = (store, project / _STATE, *kept)
        self._kept = {form for each in own for form in _spellings(each)}
        self._targets = dict.fromkeys(_spellings(project), str(self.root))
        self._targets |= {each: each for each in self._kept}
        # The parameters of a Python service are in a variable, as JSON.
        self._targets = {_in_json(a): _in_json(b) for a, b in self._targets.items()} | self._targets
        paths = "|".join(map(re.escape, sorted(self._targets, key=len, reverse=True)))
        # With a project in /app, neither /srv/app nor redis://app is a path of it.
        self._paths = re.compile(rf"(?<![\w.-])(?<!:/)(?:{paths})(?![\w.-])")

    def make(self, *, is_linked: Callable[[Path], bool] = lambda folder: False) -> None:
        """Copy the project as it is now, with links in place of some folders. Raises OSError."""
        self._is_linked = is_linked
        if self.project == self.project.parent:
            raise OSError(errno.EINVAL, "it is the whole file system")
        self.root.parent.mkdir(parents=True, exist_ok=True)
        self._copy_folder(str(self.project), str(self.root))
        self._link_rest_of_repository()
        self.rewrite_environments(self.relocated)

    def relocated(self, text: str) -> str:
        """Return a text in which each path of the project is that of the copy."""
        return self._paths.sub(lambda found: self._targets[found[0]], text)

    def relocated_path(self, path: Path) -> Path:
        return Path(self.relocated(str(path)))

    def relocated_values(self, texts: Mapping[str, str]) -> dict[str, str]:
        return {name: self.relocated(text) for name, text in texts.items()}

    def rewrite_environments(self, rewrite: Callable[[str], str]) -> None:
        """Change the paths by which the copy's virtual environments find Python and the project."""
        for marker in (each for pattern in _ENVIRONMENTS for each in self.root.glob(pattern)):
            files = list(project_environment.scripts(marker.parent).glob("*"))
            for site in project_environment.site_packages(marker.parent):
                files += (file for pattern in _ENTRY_POINTS for file in site.glob(pattern))
            for file in files:
                # A link may lead to a real file.
                if file.is_file() and file.resolve().is_relative_to(self.root):
                    rewrite_text(file, rewrite)

    def _is_left_out(self, folder: str) -> bool:
        """Return whether a folder of the project is planc's own, and so is not copied."""
        path = Path(folder)
        return folder in self._kept or is_private_folder(path) or is_in_scenario_folder(path)

    def _copy_folder(self, source: str, target: str) -> None:
        with os.scandir(source) as listing:
            entries = list(listing)
        os.mkdir(target)
        for entry in entries:
            # A node could not read such a file either.
            with suppress(FileNotFoundError, PermissionError):
                self._copy_entry(entry, os.path.join(target, entry.name))
        _imitate(target, os.stat(source))

    def _copy_entry(self, entry: os.DirEntry[str], target: str) -> None:
        """Sockets and pipes are left out, because they lead to the developer's own programs."""
        if entry.is_symlink():
            os.symlink(self._link_target(entry.path), target)
        elif entry.is_file():
            shutil.copyfile(entry.path, target)
            _imitate(target, entry.stat())
        elif entry.is_dir() and not self._is_left_out(entry.path):
            if self._is_linked(Path(entry.path)):
                os.symlink(entry.path, target)
            else:
                self._copy_folder(entry.path, target)

    def _link_target(self, link: str) -> str:
        """A link into the project leads into the copy, and any other leads where it did."""
        text = os.readlink(link)
        target = Path(os.path.normpath(os.path.join(os.path.dirname(link), text)))
        if not os.path.isabs(text) and target.is_relative_to(self.project):
            return text
        real = os.path.realpath(link)
        # A relative link also works where the copy is mounted in the project's place.
        is_copied = self.relocated(real) != real
        return os.path.relpath(real, os.path.dirname(link)) if is_copied else real

    def _link_rest_of_repository(self) -> None:
        """Keep a path such as `../shared` working in a project that is part of a repository."""
        real, copy = self.project, self.root
        while real != self._top:
            for name in set(os.listdir(real.parent)) - {real.name}:
                (copy.parent / name).symlink_to(real.parent / name)
            real, copy = real.parent, copy.parent


def _in_json(text: str) -> str:
    return json.dumps(text)[1:-1]


def _spellings(path: Path) -> tuple[str, str]:
    return os.path.abspath(path), os.path.realpath(path)


def rewrite_text(file: Path, rewrite: Callable[[str], str]) -> None:
    with suppress(PermissionError):
        with file.open("rb") as stream:
            if b"\0" in stream.read(1024):
                return
        text = os.fsdecode(file.read_bytes())
        if (rewritten := rewrite(text)) != text:
            file.write_bytes(os.fsencode(rewritten))


def _imitate(path: str, original: os.stat_result) -> None:
    """Builds and bytecode depend on the times, and a service's `user` on the owner."""
    if user_id() == 0:
        with suppress(OSError):
            os.chown(path, original.st_uid, original.st_gid)
    os.chmod(path, stat.S_IMODE(original.st_mode))
    os.utime(path, ns=(original.st_atime_ns, original.st_mtime_ns))
