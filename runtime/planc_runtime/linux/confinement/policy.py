"""The rules by which a confined program may change a file."""

import os
import re
import stat
from collections.abc import Mapping
from contextlib import suppress

from planc_host.confinement import KERNEL_FOLDERS, Confinement
from planc_host.path_containment import is_below
from planc_host.shared_temporary_folders import entry_above, shared_folders
from planc_host.system_calls import landlock
from planc_runtime.linux.confinement.file_changes import Effect

_OPTIONAL_FILES = re.compile(r"/(__pycache__|hsperfdata_[^/]+)(/|$)")
"""Each start of Python or of the JVM may try to write these, and goes on alike without them."""
_NEEDS_FILE = (Effect.WRITE, Effect.REMOVE, Effect.ATTRIBUTES)


def restrict(confinement: Confinement, *, is_watched: bool) -> None:
    """Confine this process and its descendants, if the kernel has Landlock. Raises OSError."""
    if landlock.is_available():
        shared = shared_folders() if is_watched else ()
        landlock.restrict_writes((*confinement.writable, *KERNEL_FOLDERS, *shared))


class WritePolicy:
    """The policy for programs whose environment is `env`. No path that it gets has links."""

    def __init__(self, confinement: Confinement, env: Mapping[str, str]) -> None:
        self._confinement, self._claims = confinement, confinement.claims
        self._bytecode = env.get("PYTHONPYCACHEPREFIX")

    def allows(self, effect: Effect, path: str) -> bool:
        """Return False if a change must be refused, and would have worked on a plain host."""
        if self._confinement.is_writable(path) or _is_bound_to_fail(effect, path):
            return True
        if (entry := entry_above(path)) is None:
            return any(is_below(path, each) for each in KERNEL_FOLDERS)
        if not os.path.lexists(entry):
            with suppress(OSError):
                self._claims.add(entry)
        return entry in self._claims

    def note_removal(self, path: str, *, is_folder: bool) -> None:
        """The call fails for an entry of the wrong kind or with contents, which stays claimed."""
        if entry_above(path) != path:
            return
        with suppress(OSError):
            is_right_kind = stat.S_ISDIR(os.lstat(path).st_mode) == is_folder
            if is_right_kind and not (is_folder and os.listdir(path)):
                self._claims.release(path)

    def is_optional(self, path: str) -> bool:
        """Return whether a refusal makes no difference to the program."""
        is_bytecode = self._bytecode and path.startswith(os.path.realpath(self._bytecode))
        return bool(is_bytecode or _OPTIONAL_FILES.search(path))


def _is_bound_to_fail(effect: Effect, path: str) -> bool:
    """The kernel then gives the program its usual error, such as EEXIST for `mkdir -p`."""
    may_change_folder = os.access(os.path.dirname(path), os.W_OK)
    if not os.path.lexists(path):
        return effect in _NEEDS_FILE or not may_change_folder
    match effect:
        case Effect.CREATE:
            return True
        case Effect.WRITE | Effect.CREATE_OR_WRITE:
            return os.path.isdir(path) or not os.access(path, os.W_OK)
        case Effect.REMOVE | Effect.REPLACE:
            return not may_change_folder
        case Effect.ATTRIBUTES:
            return not (os.access(path, os.W_OK) or _is_own(path))


def _is_own(path: str) -> bool:
    with suppress(OSError):
        return os.lstat(path).st_uid == os.geteuid()
    return False
