"""Table of the counters that show that a fault had an effect on the system.

The runtime does the counting. This table documents what it counts for each capability, or why
nothing can be counted.
"""

from collections.abc import Mapping
from typing import NamedTuple


class EffectCounter(NamedTuple):
    """The events that are counted while a fault is active. `counted` is empty if there are none."""

    counted: str
    caveat: str = ""
    """The backends or modes on which the counter is missing or differs."""
    is_evident: bool = False
    """Whether applying the fault is its effect."""


def self_evident(what: str) -> EffectCounter:
    return EffectCounter("", f"{what}, so applying the fault is its effect", is_evident=True)


_PACKETS = "packets that were {}"
_CHUNKS = "the mode `redirect` counts chunks of TCP streams"
_NODE_EXITED = self_evident("the node has exited")
_CLOCK = EffectCounter(
    "reads of the wall clock",
    "reads of the clock are counted only on `sim`, because real programs need no system call for "
    "them; elsewhere, a program that never reads its clock is not affected, and the scenario can "
    "pass",
)

EFFECT_COUNTERS: Mapping[str, EffectCounter] = {
    "crash": _NODE_EXITED,
    **dict.fromkeys(("delete_pod", "evict", "drain"), self_evident("the pod is gone")),
    "rollout": self_evident("every pod has been replaced"),
    "stop": _NODE_EXITED,
    "restart": self_evident("the node runs again"),
    "pause": self_evident("the node is frozen"),
    "signal": EffectCounter("", "nothing is counted, because the reaction is up to the node"),
    "crash_child": self_evident("the process is gone"),
    "partition": EffectCounter(_PACKETS.format("cut off"), _CHUNKS),
    "slow": EffectCounter(_PACKETS.format("late"), _CHUNKS),
    "drop": EffectCounter(_PACKETS.format("dropped")),
    "duplicate": EffectCounter(_PACKETS.format("doubled")),
    "reorder": EffectCounter(_PACKETS.format("overtaken")),
    "corrupt": EffectCounter(_PACKETS.format("damaged")),
    "limit": EffectCounter("packets that were queued for a millisecond or longer"),
    "refuse": EffectCounter("connections that were refused"),
    "cut": EffectCounter("connection endpoints that were reset"),
    "cut_silently": EffectCounter("connections that were lost"),
    "cut_mid_reply": EffectCounter("replies that were cut short"),
    "hang_up": EffectCounter("requests whose client hung up"),
    "skew": _CLOCK,
    "jump": _CLOCK,
    "drift": EffectCounter("reads of the clock, and timers that depend on it", _CLOCK.caveat),
    "fill_disk": EffectCounter("writes that were refused"),
    "slow_disk": EffectCounter("syncs that were delayed"),
    "fail_fsync": EffectCounter("syncs that failed"),
    "lose_unsynced": EffectCounter("file changes and syncs before the power cut"),
    "flip_bits": EffectCounter("", "planc cannot observe whether the files are read again"),
    "limit_memory": EffectCounter("memory allocations that were refused"),
    "throttle_cpu": EffectCounter("times that the node was throttled after it used its share"),
    "exhaust_files": EffectCounter("calls that could not get a file descriptor"),
    "move_name": EffectCounter("lookups of the moved name"),
    "fail_names": EffectCounter(
        "name lookups that failed",
        "lookups are counted only on `sim`, because a real node reads a hosts file",
    ),
}
"""One entry for each capability that is a fault."""
