"""The completion of file calls that a view refuses, although the host would carry them out.

It runs inside the view, on absolute paths whose folders have no links. What it cannot make exact,
it reports as a hindrance.
"""

import errno
import os
import shutil
import stat
from collections.abc import Callable, Collection, Iterable, Sequence
from dataclasses import dataclass

from planc_host.atomic_files import discard
from planc_host.file_view import foreign_owners
from planc_host.file_view.changes import is_folder
from planc_host.file_view.hindrances import of_view
from planc_host.file_view.layout import Layout
from planc_host.file_view.open_files import Use, uses_below


@dataclass(frozen=True, slots=True)
class Repairs:
    layout: Layout
    store: int
    groups: Collection[int]
    """The user's groups on the host."""
    processes: Callable[[], Iterable[int]]
    report: Callable[[str], object]

    def allow_change(self, path: str) -> None:
        """Prepare for a change of a file's content or attributes, or else for its creation."""
        if os.path.lexists(path):
            self._take_over(path, if_writable=path)
        else:
            self.allow_name(path)

    def allow_attributes(self, path: str) -> None:
        """Prepare for a change that the owner may also make to a read-only file."""
        if os.path.lexists(path) and os.lstat(path).st_uid == os.geteuid():
            self._take_over(path)
        else:
            self.allow_change(path)

    def allow_name(self, path: str) -> None:
        """Prepare for the creation or the removal of a name."""
        self._take_over(os.path.dirname(path), if_writable=os.path.dirname(path))

    def allow_new_name(self, old: str, new: str) -> None:
        """Prepare for a link or a rename, either of which copies the file into the layer."""
        if os.path.lexists(old):
            self.allow_name(new)
            self._take_over(old, if_writable=os.path.dirname(new))

    def allow_rename(self, old: str, new: str) -> None:
        """Prepare for a rename within one mount."""
        if not os.access(os.path.dirname(old), os.W_OK):
            return
        self.allow_new_name(old, new)
        if self._is_fixed_folder(old):
            self._report_uses(old, [e for e in self._uses(old) if is_folder(e.path)])
            self._loosen(old)

    def crosses_mounts(self, old: str, new: str) -> bool:
        """Return whether only `move` or `link` can give a file this name."""
        return self.layout.separates(os.path.dirname(old), os.path.dirname(new))

    def move(self, old: str, new: str, follow: Callable[[Use, str], bool] | None = None) -> None:
        """Rename across two mounts. Raises OSError as rename(2) does.

        `follow` may point a descriptor of the original at the path of its copy.
        """
        leaving, arriving = self._spare_name(old), self._spare_name(new)
        self.allow_rename(old, leaving)
        self.allow_name(new)
        # Of two processes that move one file, only one may succeed.
        os.rename(old, leaving)
        try:
            _copy(leaving, arriving)
            self._report_links(leaving, old)
            os.rename(arriving, new)
        except OSError:
            discard(arriving)
            os.rename(leaving, old)
            raise
        uses = self._uses(leaving)
        left = [e for e in uses if not (follow and follow(e, new + e.path.removeprefix(leaving)))]
        self._report_uses(old, left)
        discard(leaving)

    def link(self, old: str, new: str) -> None:
        """Imitate a hard link across two mounts by a copy. Raises OSError as link(2) does."""
        if is_folder(old):
            raise OSError(errno.EPERM, os.strerror(errno.EPERM))
        arriving = self._spare_name(new)
        self.allow_name(new)
        try:
            # Only its descriptor leads to a file of O_TMPFILE.
            _copy(old, arriving, follows=old.startswith("/proc/"))
            os.link(arriving, new, follow_symlinks=False)
        finally:
            discard(arriving)
        if not old.startswith("/proc/"):
            self.report(of_view(f"made {new} a copy of {old}, instead of a hard link"))

    def lacks_owner(self, user: int, group: int) -> bool:
        """Return whether only `change_owner` can answer a chown(2) with these ids."""
        is_known = user in (-1, os.geteuid()) and group in (-1, os.getegid())
        return not (is_known or self.layout.has_all_owners)

    def change_owner(self, path: str, user: int, group: int) -> None:
        """Succeed without an effect, or raise OSError where the host would."""
        owner = os.lstat(path).st_uid
        is_allowed = owner == os.geteuid() and user in (-1, owner) and group in self.groups
        if os.geteuid() and not is_allowed:
            raise OSError(errno.EPERM, os.strerror(errno.EPERM), path)
        self.report(of_view(f"could not give {path} to another user or group"))

    def _take_over(self, path: str, if_writable: str = "") -> None:
        # Python does without its cache, and often writes it beside a library that is in use.
        if self.layout.has_all_owners or "__pycache__" in path.split("/"):
            return
        if if_writable and not os.access(if_writable, os.W_OK):
            return
        try:
            foreign_owners.take_over(path, self.layout, self.store)
        except OSError as error:
            deed = f"refused to change {path}, which has another user or group ({error.strerror})"
            self.report(of_view(deed))

    def _is_fixed_folder(self, path: str) -> bool:
        """In a user namespace, overlayfs renames no folder that also exists on the host."""
        copy = self.layout.copy_of(path)
        if self.layout.has_all_owners or copy is None or not is_folder(path):
            return False
        # overlayfs counts one link for a folder that it merges.
        return not os.access(copy, os.F_OK, dir_fd=self.store) or os.lstat(path).st_nlink == 1

    def _loosen(self, folder: str) -> None:
        """Replace a folder by a new one with the same files."""
        status, new = os.lstat(folder), self._spare_name(folder)
        try:
            os.mkdir(new, stat.S_IRWXU)
            self._move_entries(folder, new, os.listdir(folder))
            os.rename(new, folder)
            os.chmod(folder, stat.S_IMODE(status.st_mode))
            os.utime(folder, ns=(status.st_atime_ns, status.st_mtime_ns))
        except OSError as error:
            self.report(of_view(f"could not rename the folder {folder}: {error.strerror}"))

    def _move_entries(self, folder: str, new: str, names: Sequence[str]) -> None:
        self._take_over(folder)
        os.chmod(folder, stat.S_IRWXU)
        for name in names:
            entry = f"{folder}/{name}"
            self._take_over(entry)
            if self._is_fixed_folder(entry):
                self._loosen(entry)
            os.rename(entry, f"{new}/{name}")

    def _spare_name(self, path: str) -> str:
        """Return a free name on the mount of a path, if possible where no program looks."""
        folder = os.path.dirname(path)
        point = self.layout.mount_of(folder)
        is_usable = os.access(point, os.W_OK) and os.access(folder, os.W_OK)
        return os.path.join(point if is_usable else folder, f".planc-{os.urandom(6).hex()}")

    def _uses(self, path: str) -> list[Use]:
        return uses_below(path, self.processes())

    def _report_uses(self, path: str, uses: Sequence[Use]) -> None:
        if uses:
            self.report(of_view(f"renamed {path} by a copy, while the original was in use"))

    def _report_links(self, moved: str, path: str) -> None:
        if not is_folder(moved) and os.lstat(moved).st_nlink > 1:
            self.report(of_view(f"renamed {path} by a copy, which its hard links do not share"))


def _copy(source: str, target: str, *, follows: bool = False) -> None:
    status = os.stat(source, follow_symlinks=follows)
    if stat.S_ISDIR(status.st_mode):
        os.mkdir(target, stat.S_IRWXU)
        for name in os.listdir(source):
            _copy(f"{source}/{name}", f"{target}/{name}")
    elif stat.S_ISREG(status.st_mode) or stat.S_ISLNK(status.st_mode):
        shutil.copyfile(source, target, follow_symlinks=follows)
    else:
        os.mknod(target, status.st_mode, status.st_rdev)
    if os.geteuid() == 0 and foreign_owners.UNMAPPED not in (status.st_uid, status.st_gid):
        os.lchown(target, status.st_uid, status.st_gid)
    if not stat.S_ISLNK(status.st_mode):
        shutil.copystat(source, target)
