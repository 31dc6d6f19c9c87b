"""Turns for test commands whose reports may be in the project, which all scenarios share.

A file does not say who wrote it. It belongs to an execution only if no other one could write it.
"""

import asyncio
import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from planc_host.system_calls import locks

_POLL_INTERVAL = 0.2
_held: list[Turn] = []
"""The turns of this process, which runs one scenario at a time."""


class Turn:
    """The right to run, alone or beside others that are not known to write to the project."""

    def __init__(self, lock: Path) -> None:
        self._lock = lock
        self._descriptor: int | None = None
        self._size = 0
        """Each execution adds a byte to the lock file, so that the others notice it."""
        self._has_joined = False

    async def take(self, *, is_alone: bool, is_obsolete: Callable[[], bool]) -> bool:
        """Wait for the turn. Return False if the reason to wait has changed meanwhile."""
        try:
            self._lock.parent.mkdir(parents=True, exist_ok=True)
            # A block may depend on one command running during another, so those never wait.
            if sibling := self._sibling():
                assert sibling._descriptor is not None
                self._descriptor, self._has_joined = os.dup(sibling._descriptor), True
            else:
                self._descriptor = locks.open_lock_file(self._lock)
                if not await self._wait(self._descriptor, is_alone, is_obsolete):
                    self.release()
                    return False
            with self._lock.open("ab") as file:
                file.write(b".")
            _held.append(self)
        except OSError:
            # A read-only project has no reports, and a file system without locks has no turns.
            self.release()
        return True

    def _sibling(self) -> Turn | None:
        return next((each for each in _held if each._lock == self._lock), None)

    async def _wait(self, descriptor: int, is_alone: bool, is_obsolete: Callable[[], bool]) -> bool:
        is_confirmed = True
        while not (is_obsolete() or self._sibling()):
            is_free = self._try(descriptor, is_alone)
            if is_free and is_confirmed:
                return not is_obsolete()
            # A load must not lose its turn in the short pause between two executions.
            is_confirmed = is_free
            locks.unlock(descriptor)
            await asyncio.sleep(_POLL_INTERVAL)
        return False

    def _try(self, descriptor: int, is_alone: bool) -> bool:
        self._size, self._has_joined = os.fstat(descriptor).st_size + 1, True
        with suppress(BlockingIOError):
            locks.lock(descriptor, wait=False)
            self._has_joined = False
        if is_alone:
            return not self._has_joined
        try:
            locks.lock(descriptor, shared=True, wait=False)
        except BlockingIOError:
            return False
        return True

    @property
    def was_shared(self) -> bool:
        """Whether another execution has had a turn at the same time."""
        if self._descriptor is None:
            return False
        return self._has_joined or os.fstat(self._descriptor).st_size != self._size

    def release(self) -> None:
        if is_held := self in _held:
            _held.remove(self)
        if self._descriptor is not None:
            # Closing does not release the lock while a forked child still has the descriptor.
            if is_held and self._sibling() is None:
                locks.unlock(self._descriptor)
            os.close(self._descriptor)
            self._descriptor = None
