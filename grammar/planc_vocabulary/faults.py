"""Table of the built-in faults, with the syntax and properties of each.

A row determines the fault's grammar rule, its syntax node, its comparison in `planc diff`, its text
in reports, the capability that a backend needs, and its traits. Code that treats several faults
alike uses the sets below the table, so that a new row needs no other edit to join them. The effects
are implemented in `planc_runtime.faults` and in the backends.
"""

import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from enum import Flag, auto
from typing import Literal

Amount = Literal["duration", "percent", "bandwidth", "number", "size", "signal", "hook", "outcome"]
Family = Literal["node", "pod", "link", "clock", "disk", "resources", "names", "byzantine"]

SENDABLE_SIGNALS = ("HUP", "USR1", "USR2", "WINCH")
"""The signals that `send` accepts. Programs usually handle them and keep running."""
HOOKS = "hooks"
"""The pseudo-capability of faults that the service implements itself through a hook."""
HOOKED_FAULTS = ("crash", "stop", "restart", "pause")
"""The faults that a hook of the same name implements on the backend `external`."""
ON_PORT = "on_port"
"""The capability to limit a link fault to one port. The fault's own capability is needed too."""
_SLOT = re.compile(r"\{(\w+)\}")
_PART = re.compile(r"\[(?P<optional>.*?)\] ?|\{(?P<slot>\w+)\}")
_LETTERS = {
    "nodes": "T", "links": "LINKS", "pattern": "S", "delay": "D", "period": "D", "share": "P%",
    "rate": "R", "size": "SIZE", "count": "N", "signal": "SIGNAL", "hook": "HOOK",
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


def hook_for(kind: str, hooks: Collection[str]) -> str | None:
    """Return the hook that implements one of HOOKED_FAULTS. A restart can use the hook `stop`."""
    candidates = ("restart", "stop") if kind == "restart" else (kind,)
    return next((name for name in candidates if name in hooks), None)


def _node(kind: str, capability: str, traits: Trait) -> FaultDefinition:
    sentence, lasts = f"{kind} {{nodes}}", Trait.HEALS not in traits
    return FaultDefinition(
        kind, sentence, "node", capability, lasts=lasts, function=True, traits=traits
    )


def _rollout(kind: str, sentence: str, category: Family, capability: str) -> FaultDefinition:
    return FaultDefinition(
        kind, sentence, category, capability, ends_itself=True, function=True,
        traits=Trait.ROLLS_OUT,
    )  # fmt: skip


def _link(kind: str, sentence: str, capability: str = "", **more: object) -> FaultDefinition:
    return FaultDefinition(kind, sentence, "link", capability or kind, function=True, **more)  # type: ignore[arg-type]


def _cut(kind: str, manner: str) -> FaultDefinition:
    return FaultDefinition(kind, f"cut connections of {{nodes}} {manner}", "link", kind)


def _packets(kind: str) -> FaultDefinition:
    """Define a fault that affects a share of the packets."""
    return _link(kind, f"{kind} {{share}} on {{links}}", amount="percent", larger="harder")


def _clock(kind: str, amount: Amount) -> FaultDefinition:
    sentence = f"{kind} {{nodes}} by {{by}}"
    return FaultDefinition(kind, sentence, "clock", kind, amount, negative=True, function=True)


def _byzantine(kind: str, sentence: str) -> FaultDefinition:
    return FaultDefinition(kind, sentence, "byzantine", HOOKS, function=True)


FAULTS: dict[str, FaultDefinition] = {
    word.kind: word
    for word in [
        _node("crash", "crash", Trait.TAKES_DOWN | Trait.KILLS),
        _node("stop", "stop", Trait.TAKES_DOWN),
        _node("restart", "restart", Trait.TAKES_DOWN | Trait.RESTARTS),
        _node("pause", "pause", Trait.FREEZES),
        _node("resume", "pause", Trait.HEALS),
        _node("start", "restart", Trait.HEALS),
        _rollout("upgrade", "upgrade {nodes} to VERSION", "node", "restart"),
        _rollout("roll_back", "roll back {nodes}", "node", "restart"),
        FaultDefinition(
            "signal", "send {signal} to {nodes}", "node", "signal", "signal", lasts=False
        ),
        FaultDefinition(
            "crash_child", "crash child of {nodes}", "node", "crash_child", lasts=False,
            traits=Trait.KILLS,
        ),
        FaultDefinition("inject_hook", "inject {hook} into {nodes}", "node", HOOKS, "hook"),
        FaultDefinition(
            "delete_pod", "delete pod of {nodes}", "pod", "delete_pod", ends_itself=True
        ),
        FaultDefinition("evict", "evict {nodes}", "pod", "evict", ends_itself=True),
        FaultDefinition("drain", "drain node of {nodes}", "pod", "drain"),
        _rollout("rollout", "roll out {nodes}", "pod", "rollout"),
        _link("partition", "partition {nodes} | {nodes}", traits=Trait.PARTITIONS),
        _link(
            "partition_one_way", "partition {nodes} -> {nodes}", "partition",
            traits=Trait.PARTITIONS,
        ),
        _link("bridge", "bridge through {nodes}", "partition", traits=Trait.PARTITIONS),
        _link("isolate", "isolate {nodes}", "partition", traits=Trait.PARTITIONS),
        _link("slow", "slow {links} by {delay}", amount="duration", spread=True, larger="harder"),
        _packets("drop"),
        _packets("duplicate"),
        _packets("reorder"),
        _packets("corrupt"),
        _link("limit", "limit {links} to {rate}", amount="bandwidth", larger="milder"),
        _link("flap", "flap {links} every {period}", "partition", amount="duration"),
        _link("refuse", "refuse connections to {nodes} [from {nodes}]"),
        _link("cut", "cut connections of {nodes}", lasts=False, traits=Trait.RESETS),
        _cut("cut_silently", "silently"),
        _cut("cut_mid_reply", "mid reply"),
        _cut("hang_up", "mid request"),
        _clock("skew", "duration"),
        _clock("jump", "duration"),
        _clock("drift", "percent"),
        FaultDefinition(
            "fill_disk", "fill disk of {nodes} [with {outcome}]", "disk", "fill_disk", "outcome",
            optional_amount=True, may_kill=True, function=True,
        ),
        FaultDefinition(
            "slow_disk", "slow disk of {nodes} by {by}", "disk", "slow_disk", "duration",
            spread=True, larger="harder", function=True,
        ),
        FaultDefinition(
            "fail_fsync", "fail fsync of {nodes} [with {outcome}]", "disk", "fail_fsync", "outcome",
            optional_amount=True, may_kill=True, function=True,
        ),
        FaultDefinition(
            "lose_unsynced", "lose unsynced writes [in {pattern}] of {nodes} [with {outcome}]",
            "disk", "lose_unsynced", "outcome", optional_amount=True, function=True,
            traits=Trait.TAKES_DOWN | Trait.KILLS | Trait.LOSES_WRITES,
        ),
        FaultDefinition(
            "flip_bits", "flip [{count}] bits in {pattern} of {nodes}", "disk", "flip_bits",
            "number", optional_amount=True, lasts=False, larger="harder", may_kill=True,
            function=True,
        ),
        FaultDefinition(
            "truncate", "truncate {pattern} of {nodes}", "disk", "flip_bits", lasts=False,
            may_kill=True,
        ),
        FaultDefinition(
            "delete", "delete {pattern} of {nodes}", "disk", "flip_bits", lasts=False, may_kill=True
        ),
        FaultDefinition(
            "limit_memory", "limit memory of {nodes} to {size}", "resources", "limit_memory",
            "size", larger="milder", may_kill=True, function=True,
        ),
        FaultDefinition(
            "throttle_cpu", "throttle cpu of {nodes} to {share}", "resources", "throttle_cpu",
            "percent", larger="milder", function=True,
        ),
        FaultDefinition(
            "exhaust_files", "exhaust files of {nodes}", "resources", "exhaust_files",
            may_kill=True, function=True,
        ),
        FaultDefinition(
            "fail_names", "fail names of {nodes}", "names", "fail_names", function=True
        ),
        FaultDefinition("move_name", "move alias {pattern} to {nodes}", "names", "move_name"),
        _byzantine("lie", "make {nodes} lie"),
        _byzantine("equivocate", "make {nodes} equivocate"),
        _byzantine("replay", "make {nodes} replay"),
        _byzantine("silence", "silence {nodes}"),
        _byzantine("corrupt_messages", "corrupt messages of {nodes}"),
    ]
}  # fmt: skip
"""The faults by kind, in the order of the documentation."""


def kinds_with(traits: Trait) -> frozenset[str]:
    """Return the faults that have any of some traits, such as `pause` for `Trait.FREEZES`."""
    return frozenset(kind for kind, row in FAULTS.items() if row.traits & traits)


def kinds_of(category: Family) -> frozenset[str]:
    """Return the faults of a category, such as `skew`, `jump` and `drift` for "clock"."""
    return frozenset(kind for kind, row in FAULTS.items() if row.category == category)


DOWN_KINDS = kinds_with(Trait.TAKES_DOWN)
KILLING_FAULTS = kinds_with(Trait.KILLS)
POWER_CUTS = kinds_with(Trait.LOSES_WRITES)
FREEZING = kinds_with(Trait.FREEZES)
VERSION_CHANGES = kinds_with(Trait.ROLLS_OUT)
PARTITIONS = kinds_with(Trait.PARTITIONS)
HEALING_FAULTS = kinds_with(Trait.HEALS)

CRASHES = DOWN_KINDS & KILLING_FAULTS
"""The faults that kill a node itself, whatever it is doing."""
INTERRUPTING = kinds_with(Trait.TAKES_DOWN | Trait.KILLS | Trait.RESETS)
"""The faults that end the operations in flight, instead of delaying them."""
REPLACING = VERSION_CHANGES | kinds_of("pod")
"""The faults that put a new node or pod in the place of their target."""
HEALED_BY_START = DOWN_KINDS | REPLACING
"""The faults that end when the node runs again, after which it has to recover its state."""
STARTING_FAULTS = HEALED_BY_START | {"start"}
"""The faults that start their nodes, at once or when they are healed."""
OF_MOCKS = frozenset({"crash", "stop", "restart", "start", "pause", "resume"})
"""The faults of a process that can also target a mock."""
HEALED_BY = {"start": HEALED_BY_START, "resume": FREEZING}
SELF_HEALING = kinds_with(Trait.RESTARTS) | {kind for kind, e in FAULTS.items() if e.ends_itself}
"""The faults that are over when their statement has finished, unless it has a `for`."""
BETWEEN_SIDES = frozenset(kind for kind in PARTITIONS if FAULTS[kind].slots.count("nodes") > 1)
"""The partitions whose statement names each side."""
RANDOM_FAULTS = frozenset(kind for kind in kinds_of("link") if FAULTS[kind].amount == "percent")
"""The faults that hit a share of the packets."""
CLOCK_SHIFTS = frozenset(kind for kind in kinds_of("clock") if FAULTS[kind].amount == "duration")
"""The faults that set the wall clock to another time, instead of changing its speed."""
DAMAGING = frozenset(kind for kind in kinds_of("disk") if not FAULTS[kind].lasts)
"""The faults that damage files, which no heal repairs."""


def affects_mocks(kind: str) -> bool:
    """Return whether a mock can be a target of a fault. A bridge needs the rest of a cluster."""
    return kind in OF_MOCKS or (FAULTS[kind].category == "link" and kind != "bridge")
