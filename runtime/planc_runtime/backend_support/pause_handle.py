"""Reference-counted handle of a pause fault, which resumes the node when its last pause is healed.

Each backend freezes and resumes processes in its own way, but counts pauses with this class.
"""

from collections.abc import Awaitable, Callable
from typing import Protocol

from planc_runtime.interfaces.fault_evidence import Evidence, skipped
from planc_runtime.interfaces.node import Placement


class PausableNode(Protocol):
    """The part of a node that a pause needs."""

    pauses: int
    """The number of active pauses."""

    @property
    def placement(self) -> Placement: ...

    @property
    def incarnation(self) -> object | None:
        """The running incarnation, if any."""


class PauseHandle:
    """One pause of the incarnation that is running when the handle is created, if there is one.

    `resume` is called when the last pause is healed. It returns None if the node has exited.
    """

    def __init__(
        self,
        node: PausableNode,
        evidence: Evidence,
        resume: Callable[[], Awaitable[Evidence | None]],
    ) -> None:
        self._node = node
        self._evidence = evidence
        self._resume = resume
        self._incarnation = node.incarnation
        self._open = self._incarnation is not None

    @property
    def evidence(self) -> Evidence:
        return self._evidence

    async def heal(self) -> Evidence:
        """Resume the node, unless another pause is active or the incarnation has exited."""
        name = self._node.placement.name
        exited_evidence = skipped(f"{name} exited while it was paused")
        if not self._open:
            return skipped(f"{name} is not held by this pause")
        self._open = False
        if self._incarnation is None or self._incarnation is not self._node.incarnation:
            return exited_evidence
        self._node.pauses -= 1
        if self._node.pauses:
            return skipped(f"{name} is still held by another pause")
        return await self._resume() or exited_evidence
