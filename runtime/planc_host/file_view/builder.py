"""A mount namespace in which all files of this host are copy-on-write, except one folder.

Each file system gets an overlay. A Unix socket is found by its inode, which an overlay replaces, so
the host's sockets refuse connections. Whatever cannot get an overlay is left out: a read-only mount
would still lead to its sockets.
"""

import contextlib
import json
import os
import socket
import stat
from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from itertools import accumulate, dropwhile
from typing import NamedTuple, NoReturn

from planc_host.file_view import overlay
from planc_host.file_view.foreign_owners import imitate, is_own
from planc_host.file_view.layer_store import LayerStore
from planc_host.file_view.layout import KERNEL_FOLDERS, Layout
from planc_host.file_view.mount_table import MountTable
from planc_host.path_containment import is_below
from planc_host.system_calls import namespaces
from planc_host.system_calls.forks import fork_quietly

_SHARED_MEMORY = "/dev/shm"
_DATA_FOLDERS = (
    "/tmp", "/var/tmp", "/var/lib", "/var/log", "/var/cache", "/var/www", "/usr/local/var",
)  # fmt: skip
"""Folders of root in which users commonly have files."""
_MAX_COPY = 64 << 20
_MAX_REPLY = 1 << 17


class FileView(NamedTuple):
    """Descriptors that keep a view alive, and its layers."""

    namespace: int
    root: int
    store: int
    ipc: int
    """System V objects outlive their programs as files do, so the view has its own."""
    user: int
    """The user namespace that owns the view."""
    layout: Layout

    @property
    def layers(self) -> Mapping[str, str]:
        return self.layout.layers

    @property
    def descriptors(self) -> tuple[int, ...]:
        return self.namespace, self.root, self.store, self.ipc, self.user

    def enter(self) -> None:
        """Move this process into the view. Raises OSError."""
        namespaces.enter(self.ipc, os.CLONE_NEWIPC)
        namespaces.enter(self.namespace, os.CLONE_NEWNS)


def create(
    store: str,
    real: str,
    project: str,
    *,
    redirects: bool = True,
    as_user: bool = False,
    foreign: Sequence[str] = (),
) -> FileView:
    """Build a view. Raises OSError, also if the project or the home directory cannot be shown.

    `real` is the folder that stays as it is, and `store` is a new folder in it for the changes.
    Neither path may have links. For `redirects`, see `overlay.without_redirects`. With `as_user`,
    the view gets a new user namespace, which a process must join before it can enter the view.
    `foreign` has folders of other owners that must be writable from the start.
    """
    build = partial(
        create_here, store, real, project, redirects=redirects, as_user=as_user, foreign=foreign
    )
    receiver, sender = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
    with receiver:
        with sender:
            if not (child := fork_quietly()):
                _build_and_send(build, sender)
        reply, descriptors, _, _ = socket.recv_fds(receiver, _MAX_REPLY, 5)
    os.waitpid(child, 0)
    if not descriptors:
        raise OSError(*json.loads(reply or '[0, "its builder was terminated"]'))
    for each in descriptors:
        os.set_inheritable(each, False)
    namespace, root, kept, ipc, user = descriptors
    return FileView(namespace, root, kept, ipc, user, Layout(*json.loads(reply)))


def create_here(
    store: str,
    real: str,
    project: str,
    *,
    redirects: bool = True,
    as_user: bool = False,
    foreign: Sequence[str] = (),
) -> FileView:
    """Like `create`, but without a fork. This process must enter the view, or else end."""
    named = (project, os.path.expanduser("~"), os.environ.get("TMPDIR", "/tmp"))
    needed = [os.path.realpath(each) for each in named if os.access(each, os.R_OK | os.X_OK)]
    if as_user:
        namespaces.enter_user_namespace()
    namespaces.private_mounts()
    namespaces.unshare(os.CLONE_NEWIPC)
    return _build(store, partial(_Builder, store, real, needed, foreign, redirects))


