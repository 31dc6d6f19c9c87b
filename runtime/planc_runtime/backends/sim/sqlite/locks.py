"""In-memory implementation of SQLite's file and write-ahead log locks for simulated processes."""

import ctypes
from typing import Any

from planc_runtime.backends.sim.sqlite.c_api import BUSY, OK

NONE, SHARED, RESERVED, PENDING, EXCLUSIVE = range(5)
_UNLOCK, _EXCLUSIVELY = 1, 8
"""Flags of `xShmLock`."""


class Locks:
    """The locks on one file. The object is discarded when the last holder closes the file."""

    def __init__(self) -> None:
        self.users = 0
        """Number of open handles. Many connections stay open until they are garbage collected."""
        self.levels: dict[Any, int] = {}
        """The lock level of each holder."""
        self.memory: list[Any] = []
        """The regions of a write-ahead log's index."""
        self._slots: dict[int, dict[Any, bool]] = {}
        """For each slot of that index, its holders and whether each holds it exclusively."""

    def _others(self, holder: Any) -> int:
        return max(
            (level for each, level in self.levels.items() if each is not holder), default=NONE
        )

    def lock(self, holder: Any, level: int) -> int:
        """Upgrade a lock as SQLite documents it. Readers continue while a writer holds RESERVED."""
        if self.levels.get(holder, NONE) >= level:
            return OK
        others = self._others(holder)
        if others >= (PENDING if level == SHARED else RESERVED):
            return BUSY
        if level == EXCLUSIVE and others >= SHARED:
            self.levels[holder] = PENDING
            return BUSY
        self.levels[holder] = level
        return OK

    def unlock(self, holder: Any, level: int) -> None:
        if level == NONE:
            self.levels.pop(holder, None)
        else:
            self.levels[holder] = min(level, self.levels.get(holder, level))

    def reserved(self) -> bool:
        return max(self.levels.values(), default=NONE) >= RESERVED

    def region(self, number: int, size: int, extend: bool) -> int | None:
        """Return the address of a region of the index."""
        while extend and len(self.memory) <= number:
            self.memory.append(ctypes.create_string_buffer(size))
        return ctypes.addressof(self.memory[number]) if number < len(self.memory) else None

    def lock_slots(self, holder: Any, first: int, count: int, flags: int) -> int:
        slots = [self._slots.setdefault(slot, {}) for slot in range(first, first + count)]
        if flags & _UNLOCK:
            for slot in slots:
                slot.pop(holder, None)
            return OK
        exclusive = bool(flags & _EXCLUSIVELY)
        for slot in slots:
            if any(each is not holder and (exclusive or other) for each, other in slot.items()):
                return BUSY
        for slot in slots:
            slot[holder] = exclusive
        return OK

    def leave(self, holder: Any) -> None:
        self.users -= 1
        self.levels.pop(holder, None)
        for slot in self._slots.values():
            slot.pop(holder, None)
