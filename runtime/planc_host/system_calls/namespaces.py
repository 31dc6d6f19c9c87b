"""Wrappers of the system calls that create and enter Linux network, user and mount namespaces.

Their errors name the call that failed. The network agent on Kubernetes gets this file
without its package, so it imports nothing of planc.

Only descriptors keep a namespace alive. There is no entry in /run/netns and no helper process to
clean up. A namespace disappears with its last process, socket and descriptor.
"""

import contextlib
import ctypes
import os
import socket
import struct
from collections.abc import Iterator

_MS_BIND, _MS_REC, _MS_PRIVATE = 4096, 16384, 1 << 18
_MS_RDONLY, _MS_REMOUNT, _MS_MOVE = 1, 32, 8192
_MS_NOSUID, _MS_NODEV, _MS_NOEXEC = 2, 4, 8
_LOCKED_FLAGS = _MS_NOSUID | _MS_NODEV | _MS_NOEXEC
"""The flags that a user namespace must repeat when it changes a mount, with the same bits
as in statvfs.
"""
_CAP_SYS_ADMIN, _CAPABILITY_VERSION_3 = 21, 0x20080522

_libc = ctypes.CDLL(None, use_errno=True)


def unshare(flags: int) -> None:
    """Move this process into new namespaces of the given kinds."""
    with _named("unshare"):
        os.unshare(flags)


def enter(descriptor: int, kind: int = 0) -> None:
    """Move this thread into the namespace that a descriptor holds."""
    with _named("setns"):
        os.setns(descriptor, kind)


def join(pid: int, *kinds: str) -> None:
    """Move this process into some namespaces of another, such as "user", unless it is there."""
    with contextlib.ExitStack() as stack:
        # All are opened first, because another mount namespace may have another /proc.
        files = [
            stack.enter_context(open(f"/proc/{pid}/ns/{kind}", "rb"))
            for kind in kinds
            if not os.path.samefile(f"/proc/{pid}/ns/{kind}", f"/proc/self/ns/{kind}")
        ]
        for each in files:
            enter(each.fileno())


def own_network() -> int:
    """Return a descriptor of the network namespace that this thread is in."""
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY | os.O_CLOEXEC)


@contextlib.contextmanager
def inside(descriptor: int) -> Iterator[None]:
    """Run a block in another network namespace. The block must not await anything."""
    original = own_network()
    try:
        enter(descriptor, os.CLONE_NEWNET)
        try:
            yield
        finally:
            enter(original, os.CLONE_NEWNET)
    finally:
        os.close(original)


def new_network() -> int:
    """Create an empty network namespace and return its descriptor."""
    original = own_network()
    try:
        unshare(os.CLONE_NEWNET)
        try:
            return own_network()
        finally:
            enter(original, os.CLONE_NEWNET)
    finally:
        os.close(original)


def enter_user_namespace() -> None:
    """Move this process into a new user namespace, with full capabilities and an unchanged uid.

    This works for unprivileged users, but only in a single-threaded process. Programs that are
    executed afterwards have no privileges, because the uid is not 0 and no capability is inherited.
    """
    uid, gid = os.geteuid(), os.getegid()
    unshare(os.CLONE_NEWUSER)
    _write("/proc/self/setgroups", "deny")
    _write("/proc/self/uid_map", f"{uid} {uid} 1")
    _write("/proc/self/gid_map", f"{gid} {gid} 1")


def use_capabilities(are_used: bool) -> bool:
    """Turn the capabilities of this thread on or off, and return whether any was on.

    A process has all of them in a user namespace that it has joined, until it executes a program.
    """
    header = ctypes.create_string_buffer(struct.pack("=Ii", _CAPABILITY_VERSION_3, 0))
    # The effective, permitted and inheritable sets, for the lower and the upper 32 bits.
    sets = (ctypes.c_uint32 * 6)()
    _check(_libc.capget(header, sets), "capget")
    were_used = bool(sets[0])
    sets[0], sets[3] = sets[1] * are_used, sets[4] * are_used
    _check(_libc.capset(header, sets), "capset")
    return were_used


def private_mounts() -> None:
    """Move this process into a mount namespace whose mounts do not propagate."""
    unshare(os.CLONE_NEWNS)
    _check(_libc.mount(None, b"/", None, ctypes.c_ulong(_MS_REC | _MS_PRIVATE), None), "mount /")


def set_hostname(name: str) -> None:
    """Give this process and its descendants their own host name."""
    unshare(os.CLONE_NEWUTS)
    socket.sethostname(name)


def mount(source: str, target: str, flags: int = 0, *, kind: str = "", options: str = "") -> None:
    """Call mount(2) in this mount namespace."""
    paths = (os.fsencode(source), os.fsencode(target))
    result = _libc.mount(*paths, kind.encode(), ctypes.c_ulong(flags), options.encode() or None)
    _check(result, f"mount {target}")


def mount_proc() -> None:
    """Make /proc show only the PID namespace of this process."""
    mount("proc", "/proc", _LOCKED_FLAGS, kind="proc")


def bind(source: str, target: str, *, recursive: bool = False) -> None:
    """Bind-mount `source` on `target` in this mount namespace."""
    mount(source, target, _MS_BIND | (_MS_REC if recursive else 0))


def bind_read_only(source: str, target: str) -> None:
    """Like `bind`. If it fails, no writable mount remains."""
    locked = os.statvfs(source).f_flag & _LOCKED_FLAGS
    bind(source, target)
    try:
        mount(source, target, _MS_BIND | _MS_REMOUNT | _MS_RDONLY | locked)
    except OSError:
        _libc.umount(os.fsencode(target))
        raise


def forget_unused_names(point: str) -> None:
    """Empty the kernel's cache of the names on a mount, except for those that are in use."""
    were_used = use_capabilities(True)
    try:
        mount("", point, _MS_REMOUNT)
    finally:
        use_capabilities(were_used)


def replace_root(folder: str) -> None:
    """Make a mount point the root of every process that enters this mount namespace."""
    os.chdir(folder)
    mount(".", "/", _MS_MOVE)


def address_of(buffer: bytearray) -> int:
    """Return the address of a buffer for use in an ioctl. The caller must keep the buffer alive."""
    return ctypes.addressof((ctypes.c_char * len(buffer)).from_buffer(buffer))


def has_sys_admin() -> bool:
    """Return whether this process can create namespaces without a user namespace."""
    return has_capability(_CAP_SYS_ADMIN)


def has_capability(number: int) -> bool:
    with open("/proc/self/status") as file:
        effective = next(line.split()[1] for line in file if line.startswith("CapEff"))
    return bool(int(effective, 16) >> number & 1)


def _write(path: str, text: str) -> None:
    with open(path, "w") as file:
        file.write(text)


@contextlib.contextmanager
def _named(operation: str) -> Iterator[None]:
    try:
        yield
    except OSError as error:
        error.filename = operation
        raise


def _check(result: int, operation: str) -> None:
    if result != 0:
        code = ctypes.get_errno()
        raise OSError(code, os.strerror(code), operation)
