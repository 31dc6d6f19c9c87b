"""Dispatcher that gives the operations of clumps to idle clients, each at its time."""

import asyncio
from collections import defaultdict, deque
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from random import Random
from statistics import median

from planc_runtime.workloads.load_client import Client, LoadContext
from planc_runtime.workloads.operation_rules import GeneratedOperation, OperationKind
from planc_runtime.workloads.stress.clumps import Slot
from planc_runtime.workloads.stress.generator import ClumpGenerator
from planc_vocabulary.operation_verbs import READING_VERBS

_TIMED = 7
"""The number of recent operations of a kind from which its usual duration is taken."""
_LONGEST_GAP = 0.25
"""Seconds for which an operation waits for its predecessor, which may hang."""


@dataclass(eq=False, slots=True)
class Turn:
    """An operation that the declared load has made due."""

    due: float
    slot: Slot
    successor: Turn | None = None
    released: float = 0.0
    began: float = 0.0
    timed: OperationKind | None = None
    """Its kind, if it had no other operation of its clump to wait for in the service."""


class Dispatcher:
    def __init__(self, run: LoadContext, generator: ClumpGenerator, rng: Random) -> None:
        self._run, self._generator, self._rng = run, generator, rng
        self._places: dict[Client, int] = {}
        self._idle: deque[Client] = deque()
        self._busy: dict[Client, Turn] = {}
        self._queued: deque[Turn] = deque()
        self._timers: dict[Turn, asyncio.TimerHandle] = {}
        self._durations: dict[OperationKind, deque[float]] = defaultdict(
            lambda: deque(maxlen=_TIMED)
        )
        self._is_hurried = False

    def begin(self, clients: Sequence[Client]) -> None:
        self._places = {client: place for place, client in enumerate(clients)}
        self._idle.extend(clients)

    @property
    def is_behind(self) -> bool:
        """Whether an operation that became due now would have to wait for a client."""
        return not self._idle

    @property
    def is_empty(self) -> bool:
        return not (self._busy or self._timers)

    def usual_duration(self, kinds: Sequence[OperationKind] | None = None) -> float:
        """Return the usual seconds of the slowest of some kinds, or 0 if none is known."""
        known = (times for kind, times in self._durations.items() if kinds is None or kind in kinds)
        return max(map(median, known), default=0.0)

    def release(self, turn: Turn, delay: float = 0.0) -> None:
        """Send an operation and then its successors."""
        if (timer := self._timers.pop(turn, None)) is not None:
            timer.cancel()
        if self._run.done.done():
            return
        if delay > 0 and not self._is_hurried:
            self._timers[turn] = asyncio.get_running_loop().call_later(delay, self.release, turn)
            return
        turn.released = self._run.clock()
        if not self._idle:
            self._queued.append(turn)
            return
        if turn.slot.clump.few_clients:
            client = min(self._idle, key=self._places.__getitem__)
        else:
            # Neighbouring clients use different nodes, and a race may need one node or two.
            client = self._rng.choice(self._idle) if turn.slot.clump.sent else self._idle[0]
        self._idle.remove(client)
        self._busy[client] = turn
        client.wake()

    def hurry(self) -> None:
        """Delay nothing any longer."""
        self._is_hurried = True
        for turn in list(self._timers):
            self.release(turn)

    def send(self, client: Client) -> None:
        """Send the operation for which a client was woken."""
        turn = self._busy[client]
        turn.began = self._run.clock()
        client.send_next(turn.released, turn.began, partial(self._choose, turn))

    def _choose(self, turn: Turn, process: int) -> GeneratedOperation:
        is_first = not turn.slot.clump.sent
        kind, _ = op = self._generator.fill(turn.slot, process)
        turn.timed = kind if is_first or turn.slot.awaits or kind not in self._durations else None
        if kind.meaning.verb not in READING_VERBS and self._run.spec.clients > 1:
            self._run.load.contends |= self._generator.may_share
        if (later := turn.successor) is not None:
            # A kind may have a fast and a slow path, as a read has with a cache.
            gap = later.slot.offset * self._rng.choice(self._durations.get(kind) or [0.0])
            self.release(later, _LONGEST_GAP if later.slot.awaits else min(gap, _LONGEST_GAP))
        return op

    def ended(self, client: Client, now: float, *, succeeded: bool) -> Turn:
        """Take back a client, and return the operation that it has finished."""
        turn = self._busy.pop(client)
        if succeeded and turn.timed is not None:
            self._durations[turn.timed].append(now - turn.began)
        self._reassign(client, now)
        if turn.successor in self._timers and turn.successor is not None:
            self.release(turn.successor)
        return turn

    def _reassign(self, client: Client, now: float) -> None:
        while self._queued:
            turn = self._queued.popleft()
            if now - turn.released <= self._run.spec.timeout:
                self._busy[client] = turn
                client.wake()
                return
            client.give_up(turn.released, now)
            if turn.successor is not None:
                self.release(turn.successor)
        self._idle.append(client)
