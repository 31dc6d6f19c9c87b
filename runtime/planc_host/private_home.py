"""A home folder that shows the user's own through links, for a host without namespaces.

Programs find their configuration and their toolchains in it. What they add stays in it, and
`unlink_way` replaces links with copies before they change anything else.
"""

import os
import shutil
import stat
from collections import deque
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from planc_host.atomic_files import discard
from planc_host.system_calls import locks
from planc_host.system_calls.processes import user_id
lazy from planc_host.file_view.changes import with_journals

_DEPTH, _MOST_LINKS = 3, 1000
"""`rmtree` and others treat a link differently, so a folder such as ~/.local/share/app is none."""
_SQLITE, _MOST_BYTES = b"SQLite format 3", 32 << 20
_JVM_OPTIONS = ("MAVEN_OPTS", "GRADLE_OPTS")
"""The JVM ignores HOME. It would announce JAVA_TOOL_OPTIONS in the output of every program."""


class PrivateHome:
    """`root` shows the folder `real`. Neither path has links."""

    def __init__(self, real: str, root: str) -> None:
        self.real, self.root = Path(real), Path(root)

    def make(self, project: Path, copy: Path) -> None:
        """Create the folder, in which the project's place leads to its copy. Raises OSError."""
        if not os.access(self.real, os.R_OK | os.X_OK):
            self.root.mkdir()
            return
        self._link_entries(self.real, self.root)
        self._make_upper_folders()
        self._copy_databases()
        if self.real in project.parents:
            place = self.root / project.relative_to(self.real)
            self.unlink_way(str(place.parent))
            # Through a link, this would remove the real project.
            if place.parent.resolve() == place.parent:
                discard(place)
                place.symlink_to(copy)

    def variables(self, env: Mapping[str, str]) -> dict[str, str]:
        """Return HOME, and the variables such as XDG_CACHE_HOME that name a place in it."""
        home = Path(os.path.expanduser("~"))
        moved = {} if "HOME" in env else {"HOME": str(self.root)}
        for name, value in env.items():
            # In a container, the home folder may be the whole file system.
            is_one_path = name == "HOME" or (home != home.parent and os.pathsep not in value)
            if is_one_path and Path(value).is_relative_to(home):
                moved[name] = str(self.root / Path(value).relative_to(home))
        if moved.get("HOME") == str(self.root):
            for name in _JVM_OPTIONS:
                moved[name] = f"-Duser.home={self.root} {env.get(name, '')}".rstrip()
        return moved

    def unlink_way(self, path: str) -> None:
        """Replace each link to a real file on a path in this folder with a copy. Raises OSError."""
        inner = Path(os.path.normpath(path))
        if not inner.is_relative_to(self.root):
            return
        for each in (*reversed(inner.parents), inner)[len(self.root.parts) :]:
            if self._original_of(each) is not None:
                with locks.holding(self.root.with_suffix(".lock")):
                    self._replace_link(each)
            if each.is_symlink():
                return

    def additions(self) -> Iterator[tuple[Path, Path]]:
        """Yield the real place and the source of each new entry.

        A file beside a changed one is left out, because it may be the journal of a database.
        """
        pending = [self.root]
        while pending:
            folder = pending.pop()
            real = self.real / folder.relative_to(self.root)
            own = [each for each in folder.iterdir() if self._original_of(each) is None]
            known = [e for e in own if os.path.lexists(real / e.name) and not e.is_symlink()]
            pending += (e for e in known if e.is_dir() and (real / e.name).is_dir())
            has_changed_file = any(each.is_file() for each in known)
            for each in own:
                if not os.path.lexists(real / each.name) and (
                    each.is_dir() or not has_changed_file
                ):
                    yield real / each.name, each

    def _make_upper_folders(self) -> None:
        pending = deque(sorted(self.root.iterdir()))
        room, device = _MOST_LINKS, self.real.stat().st_dev
        while pending and len((link := pending.popleft()).parts) <= len(self.root.parts) + _DEPTH:
            with suppress(OSError):
                status = os.lstat(original := link.readlink())
                # Listing another file system may mount it, which can take minutes.
                is_plain_folder = stat.S_ISDIR(status.st_mode) and status.st_dev == device
                if is_plain_folder and (size := len(os.listdir(original))) <= room:
                    self._replace_link(link)
                    pending += sorted(link.iterdir())
                    room -= size

    def _copy_databases(self) -> None:
        """SQLite resolves links by itself, and would then be refused the real file."""
        room = _MOST_BYTES
        for link in (folder / name for folder, _, names in self.root.walk() for name in names):
            with suppress(OSError):
                status = os.lstat(original := link.readlink())
                is_small_file = stat.S_ISREG(status.st_mode) and status.st_size <= room
                if is_small_file and _is_database(original):
                    for each in with_journals(str(link)):
                        self._replace_link(Path(each))
                    room -= status.st_size

    def _original_of(self, path: Path) -> Path | None:
        """Return the real entry for which a path is only a link."""
        try:
            target = path.readlink()
        except OSError:
            return None
        # The private folders themselves may be in the real home folder.
        is_real = target.is_relative_to(self.real) and not target.is_relative_to(self.root.parent)
        return target if is_real else None

    def _replace_link(self, link: Path) -> None:
        """Another process may have done so while this one waited for the lock."""
        if (original := self._original_of(link)) is None:
            return
        draft = self.root.with_suffix(".draft")
        discard(draft)
        if original.is_dir():
            self._link_entries(original, draft)
            link.unlink()
        elif original.is_file():
            shutil.copy2(original, draft)
            _take_owner(draft, original)
        else:
            return
        draft.rename(link)

    def _link_entries(self, original: Path, folder: Path) -> None:
        names = os.listdir(original)
        folder.mkdir(stat.S_IRWXU)
        for name in names:
            os.symlink(os.path.join(original, name), os.path.join(folder, name))
        _take_owner(folder, original)
        folder.chmod(stat.S_IMODE(original.stat().st_mode) | stat.S_IRWXU)


def _is_database(file: Path) -> bool:
    with file.open("rb", buffering=0) as content:
        return content.read(len(_SQLITE)) == _SQLITE


def _take_owner(path: Path, original: Path) -> None:
    """A service's `user` keeps the rights that it has in the real folder."""
    if user_id() == 0:
        with suppress(OSError):
            status = original.stat()
            os.chown(path, status.st_uid, status.st_gid)
