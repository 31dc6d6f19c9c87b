"""Data types for the parameters of network link, clock, disk and resource limit faults.

A rule applies until its handle is healed. The default of every field means "no fault". Durations
are in seconds, probabilities in 0..1, rates in bits per second, and sizes in bytes.
"""

import itertools
import math
from collections.abc import Iterable, Iterator, Mapping, Sequence, Set
from dataclasses import dataclass, field
from functools import cache, reduce
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # A lazy import would be loaded by the class that has it as a field's type.
    from planc_vocabulary.disk_outcomes import DiskOutcome

Pairs = Set[tuple[str, str]]
"""Ordered pairs of node names (from, to). A two-way fault lists both directions."""
Hosts = frozenset[str]
Ports = Mapping[str, int]
"""The number of one port on each host that has it."""


class LinkSet(Set[tuple[str, str]]):
    """`Pairs` of different hosts, whose size in memory is linear in the number of hosts."""

    def __init__(self, groups: Iterable[tuple[Iterable[str], Iterable[str]]] = ()) -> None:
        """Each group has some sources, and the targets to which each of them has a link."""
        self.groups = [(frozenset(sources), frozenset(targets)) for sources, targets in groups]
        self._targets = targets_by_source(self.groups)

    def __contains__(self, pair: Any) -> bool:
        source, target = pair
        return source != target and target in self._targets.get(source, ())

    def __iter__(self) -> Iterator[tuple[str, str]]:
        return ((a, b) for a, targets in self._targets.items() for b in targets if a != b)

    def __len__(self) -> int:
        return sum(len(targets) - (a in targets) for a, targets in self._targets.items())

    def __hash__(self) -> int:
        return hash(frozenset(self))

    @classmethod
    def _from_iterable(cls, pairs: Iterable[Any]) -> frozenset[Any]:
        """Build the result of a set operation."""
        return frozenset(pairs)

    def to(self, hosts: Iterable[str]) -> LinkSet:
        """Return the links that lead to some hosts."""
        kept = frozenset(hosts)
        return LinkSet((sources, targets & kept) for sources, targets in self.groups)

    def touching(self, hosts: Iterable[str]) -> LinkSet:
        """Return the links that lead to or from some hosts."""
        kept = frozenset(hosts)
        leaving = ((sources & kept, targets) for sources, targets in self.groups)
        return LinkSet([*self.to(kept).groups, *leaving])


def targets_by_source(groups: Iterable[tuple[Hosts, Hosts]]) -> Mapping[str, Hosts]:
    """Return the targets of each source. Sources of the same groups share one set."""
    parts: dict[str, list[Hosts]] = {}
    for sources, targets in groups:
        for source in sources:
            parts.setdefault(source, []).append(targets)
    union = cache(frozenset.union)
    return {source: reduce(union, each) for source, each in parts.items()}


@dataclass(frozen=True, slots=True)
class LinkRule:
    cut: bool = False
    """Packets are dropped silently. TCP connections stay open and retransmit."""
    refuse: bool = False
    """New connections are refused (RST). Open connections are not affected."""
    reset: bool = False
    """Open connections are reset once, when the rule is installed."""
    delay: float = 0.0
    jitter: float = 0.0
    """The delay is uniformly distributed in delay +- jitter."""
    loss: float = 0.0
    duplicate: float = 0.0
    reorder: float = 0.0
    corrupt: float = 0.0
    rate: float | None = None
    retransmit: float | None = None
    """The upper limit of TCP's retransmission timeout. This is a setting and not a fault."""
    forget: bool = False
    """The open connections lose their packets in both directions. When the rule is healed, the
    first host of each pair discards its ends and sends nothing. No other field is set."""
    cut_replies: bool = False
    """On the connections that the first host of each pair has accepted, a part of its next data
    arrives, followed by FIN. No other field is set."""
    lets_connect: bool = False
    """With `cut`: the SYN-ACK of a new connection passes, so that its request can be sent."""
    refuse_requests: tuple[float, int] | None = None
    """The share of the HTTP/1 requests that never arrive, and the status with which they are
    answered. The receiver's end of such a connection is reset. No other field is set."""

    @property
    def is_of_connections(self) -> bool:
        """Whether it acts on single connections, and so combines with no other rule."""
        return self.forget or self.cut_replies or self.refuse_requests is not None


def combine_link_rules(rules: Sequence[LinkRule]) -> LinkRule:
    """Return the effect of rules that overlap on one link, which is the same on every backend.

    Delays add up, probabilities are those of independent events, and the lowest rate applies.
    What acts only once or on single connections is left out, as is the limit on retransmissions.
    """
    cuts = [rule for rule in rules if rule.cut]
    return LinkRule(
        cut=bool(cuts),
        lets_connect=bool(cuts) and all(rule.lets_connect for rule in cuts),
        refuse=any(rule.refuse for rule in rules),
        delay=sum(rule.delay for rule in rules),
        jitter=sum(rule.jitter for rule in rules),
        rate=min((rule.rate for rule in rules if rule.rate is not None), default=None),
        loss=probability_of_any(rule.loss for rule in rules),
        duplicate=probability_of_any(rule.duplicate for rule in rules),
        reorder=probability_of_any(rule.reorder for rule in rules),
        corrupt=probability_of_any(rule.corrupt for rule in rules),
    )


def probability_of_any(probabilities: Iterable[float]) -> float:
    """Return the probability that at least one of several independent events occurs."""
    return 1.0 - math.prod(1.0 - each for each in probabilities)


@dataclass(frozen=True, slots=True)
class ClockRule:
    offset: float = 0.0
    """Added to the node's wall clock. The monotonic clock is not affected."""
    drift: float = 0.0
    """Seconds gained per second by the wall clock and timers: 0.02 runs 2 % fast."""


@dataclass(frozen=True, slots=True)
class DiskRule:
    full: bool = False
    """Writes that need more space fail with ENOSPC."""
    delay: float = 0.0
    """Added to every fsync and fdatasync."""
    fail_sync: bool = False
    """fsync and fdatasync fail with EIO and sync nothing."""
    outcome: DiskOutcome | None = None
    """Limits `full` or `fail_sync` to one call, or makes a short write precede `full`."""
    used: float = 0.0
    """The share of the disk that `statvfs` shows as used. At 1, the disk is also full."""
    read_only: bool = False
    """Every change and every sync fails with EROFS."""
    read_delay: float = 0.0
    write_delay: float = 0.0
    serial: int = field(default_factory=itertools.count().__next__, compare=False, repr=False)
    """Tells equal rules apart, because each has its outcome once."""

    @property
    def refuses_space(self) -> bool:
        return self.full or self.used >= 1

    @property
    def capabilities(self) -> list[str]:
        """What a world must be able to do for this rule."""
        settings = {
            "fill_disk": self.full,
            "fill_disk_to": self.used,
            "fail_writes": self.read_only,
            "slow_disk": self.delay,
            "slow_reads": self.read_delay,
            "slow_writes": self.write_delay,
            "fail_fsync": self.fail_sync,
        }
        return [capability for capability, setting in settings.items() if setting]


@dataclass(frozen=True, slots=True)
class ResourceRule:
    cpu: float | None = None
    """Share of one core, 0..1."""
    memory: int | None = None
    files: bool = False
    """No further file descriptor can be opened."""
