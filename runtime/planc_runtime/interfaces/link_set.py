"""Set of the links between groups of hosts, whose size in memory is linear in the hosts."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Set
from functools import cache, reduce
from typing import Any

Hosts = frozenset[str]


class LinkSet(Set[tuple[str, str]]):
    """Ordered pairs of different hosts. The hosts of a group share one set of their targets."""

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
