"""Table of the built-in faults, with the syntax and properties of each.

A row determines the fault's grammar rule, its syntax node, its comparison in `planc diff`, its text
in reports, the capability that a backend needs, and whether it lasts. The effects are implemented
in `planc_runtime.faults` and in the backends.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection
from dataclasses import dataclass
from typing import Literal

Amount = Literal["duration", "percent", "bandwidth", "number", "size", "signal", "hook", "outcome"]
Family = Literal["node", "pod", "link", "clock", "disk", "resources", "names", "byzantine"]

SENDABLE_SIGNALS = ("HUP", "USR1", "USR2", "WINCH")
"""The signals that `send` accepts. Programs usually handle them and keep running."""
HOOKS = "hooks"
"""The pseudo-capability of faults that the service implements itself through a hook."""
HOOKED_FAULTS = ("crash", "stop", "restart", "pause")
"""The faults that a hook of the same name implements on the backend `external`."""
VERSION_CHANGES = ("upgrade", "roll_back", "rollout")
"""The statements that replace nodes and end when the new ones are ready."""
INTERRUPTING = frozenset({"crash", "crash_child", "stop", "restart", "lose_unsynced", "cut"})
"""The faults that end the operations in flight, instead of delaying them."""
HEALED_BY_START = frozenset(
    {"crash", "stop", "restart", "lose_unsynced", "delete_pod", "evict", "drain", *VERSION_CHANGES}
)
"""The faults that end when the node runs again."""
KILLING_FAULTS = frozenset({"crash", "crash_child", "lose_unsynced"})
"""The faults that end a process without a chance to clean up."""
ON_PORT = "on_port"
"""The capability to limit a link fault to one port. The fault's own capability is needed too."""
_SLOT = re.compile(r"\{(\w+)\}")
_PART = re.compile(r"\[(?P<optional>.*?)\] ?|\{(?P<slot>\w+)\}")
_LETTERS = {
    "nodes": "T", "links": "LINKS", "pattern": "S", "delay": "D", "period": "D", "share": "P%",
    "rate": "R", "size": "SIZE", "count": "N", "signal": "SIGNAL", "hook": "HOOK",
}  # fmt: skip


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


def _node(kind: str, capability: str, *, lasts: bool = True) -> FaultDefinition:
    return FaultDefinition(
        kind, f"{kind} {{nodes}}", "node", capability, lasts=lasts, function=True
    )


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
        _node("crash", "crash"),
        _node("stop", "stop"),
        _node("restart", "restart"),
        _node("pause", "pause"),
        _node("resume", "pause", lasts=False),
        _node("start", "restart", lasts=False),
        FaultDefinition(
            "upgrade", "upgrade {nodes} to VERSION", "node", "restart", ends_itself=True,
            function=True,
        ),
        FaultDefinition(
            "roll_back", "roll back {nodes}", "node", "restart", ends_itself=True, function=True
        ),
        FaultDefinition(
            "signal", "send {signal} to {nodes}", "node", "signal", "signal", lasts=False
        ),
        FaultDefinition(
            "crash_child", "crash child of {nodes}", "node", "crash_child", lasts=False
        ),
        FaultDefinition("inject_hook", "inject {hook} into {nodes}", "node", HOOKS, "hook"),
        FaultDefinition(
            "delete_pod", "delete pod of {nodes}", "pod", "delete_pod", ends_itself=True
        ),
        FaultDefinition("evict", "evict {nodes}", "pod", "evict", ends_itself=True),
        FaultDefinition("drain", "drain node of {nodes}", "pod", "drain"),
        FaultDefinition(
            "rollout", "roll out {nodes}", "pod", "rollout", ends_itself=True, function=True
        ),
        _link("partition", "partition {nodes} | {nodes}"),
        _link("partition_one_way", "partition {nodes} -> {nodes}", "partition"),
        _link("bridge", "bridge through {nodes}", "partition"),
        _link("isolate", "isolate {nodes}", "partition"),
        _link(
            "slow", "slow {links} by {delay}", amount="duration", spread=True, larger="harder"
        ),
        _packets("drop"),
        _packets("duplicate"),
        _packets("reorder"),
        _packets("corrupt"),
        _link("limit", "limit {links} to {rate}", amount="bandwidth", larger="milder"),
        _link("flap", "flap {links} every {period}", "partition", amount="duration"),
        _link("refuse", "refuse connections to {nodes} [from {nodes}]"),
        _link("cut", "cut connections of {nodes}", lasts=False),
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