def _build_and_send(build: Callable[[], FileView], to: socket.socket) -> NoReturn:
    try:
        view = build()
        socket.send_fds(to, [json.dumps(view.layout).encode()], view.descriptors)
    except OSError as error:
        to.send(json.dumps([error.errno, error.strerror, error.filename]).encode())
    finally:
        os._exit(0)


def _build(store: str, builder: Callable[[MountTable], _Builder]) -> FileView:
    """All layers are in memory if the store's file system is unfit, as NFS and overlayfs are."""
    mounts = MountTable()
    os.mkdir(store)
    with contextlib.suppress(OSError):
        return builder(mounts).build()
    namespaces.mount("tmpfs", store, kind="tmpfs")
    return builder(mounts).build()


class _NotShown(OSError):
    """A folder without which the view is useless got no overlay."""


class _Builder:
    def __init__(
        self,
        store: str,
        real: str,
        needed: Sequence[str],
        foreign: Sequence[str],
        redirects: bool,
        mounts: MountTable,
    ) -> None:
        self._store, self._real, self._needed = store, real, (real, *needed)
        self._root = f"{store}/root"
        self._mounts, self._foreign = mounts, foreign
        self._layers: dict[str, str] = {}
        self._layer_store = LayerStore(store)
        options = self._layer_store.options
        self._copies_any_owner = overlay.copies_any_owner(options)
        self._options = options if redirects else overlay.without_redirects(options)

    def build(self) -> FileView:
        os.mkdir(self._root)
        self._show("/")
        self._open_the_way(os.path.realpath(os.path.dirname(self._real)))
        namespaces.bind(self._real, self._root + self._real)
        # A program that watches the project would take the copies of its files for changes.
        namespaces.mount("tmpfs", self._root + self._store, kind="tmpfs")
        view = FileView(
            os.open("/proc/self/ns/mnt", os.O_RDONLY),
            os.open(self._root, os.O_PATH),
            os.open(self._store, os.O_PATH),
            os.open("/proc/self/ns/ipc", os.O_RDONLY),
            os.open("/proc/self/ns/user", os.O_RDONLY),
            Layout(self._layers, self._real, list(self._mounts.kinds), self._copies_any_owner),
        )
        namespaces.replace_root(self._root)
        return view

    def _open_the_way(self, folder: str) -> None:
        """Let a process that drops its privileges, as nginx does, reach the scenario's folder.

        Only the view changes, so the folders stay closed to the other users of the host.
        """
        while folder != "/":
            with contextlib.suppress(OSError):
                if not (mode := os.stat(self._root + folder).st_mode) & stat.S_IXOTH:
                    os.chmod(self._root + folder, stat.S_IMODE(mode) | stat.S_IXGRP | stat.S_IXOTH)
            folder = os.path.dirname(folder)

    def _show(self, path: str) -> None:
        if path in KERNEL_FOLDERS:
            namespaces.bind(path, self._root + path, recursive=True)
            if is_below(_SHARED_MEMORY, path) and _is_plain_folder(_SHARED_MEMORY):
                self._show(_SHARED_MEMORY)
            return
        try:
            # Looking at such a folder would mount it, which can take minutes.
            if self._mounts.kinds.get(path) == "autofs":
                self._assemble(path, [])
            elif stat.S_ISDIR(mode := os.lstat(path).st_mode):
                self._show_folder(path)
            elif stat.S_ISREG(mode):
                self._show_file(path)
            elif stat.S_ISLNK(mode):
                os.symlink(os.readlink(path), self._root + path)
        except _NotShown:
            raise
        except OSError as error:
            if any(e == path or is_below(e, path) for e in (*self._needed, _SHARED_MEMORY)):
                raise _NotShown(error.errno, error.strerror, f"an overlay of {path}") from None

    def _show_folder(self, path: str) -> None:
        below = self._mounts.below(path)
        # A user namespace may not uncover what mounts hide, so it gets no overlay above one.
        if below and not self._copies_any_owner:
            self._assemble(path, _names_in(path))
            return
        layer = self._new_layer(path)
        try:
            overlay.mount(path, f"{self._store}/{layer}", self._root + path, self._options)
        except OSError:
            if not below:
                raise
            self._assemble(path, _names_in(path))
            return
        self._layers[path] = f"{layer}/{overlay.CHANGES}"
        for each in below:
            # The path of a hidden mount may now have a link, which would lead out of the view.
            if _is_plain_folder(os.path.dirname(each)):
                self._show(each)

    def _assemble(self, path: str, names: Sequence[str]) -> None:
        """Show a new folder with each of the entries of the real one."""
        self._layers[path] = f"{self._new_layer(path, is_overlay=False)}/{overlay.CHANGES}"
        namespaces.bind(f"{self._store}/{self._layers[path]}", self._root + path)
        known = [e for e in (*self._mounts.kinds, *self._needed) if is_below(e, path)]
        for name in sorted({*names, *(os.path.relpath(e, path).split("/")[0] for e in known)}):
            entry = os.path.join(path, name)
            if entry in KERNEL_FOLDERS:
                os.mkdir(self._root + entry)
            self._show(entry)

    def _show_file(self, path: str) -> None:
        """Show a file that has no overlay: as a copy if it is small and writable."""
        target, status = self._root + path, os.stat(path)
        if status.st_size <= _MAX_COPY and os.access(path, os.W_OK):
            with open(path, "rb") as source, open(target, "wb") as copy:
                copy.write(source.read(_MAX_COPY))
            imitate(target, status)
            return
        if not os.path.exists(target):
            os.close(os.open(target, os.O_CREAT))
        namespaces.bind_read_only(path, target)

    def _new_layer(self, path: str, *, is_overlay: bool = True) -> str:
        if not os.path.isdir(self._root + path):
            os.mkdir(self._root + path)
        is_autofs = self._mounts.kinds.get(path) == "autofs"
        ways = list(self._ways_to_users_files(path)) if is_overlay else []
        # The subfolders of an assembled folder have layers of their own.
        may_grow = _is_writable(path) if is_overlay else not is_autofs and os.access(path, os.W_OK)
        stays_empty = not (ways or may_grow)
        layer = self._layer_store.new_layer(stays_empty=stays_empty)
        changes = f"{self._store}/{layer}/{overlay.CHANGES}"
        if not is_autofs:
            imitate(changes, os.stat(path))
        if not self._copies_any_owner:
            for way in ways:
                _copy_foreign_folders(path, way, changes)
        return layer

    def _ways_to_users_files(self, path: str) -> Iterator[list[str]]:
        """Yield the folders between a mount point and each usual place for data in that mount."""
        for wanted in (*self._needed, *self._foreign, *_DATA_FOLDERS):
            if is_below(wanted, path) and _is_plain_folder(wanted):
                names = os.path.relpath(wanted, path).split("/")
                way = list(accumulate(names, os.path.join, initial=path))[1:]
                if not any(each in self._mounts.kinds for each in way):
                    yield way


def _names_in(folder: str) -> list[str]:
    return os.listdir(folder) if os.access(folder, os.R_OK) else []


def _is_writable(folder: str) -> bool:
    """Return whether this user can change a real folder, or has something directly in it."""
    if os.access(folder, os.W_OK):
        return True
    with contextlib.suppress(OSError), os.scandir(folder) as entries:
        return any(os.access(each, os.W_OK) for each in entries if not each.is_symlink())
    return False


def _copy_foreign_folders(path: str, way: list[str], changes: str) -> None:
    """Create the folders of a way below `path`, as far as the last one that another user owns.

    overlayfs would copy them at the first write, but fails if a user namespace lacks the owner.
    """
    for folder in reversed(list(dropwhile(is_own, reversed(way)))):
        copy = os.path.join(changes, os.path.relpath(folder, path))
        os.makedirs(copy, exist_ok=True)
        imitate(copy, os.stat(folder))


def _is_plain_folder(path: str) -> bool:
    return os.path.isdir(path) and os.path.realpath(path) == path
