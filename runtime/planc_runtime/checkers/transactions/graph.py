"""The transaction dependency graph in columnar form, and its strongly connected components.

The edge kinds are ww (write-write), wr (write-read), rw (anti-dependency), session (later in the
same process) and realtime (invoked after the other completed). Nodes numbered `size` and above are
*waypoints*. They represent no transaction and avoid a quadratic number of edges. An edge out of a
waypoint has the kind `via` and is ignored when a cycle is classified.
"""

from array import array
from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Any

LARGE = 200_000
"""The number of edges from which importing scipy pays off, if it is installed."""


class Kind(IntEnum):
    WW = 0
    WR = 1
    RW = 2
    SESSION = 3
    REALTIME = 4
    VIA = 5


@dataclass(slots=True)
class Graph:
    size: int
    """Number of transactions."""
    sources: array[int] = field(default_factory=lambda: array("i"))
    targets: array[int] = field(default_factory=lambda: array("i"))
    kinds: array[int] = field(default_factory=lambda: array("b"))
    keys: array[int] = field(default_factory=lambda: array("i"))
    """The key of each edge, or -1 if it has none."""
    waypoints: int = 0

    def add(self, source: int, target: int, kind: Kind, key: int = -1) -> None:
        if source != target:
            self.sources.append(source)
            self.targets.append(target)
            self.kinds.append(kind)
            self.keys.append(key)

    def copy(self) -> Graph:
        """Return an independent copy of the graph."""
        columns = (self.sources[:], self.targets[:], self.kinds[:], self.keys[:])
        return Graph(self.size, *columns, self.waypoints)

    def waypoint(self) -> int:
        """Add a waypoint and return its number."""
        self.waypoints += 1
        return self.size + self.waypoints - 1

    def components(self, without: Sequence[Kind] = ()) -> list[list[int]]:
        """Return the strongly connected components of more than one node, each sorted."""
        sources, targets = self.sources, self.targets
        if without:
            wanted = [kind not in without for kind in self.kinds]
            sources = array("i", (s for s, keep in zip(sources, wanted, strict=True) if keep))
            targets = array("i", (t for t, keep in zip(targets, wanted, strict=True) if keep))
        return components(self.size + self.waypoints, sources, targets)


def components(size: int, sources: array[int], targets: array[int]) -> list[list[int]]:
    """Return the strongly connected components of more than one node, each sorted.

    Large graphs use scipy if it is installed (the `fast` extra).
    """
    found = by_scipy(size, sources, targets) if len(sources) >= LARGE else None
    return by_tarjan(size, sources, targets) if found is None else found


def by_scipy(size: int, sources: array[int], targets: array[int]) -> list[list[int]] | None:
    """Compute the components with scipy. Return None if it is not installed."""
    try:
        # These packages are optional.
        import numpy  # noqa: PLC0415
        from scipy.sparse import coo_array  # noqa: PLC0415
        from scipy.sparse.csgraph import connected_components  # noqa: PLC0415
    except ImportError:
        return None
    ones = numpy.ones(len(sources), dtype=numpy.int8)
    edges = (numpy.frombuffer(sources, numpy.int32), numpy.frombuffer(targets, numpy.int32))
    matrix: Any = coo_array((ones, edges), shape=(size, size)).tocsr()
    _, label = connected_components(matrix, directed=True, connection="strong")
    members = numpy.flatnonzero(numpy.bincount(label)[label] > 1)
    found: dict[int, list[int]] = {}
    for node, name in zip(members.tolist(), label[members].tolist(), strict=True):
        found.setdefault(name, []).append(node)
    return list(found.values())


def by_tarjan(size: int, sources: array[int], targets: array[int]) -> list[list[int]]:
    """Compute the components iteratively (Tarjan, "Depth-first search and linear graph algorithms",
    1972).
    """
    following: list[list[int]] = [[] for _ in range(size)]
    for source, target in zip(sources, targets, strict=True):
        following[source].append(target)
    number, low = [-1] * size, [0] * size
    on_stack = bytearray(size)
    path: list[int] = []
    found: list[list[int]] = []
    next_index = 0
    for root in range(size):
        if number[root] >= 0 or not following[root]:
            continue
        stack = [root]
        while stack:
            node = stack[-1]
            if number[node] < 0:
                number[node] = low[node] = next_index
                next_index += 1
                path.append(node)
                on_stack[node] = 1
            successors = following[node]
            while successors:
                target = successors.pop()
                if number[target] < 0:
                    stack.append(target)
                    break
                if on_stack[target] and number[target] < low[node]:
                    low[node] = number[target]
            else:
                stack.pop()
                if stack and low[node] < low[stack[-1]]:
                    low[stack[-1]] = low[node]
                if low[node] == number[node]:
                    _close(node, path, on_stack, found)
    return found


def _close(node: int, path: list[int], on_stack: bytearray, found: list[list[int]]) -> None:
    """Pop the component whose root is `node` off the stack."""
    component: list[int] = []
    while not component or component[-1] != node:
        component.append(path.pop())
        on_stack[component[-1]] = 0
    if len(component) > 1:
        found.append(sorted(component))
