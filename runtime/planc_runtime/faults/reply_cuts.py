"""The record of the faults that can end a connection with FIN in the middle of a reply.

A body without a length ends with its connection, so a client cannot see that such a fault has cut
it. planc's own clients ask this record instead.
"""

import mmap
from collections.abc import Callable, Iterable

Place = tuple[str, int | None]
"""An address and a port. The port None stands for all ports."""
WasCut = Callable[[], bool]
_BEGUN, _ENDED = 0, 1


def _counters() -> memoryview[int]:
    """Return memory that the load processes share if they are forked later."""
    return memoryview(mmap.mmap(-1, 16)).cast("q")


class ReplyCuts:
    def __init__(self) -> None:
        self._anywhere = _counters()
        self._places: dict[Place, memoryview[int]] = {}

    def register(self, address: str, ports: Iterable[int]) -> None:
        """Tell a node's faults from those of other nodes, in the clients that start from now on."""
        for port in (None, *ports):
            if (address, port) not in self._places:
                self._places[address, port] = _counters()

    def begin(self, places: Iterable[Place]) -> Callable[[], None]:
        """Record the start of a fault, and return the function that records its end."""
        hit = [self._anywhere]
        for address, port in places:
            self.register(address, () if port is None else (port,))
            hit.append(self._places[address, port])
        for counters in hit:
            counters[_BEGUN] += 1

        def end() -> None:
            while hit:
                hit.pop()[_ENDED] += 1

        return end

    def watch(self, address: str, port: int | None) -> WasCut:
        """Return a test of whether a fault has been active at a destination since this call.

        A name or a balancer may lead to any node, so every fault counts for it.
        """
        known = (self._places.get((address, each)) for each in (None, port))
        watched = [each for each in known if each is not None] or [self._anywhere]
        ended = [each[_ENDED] for each in watched]
        return lambda: any(e[_BEGUN] > before for e, before in zip(watched, ended, strict=True))
