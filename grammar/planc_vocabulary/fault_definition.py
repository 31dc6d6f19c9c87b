"""The row of a fault: everything that planc knows about it, apart from how to apply it."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from enum import Flag, auto
from typing import Literal, NamedTuple

Amount = Literal["duration", "percent", "bandwidth", "number", "size", "signal", "hook", "outcome"]
Family = Literal["node", "pod", "link", "clock", "disk", "resources", "names", "byzantine"]
Fidelity = Literal["exact", "approximate", "not possible"]

_SLOT = re.compile(r"\{(\w+)\}")
_PART = re.compile(r"\[(?P<optional>.*?)\] ?|\{(?P<slot>\w+)\}")
_LETTERS = {
    "nodes": "T", "links": "LINKS", "pattern": "S", "delay": "D", "period": "D", "share": "P%",
    "rate": "R", "size": "SIZE", "count": "N", "signal": "SIGNAL", "hook": "HOOK",
    "status": "STATUS",
}  # fmt: skip


class Trait(Flag):
    """What a fault does to its targets, such as `TAKES_DOWN | KILLS` for `crash`."""

    NONE = 0
    TAKES_DOWN = auto()
    """It ends a node's process, and planc starts the node again when the fault heals."""
    KILLS = auto()
    """It ends a process without a chance to clean up."""
    LOSES_WRITES = auto()
    """It discards what a node has not synced, even if the node is down already."""
    RESTARTS = auto()
    """It starts the node again at once, unless `for` delays that."""
    FREEZES = auto()
    """It suspends a node, which keeps its memory."""
    ROLLS_OUT = auto()
    """It replaces nodes, and ends when the new ones are ready."""
    PARTITIONS = auto()
    """It stops all traffic between some nodes for as long as it lasts."""
    RESETS = auto()
    """It resets the open connections at once."""
    HEALS = auto()
    """It ends another fault instead of injecting one."""
    NEEDS_PROCESS = auto()
    """It affects only a running node. A full disk or a clock skew persists until it restarts."""


class Hunted(Flag):
    """Where `planc hunt` injects a fault. A service may list each such fault in `tolerates`."""

    NEVER = 0
    IN_SCHEDULES = auto()
    AT_POINTS = auto()
    IN_INCIDENTS = auto()
    BY_DEFAULT = auto()
    """Any network, disk or scheduler causes it, and it destroys no state."""
    DELAY = IN_SCHEDULES | BY_DEFAULT


class Calls(Flag):
    """The system calls of a real node that planc must intercept from its first instruction."""

    NONE = 0
    SYNCS = auto()
    CHANGES = auto()
    """Writes, changes of names, and queries of the free space."""
    OPENS = auto()
    """Each opening of a file for writing, even if it neither creates nor truncates."""
    READS = auto()
    REQUESTS = auto()
    """The requests for the resource that the fault limits."""
    FILES = SYNCS | CHANGES


class Support(NamedTuple):
    """How well a backend applies a fault."""

    fit: Fidelity
    means: str
    """The mechanism and how it differs from a real fault, or the reason why it is not possible."""
    limit: str = ""
    """What an exact mechanism does not reach. The manual lists it."""


def exact(means: str, limit: str = "") -> Support:
    return Support("exact", means, limit)


def approximate(means: str) -> Support:
    return Support("approximate", means)


def impossible(reason: str) -> Support:
    return Support("not possible", reason)


class EffectCounter(NamedTuple):
    """The events that are counted while a fault is active. `counted` is empty if there are none."""

    counted: str
    caveat: str = ""
    """The backends or modes on which the counter is missing or differs."""
    is_evident: bool = False
    """Whether applying the fault is its effect."""


def self_evident(what: str) -> EffectCounter:
    return EffectCounter("", f"{what}, so applying the fault is its effect", is_evident=True)


@dataclass(frozen=True, slots=True)
class FaultDefinition:
    kind: str
    """The fault's name in the syntax tree, the runtime and reports."""
    sentence: str
    """The syntax template, with the slots `{nodes}`, `{links}`, `{pattern}` and one for the
    amount.
    """
    category: Family
    capability: str
    """The capability that a backend needs. "hooks" means that the service implements the fault."""
    amount: Amount | None = None
    spread: bool = False
    """Whether the amount may be written `A +/- B`."""
    negative: bool = False
    optional_amount: bool = False
    lasts: bool = True
    """Whether the fault stays active until it is healed, so that `for D` applies."""
    ends_itself: bool = False
    """Whether the fault is over when its statement has finished, so that it takes no `for`."""
    larger: Literal["harder", "milder", ""] = ""
    """The effect of a larger amount on the fault's severity."""
    may_kill: bool = False
    """Whether the fault removes a resource without which a correct program may exit."""
    function: bool = False
    """Whether `planc_runtime.api` has a function of this name. Other faults use `inject`."""
    traits: Trait = Trait.NONE
    milder: str = ""
    """The kinds that weaken a plan if they take this fault's place, separated by spaces."""
    title: str = ""
    """What the title of a finding calls it, such as "a full disk"."""
    hunted: Hunted = Hunted.NEVER
    advisory: str = ""
    """The advisory for a failure that needs this fault, if a hunt injects it without a claim."""
    intercepts: Calls = Calls.NONE
    effect: EffectCounter | None = None
    """Like the next two fields, it is in the row whose kind is the capability's name."""
    on_sim: Support | None = None
    on_local: Support | None = None
    """The support in the best network mode, which `docker` shares unless its table differs."""

    @property
    def form(self) -> str:
        """The syntax for documentation and messages, such as `slow LINKS by D`."""
        by = {"by": "P%" if self.amount == "percent" else "D"}
        # Like a trigger, the outcome would only lengthen every message about the fault.
        plain = self.sentence.removesuffix(" [with {outcome}]")
        return _SLOT.sub(lambda slot: (_LETTERS | by)[slot[1]], plain)

    @property
    def slots(self) -> tuple[str, ...]:
        """The names of the template's slots, in order."""
        return tuple(_SLOT.findall(self.sentence))

    @property
    def has_optional_pattern(self) -> bool:
        """Whether the statement may leave out its pattern, and then acts on all files."""
        return "{pattern}]" in self.sentence

    def render(self, value: Callable[[str], str]) -> str:
        """Fill the template with values. An optional part whose value is empty is omitted."""

        def part(found: re.Match[str]) -> str:
            if found["slot"]:
                return value(found["slot"])
            [slot] = _SLOT.findall(found["optional"])
            slot_value = value(slot)
            return found["optional"].replace(f"{{{slot}}}", slot_value) + " " if slot_value else ""

        return _PART.sub(part, self.sentence).rstrip()
