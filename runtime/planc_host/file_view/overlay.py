"""Mounting of overlayfs, and the choice of its options."""

import contextlib
import errno
import os

from planc_host.system_calls import namespaces

CHANGES = "changes"
"""The subfolder of a layer that has the new and changed files."""

_OPTIONS = {"trusted": "redirect_dir=on", "user": "userxattr"}
"""The options for each kind of extended attribute in which overlayfs can mark directories."""


def mount(source: str, layer: str, target: str, options: str) -> None:
    """Show `source` at `target`, and keep all changes in the folder `layer`."""
    work = f"{layer}/work"
    os.mkdir(work)
    with contextlib.ExitStack() as stack:
        # Descriptors spare the paths an escaping that differs between kernels.
        for name, path in (("lower", source), ("upper", f"{layer}/{CHANGES}"), ("work", work)):
            descriptor = os.open(path, os.O_PATH | os.O_DIRECTORY)
            stack.callback(os.close, descriptor)
            options += f",{name}dir=/proc/self/fd/{descriptor}"
        # Without `volatile`, the end of a scenario would wait for a sync of the whole disk.
        namespaces.mount("overlay", target, kind="overlay", options=f"{options},index=off,volatile")
    # The kernel gives it the mode 000, which would stop the removal of a killed run's reports.
    os.chmod(f"{work}/work", 0o700)


def options_for(folder: str) -> str:
    """Return the options for layers in a folder. Raises OSError if it can hold none."""
    # Without attributes, overlayfs mounts all the same, but cannot replace a directory.
    for kind, options in _OPTIONS.items():
        with contextlib.suppress(OSError):
            os.setxattr(folder, f"{kind}.planc", b"")
            return options
    raise OSError(errno.EOPNOTSUPP, "its file system cannot hold the changes of overlayfs", folder)


def copies_any_owner(options: str) -> bool:
    """Return False in a user namespace, where overlayfs cannot copy what another user owns."""
    return options == _OPTIONS["trusted"]


def without_redirects(options: str) -> str:
    """Return options with which a layer has the whole content of every changed path.

    Renaming a real folder then fails with EXDEV, as it always does in a user namespace.
    """
    return "redirect_dir=off,metacopy=off" if options == _OPTIONS["trusted"] else options


def is_opaque(folder: str) -> bool:
    """Return whether a folder of a layer replaces the real one, instead of adding to it."""
    for kind in _OPTIONS:
        with contextlib.suppress(OSError):
            return os.getxattr(folder, f"{kind}.overlay.opaque") == b"y"
    return False


def probe() -> None:
    """Raise OSError unless overlayfs can be mounted. It spoils this process's mount namespace."""
    namespaces.mount("tmpfs", "/dev", kind="tmpfs")
    try:
        _mount_empty("/dev/trial", _OPTIONS["user"])
    except OSError as error:
        raise OSError(error.errno, error.strerror, "overlayfs of Linux 5.11 or later") from None


def _mount_empty(layer: str, options: str) -> None:
    for name in (CHANGES, "empty"):
        os.makedirs(f"{layer}/{name}")
    mount(f"{layer}/empty", layer, f"{layer}/empty", options)
