"""Table of the counters that show that a fault had an effect on the system.

The runtime does the counting. This table documents what it counts for each capability, or why
nothing can be counted.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple


class Sign(NamedTuple):
    """The events that are counted while a fault is active. `counted` is empty if there are none."""

    counted: str
    but: str = ""
    """The backends or modes on which the counter is missing or differs."""


def by_itself(what: str) -> Sign:
    return Sign("", f"{what}, so applying the fault is its effect")


_PACKETS = "packets that were {}"
_ENDED = by_itself("the node has exited")
_CLOCK = Sign(
    "reads of the wall clock",
    "only on sim; elsewhere, programs read the clock without a system call. A program that never "
    "reads its clock is not affected, and the scenario can pass",
)

SIGNS: Mapping[str, Sign] = {
    "crash": _ENDED,
    "stop": _ENDED,
    "restart": by_itself("the node runs again"),
    "pause": by_itself("the node is frozen"),
    "signal": Sign("", "the reaction to a signal is up to the node"),
    "partition": Sign(_PACKETS.format("cut off"), "in the mode redirect, chunks of TCP streams"),
    "slow": Sign(_PACKETS.format("late"), "in the mode redirect, chunks of TCP streams"),
    "drop": Sign(_PACKETS.format("dropped")),
    "duplicate": Sign(_PACKETS.format("doubled")),
    "reorder": Sign(_PACKETS.format("overtaken")),
    "corrupt": Sign(_PACKETS.format("damaged")),
    "limit": Sign("packets that were queued for a millisecond or longer"),
    "refuse": Sign("connections that were refused"),
    "cut": Sign("connection endpoints that were reset"),
    "skew": _CLOCK,
    "jump": _CLOCK,
    "drift": Sign("reads of the clock, and timers that depend on it", "only on sim; see `skew`"),
    "fill_disk": Sign("writes that were refused, and queries for free space"),
    "slow_disk": Sign("syncs that were delayed"),
    "fail_fsync": Sign("syncs that failed"),
    "lose_unsynced": Sign("file changes and syncs before the power cut"),
    "flip_bits": Sign("", "planc cannot observe whether the files are read again"),
    "limit_memory": Sign("memory allocations that were refused", "not on docker"),
    "throttle_cpu": Sign("times that the node was throttled after it used its share"),
    "exhaust_files": Sign("calls that could not get a file descriptor", "not on docker"),
    "fail_names": Sign(
        "name lookups that failed",
        "only on sim; elsewhere, a node reads a hosts file, and those reads are not counted",
    ),
}
"""One entry for each capability that is a fault."""
