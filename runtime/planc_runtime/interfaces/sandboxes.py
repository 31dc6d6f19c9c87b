"""The interface of worlds that confine programs, such as those with the setting `sandbox`."""

from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, Protocol, runtime_checkable


class SandboxHolder(NamedTuple):
    """The process that holds the namespaces of a sandbox."""

    pid: int
    gap: str = ""
    """Why it has no PID namespace. For example, some containers refuse a new mount of /proc."""


class PrivatePath(NamedTuple):
    """The place of a real file in the private files of a scenario."""

    named: Path
    """The path for a program that works on those files."""
    readable: Path
    """The path for this process."""


type Locate = Callable[[Path], PrivatePath]


@runtime_checkable
class HasPrivateFiles(Protocol):
    """A world that can keep a `HostCommand` from the user's files."""

    async def private_files(self) -> Locate:
        """Return the function that locates an absolute path in them. Raises CannotRun."""


@runtime_checkable
class HasSandbox(Protocol):
    def prepare_sandbox(self, withheld: str | None) -> SandboxHolder | None:
        """Give the nodes the changes in the store `withheld`, before the first of them starts.

        Returns None on a host without namespaces. Raises CannotRun.
        """
