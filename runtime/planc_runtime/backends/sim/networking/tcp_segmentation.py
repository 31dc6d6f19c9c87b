"""Simulated TCP segmentation, which decides how a byte stream is split into reads.

As on Linux, a write that fits into one segment arrives whole, a longer run of bytes can end at any
segment boundary, and bytes that have arrived together are read together. The reads of one arrival
happen at the same virtual instant, so splitting does not change any timing.
"""

from collections import deque
from random import Random

MSS = 1448
"""Bytes of payload in one segment: an Ethernet frame without its IP and TCP headers."""
CHUNK = 65_536
"""Maximum number of bytes that one read returns."""
INITIAL_WINDOW = 10
"""Segments that a new connection sends before it waits for an acknowledgement (RFC 6928)."""
_BURST_SECONDS = 0.001
"""Linux sizes the bursts of a paced connection to take about this long."""


class Segmenter:
    """Chooses the reads of one direction of a connection."""

    __slots__ = ("_random", "_window")

    def __init__(self, random: Random) -> None:
        self._random = random
        self._window = INITIAL_WINDOW

    def take(self, inbox: deque[bytes]) -> bytes:
        """Remove the next read from an inbox that begins with data; a FIN stays in it."""
        parts = [inbox.popleft()]
        size = len(parts[0])
        while inbox and inbox[0] and size < CHUNK:
            size += len(inbox[0])
            parts.append(inbox.popleft())
        data = b"".join(parts)
        if size <= MSS:
            return data
        segments = self._random.randint(1, min(-(-size // MSS), self._window))
        self._window += segments
        end = min(segments * MSS, CHUNK)
        if end < size:
            inbox.appendleft(data[end:])
        return data[:end]


def burst_size(rate: float) -> int:
    """Return how many bytes arrive at once over a link of `rate` bit/s."""
    return max(1, int(rate * _BURST_SECONDS / 8 / MSS)) * MSS
