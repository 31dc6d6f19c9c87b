"""Model of which calls fail or wait under the active disk rules, for every backend.

Asking changes nothing. A backend reports each error that it has delivered, because a signal can
interrupt a real call before it gets its result.
"""

import errno
import math
from collections.abc import Callable, Iterable, Mapping
from enum import StrEnum
from typing import Any

lazy from planc_runtime.interfaces.fault_rules import DiskRule
lazy from planc_vocabulary.disk_outcomes import DiskOutcome

_BLOCK_SIZES = (4096, 512, 1)
REJECTED = "rejected"
"""The counter of the calls that `DiskErrors.error_of` has failed."""


class Access(StrEnum):
    """What a call does with a node's disk. The value names the counter of its delays."""

    READ = "slow reads"
    WRITE = "slow writes"
    CHANGE = "slow changes"
    """It changes a name or a size, or opens a file for writing."""
    SYNC = "delayed"


def error_state(rules: Iterable[DiskRule]) -> dict[str, Any]:
    """Merge rules into the argument of `DiskErrors.set`, which can be sent as JSON."""
    state: dict[str, Any] = {"fails": False, "full": False}
    for rule in rules:
        for access, delay in ((Access.READ, rule.read_delay), (Access.WRITE, rule.write_delay)):
            if delay:
                state[access.value] = state.get(access, 0.0) + delay
        if rule.used:
            state["used"] = max(state.get("used", 0.0), rule.used)
        if rule.read_only:
            state["read only"] = True
        if rule.outcome is None:
            state["fails"] |= rule.fail_sync
            state["full"] |= rule.refuses_space
        else:
            call = "write" if rule.full else "sync"
            kind = "short" if rule.outcome is DiskOutcome.SHORT_WRITE else call
            state.setdefault("once", {})[f"rule {rule.serial}"] = kind
    return state


class DiskErrors:
    def __init__(self) -> None:
        self.full = False
        self.affects_writes = False
        self.affects_accesses = False
        """Whether `delay_of` or `error_of` is worth asking."""
        self.spent: set[str] = set()
        """The rules that have had their one error."""
        self.is_reserved: Callable[[], bool] = lambda: False
        """Whether a call is held at a step. No other thread may take the error meant for it."""
        self._state: Mapping[str, Any] = {"fails": False, "full": False}
        self._next: dict[str, str] = {}
        """The rule that causes the next single error of each kind."""

    def set(self, state: Mapping[str, Any]) -> None:
        self._state, once = state, state.get("once", {})
        self.spent.update(state.get("spent", ()))
        self._next = {once[rule]: rule for rule in reversed(once) if rule not in self.spent}
        self.full = state["full"] or any(once.get(rule) == "short" for rule in self.spent)
        self.affects_accesses = any(self.delay_of(e) or self.error_of(e) for e in Access)
        self.affects_writes = (
            self.full or self.affects_accesses or "short" in self._next or "write" in self._next
        )

    def delay_of(self, access: Access) -> float:
        """Return the seconds that a read or a write waits. Syncs wait on any file system."""
        return float(self._state.get(access, 0.0))

    def error_of(self, access: Access) -> int:
        """Return the error that a call gets whether or not it needs space, or 0.

        Like ext4 after an I/O error, a read-only disk also fails syncs. That is how the writer of
        a mapped file learns of it.
        """
        return errno.EROFS if self.is_read_only and access is not Access.READ else 0

    def free_blocks(self, total: int) -> int | None:
        """Return the free blocks that a disk of some size reports, or None for the true number."""
        used = 1.0 if self.full else self._state.get("used")
        return None if used is None else max(0, total - math.ceil(total * used))

    @property
    def is_read_only(self) -> bool:
        return "read only" in self._state

    @property
    def is_denying(self) -> bool:
        """Whether a program may be waiting for the end of a rule."""
        return self.full or self.fails_sync or self.is_read_only or "used" in self._state

    @property
    def fails_sync(self) -> bool:
        return self._state["fails"] or ("sync" in self._next and not self.is_reserved())

    @property
    def refuses_space(self) -> bool:
        return self.full or ("write" in self._next and not self.is_reserved())

    @property
    def shortens(self) -> bool:
        return "short" in self._next and not self.full

    def short_length(self, low: int, high: int, size: int, *, is_held: bool) -> int | None:
        """Return how much of a write to a file of `size` bytes fits, if it is the short one.

        It ends near the middle of the new space, at the end of a block if there is one. A held
        write needs space even to overwrite, as on a file system that copies on write.
        """
        if not self.shortens or (not is_held and (high <= size or self.is_reserved())):
            return None
        start = max(low, size) if high > size else low
        for block in _BLOCK_SIZES:
            if ends := range((start // block + 1) * block, high, block):
                return ends[(len(ends) - 1) // 2] - low
        return None

    def sync_failed(self) -> None:
        self._spend("sync")

    def write_refused(self) -> None:
        self._spend("write" if "write" in self._next else "short")

    def write_shortened(self) -> None:
        self._spend("short")

    def _spend(self, kind: str) -> None:
        if kind in self._next:
            self.spent.add(self._next[kind])
            self.set(self._state)
