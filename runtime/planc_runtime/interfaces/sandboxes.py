"""The interface of worlds that confine the processes of services with the setting `sandbox`."""

from __future__ import annotations

from typing import NamedTuple, Protocol, runtime_checkable


class SandboxHolder(NamedTuple):
    """The process that holds the namespaces of a sandbox."""

    pid: int
    gap: str = ""
    """Why it has no PID namespace. For example, some containers refuse a new mount of /proc."""


@runtime_checkable
class HasSandbox(Protocol):
    def prepare_sandbox(self, withheld: str | None) -> SandboxHolder | None:
        """Give the nodes the changes in the store `withheld`, before the first of them starts.

        Returns None on a host without namespaces. Raises CannotRun.
        """
