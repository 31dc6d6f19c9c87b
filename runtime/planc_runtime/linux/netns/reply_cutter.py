"""Filter of the switch that ends a server's connections with FIN in the middle of a reply.

The server's end stays open while the fault lasts, so that it retransmits what another fault drops.
"""

from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass, field
from random import Random

from planc_runtime.backend_support.reply_cuts import GATHERING, cut_position
from planc_runtime.linux.netns.ethernet_frames import PORT_PROBE
from planc_runtime.linux.netns.tcp_segments import ACK, SYN, Segment, segment_of


@dataclass(slots=True)
class _Reply:
    due: float
    held: list[Segment] = field(default_factory=list)
    end: int | None = None
    """The sequence number of the FIN, once it is chosen."""

    def passing(self, segment: Segment) -> list[bytes]:
        if self.end is None:
            self.held.append(segment)
            return []
        room = -segment.offset_from(self.end)
        if room < 0:
            return []
        return [segment.frame if segment.size < room else segment.ended_after(room)]


class ReplyCutter:
    """The filter of one fault for the frames from one host to another."""

    def __init__(self, listening: Iterable[int], only: int | None, seed: str) -> None:
        self._listening = set(listening)
        self._only = only
        self._random = Random(seed)
        self._gathering: deque[_Reply] = deque()
        self._is_ending = False
        self.replies: dict[tuple[int, int], _Reply] = {}
        """The replies by the ports of their connections."""
        self.count = 0

    @property
    def due(self) -> float | None:
        return self._gathering[0].due if self._gathering else None

    def carry(self, frame: bytes, now: float) -> list[bytes]:
        """Return what passes of a frame at once."""
        segment = None if frame.endswith(PORT_PROBE) else segment_of(frame)
        if segment is None or self._only not in (None, segment.ports[0]):
            return [frame]
        if segment.flags & SYN:
            self.replies.pop(segment.ports, None)
            if segment.flags & ACK:
                self._listening.add(segment.ports[0])
            return [frame]
        if segment.ports not in self.replies:
            if self._is_ending or segment.size <= 0 or segment.ports[0] not in self._listening:
                return [frame]
            self.replies[segment.ports] = _Reply(now + GATHERING)
            self._gathering.append(self.replies[segment.ports])
            self.count += 1
        return self.replies[segment.ports].passing(segment)

    def release(self, now: float) -> list[bytes]:
        """Cut the replies that are due, and return their frames."""
        frames = []
        while self._gathering and (self._is_ending or self._gathering[0].due <= now):
            reply = self._gathering.popleft()
            held, reply.held = reply.held, []
            start = held[0].sequence
            ends = (max(0, each.offset_from(start) + each.size) for each in held if each.size)
            reply.end = start + cut_position(ends, self._random)
            frames += [*reply.passing(each) for each in held]
        return frames

    def finish(self) -> None:
        """Cut no further connection, and make the replies that are held back due."""
        self._is_ending = True
