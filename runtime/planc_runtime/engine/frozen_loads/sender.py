"""Schedulers and clients that send bursts and volleys."""

from __future__ import annotations

import asyncio
import math
import random
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import Any

from planc_runtime.engine.frozen_loads.bursts import Bursts, Member
from planc_runtime.engine.frozen_loads.generator import BurstGenerator
from planc_runtime.engine.frozen_loads.steering import FaultRule, Steering
from planc_runtime.engine.frozen_loads.volleys import Volleys, VolleySource
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.workloads.drive import Sender
from planc_runtime.workloads.fault_state import FaultReader
from planc_runtime.workloads.load_client import (
    ATTENTION,
    Choose,
    Client,
    LoadContext,
    Scheduler,
)
from planc_runtime.workloads.operation_generator import OperationGenerator
from planc_runtime.workloads.operation_rules import GeneratedOperation
from planc_runtime.workloads.schedulers import ClosedLoop, OpenLoop
from planc_runtime.workloads.spec import LoadSpec, Ramp

_OTHERS = 5
"""One in this many operations bypasses a favoured client, so that each node still gets some."""
_UNFINISHED = 0.7
"""The part of an operation's usual duration in which it seldom ends."""


class BurstSender(Sender):
    def __init__(self, steering: Steering, volleys: Volleys) -> None:
        self._steering, self._volleys = steering, volleys
        self.client = Client if steering.bursts is None else _BurstClient

    def generator(
        self,
        spec: LoadSpec,
        rng: random.Random,
        values: Iterator[int],
        clock: Callable[[], float],
        faults: FaultReader | None,
        total: float,
    ) -> OperationGenerator:
        return BurstGenerator(self._steering, spec, rng, values, clock, faults)

    def scheduler(self, run: LoadContext, faults: FaultReader | None) -> Scheduler:
        if (shape := self._steering.bursts) is None:
            return super().scheduler(run, faults)
        assert isinstance(run.arguments, BurstGenerator)
        bursts = Bursts(shape, run.arguments, run.load)
        if run.spec.rate is None:
            return _ClosedLoop(run, bursts)
        return _OpenLoop(run, bursts, self._steering, self._volleys)


class _ClosedLoop(ClosedLoop):
    def __init__(self, run: LoadContext, bursts: Bursts) -> None:
        super().__init__(run)
        self.bursts = bursts
        self._thinking: dict[Client, tuple[asyncio.Handle, float]] = {}
        """The timer of each client that pauses, and its time."""
        self._early: dict[Client, float] = {}
        """Seconds by which a burst has shortened a client's last pause, and lengthens its next."""

    def on_wake(self, client: Client) -> None:
        self._thinking.pop(client, None)
        super().on_wake(client)

    def idle(self, client: Client, now: float) -> None:
        if self._think > 0:
            pause = self._think + self._early.pop(client, 0.0)
            self._thinking[client] = client.wake(pause), now + pause
        else:
            super().idle(client, now)

    def hurry(self, bursts: Bursts, now: float) -> None:
        """Without pauses, the next client that gets a response joins the burst."""
        self.until = -math.inf
        if self._thinking:
            waiting = self._thinking.items()
            client, (timer, due) = next(reversed(waiting) if bursts.keeps_client else iter(waiting))
            if now < due < self._end_time and bursts.admit(due - now):
                timer.cancel()
                del self._thinking[client]
                self._early[client] = due - now
                client.wake()


class _OpenLoop(OpenLoop):
    def __init__(
        self, run: LoadContext, bursts: Bursts, steering: Steering, volleys: Volleys
    ) -> None:
        super().__init__(run)
        self.bursts, self._steering, self._volleys = bursts, steering, volleys
        self._favourite: Client | None = None
        self._time_of: Callable[[int], float] = lambda done: math.inf
        self._early = self._hurried = 0
        """The operations that were sent early and are not yet due, and the number of all."""
        self._added = 0
        """The operations of volleys, which are outside the schedule."""

    def begin(self, clients: Sequence[Client], over: float) -> None:
        super().begin(clients, over)
        shape = self._steering.bursts
        self._favourite = clients[0] if shape is not None and shape.favours_client else None

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        self._time_of = partial(self._due_time, rate, began, seconds)
        with self._sending(self._volleys, min(rate.start, rate.end)):
            await super().pace(rate, began, seconds)

    def _on_due(self, due: float) -> None:
        if self._early:
            self._early -= 1
        else:
            super()._on_due(due)

    def _take_idle(self) -> Client:
        favourite = self._favourite
        if favourite is not None and self._run.load.offered % _OTHERS and favourite in self._idle:
            self._idle.remove(favourite)
            return favourite
        return self._idle.popleft()

    def hurry(self, bursts: Bursts, now: float) -> None:
        """Have the next operation sent as soon as possible, to join a burst."""
        due = self._time_of(self._run.load.offered - self._added)
        if self._due or not self._idle or not now < due < math.inf or not bursts.admit(due - now):
            return
        self._run.load.offered += 1
        self._early += 1
        self._hurried += 1
        self._due.append(now)
        # Neighbouring clients use different nodes, and a race may need one node or two.
        place = -1 if bursts.keeps_client else self._hurried % len(self._idle)
        self._idle[place].wake()
        del self._idle[place]

    def _sending(self, volleys: Volleys, rate: float) -> AbstractContextManager[None]:
        """Send volleys in this context, unless the plan fixes the number of operations."""
        bursts = self.bursts
        if self._run.spec.limit is not None:
            return nullcontext()
        send_one = partial(self._add_one, bursts)
        spares = FaultRule.SPARED_COUNTERS in self._steering.fault_rules
        duration = partial(bursts.volley_duration, _UNFINISHED if spares else 1.0)
        # One that is slower than usual would leave a spared counter with an unknown outcome.
        is_sent_ahead = self._steering.sends_ahead and not spares
        send_ahead = partial(send_one, ahead=True) if is_sent_ahead else None
        # An unknown outcome ends a session, and no check compares two sessions.
        shape = self._steering.bursts
        senders = self._clients // 3 if shape and shape.keeps_sessions else self._clients
        return volleys.sent_by(VolleySource(max(1, senders), duration, send_one, send_ahead, rate))

    def _add_one(self, bursts: Bursts, *, ahead: bool = False) -> None:
        if self._idle and not self._due and not self._stopped:
            bursts.owed_to_volley.append(ahead)
            self._added += 1
            self._run.load.offered += 1
            self._due.append(self._run.clock())
            if self._idle[0] is self._favourite:
                self._idle.rotate(-1)
            self._idle.popleft().wake_now()


class _BurstClient(Client):
    _scheduler: _ClosedLoop | _OpenLoop
    _member: Member | None = None

    def send_next(self, intended: float, now: float, choose: Choose | None = None) -> None:
        bursts = self._scheduler.bursts
        super().send_next(intended, now, partial(self._choose, now))
        if bursts.wants_more:
            if bursts.pause:
                asyncio.get_running_loop().call_later(bursts.pause, self._hurry, bursts)
            else:
                self._scheduler.hurry(bursts, now)

    def _choose(self, now: float, process: int) -> GeneratedOperation:
        op, self._member = self._scheduler.bursts.next(process, now)
        self._attend_at = -math.inf if self._member else now + ATTENTION
        return op

    def _hurry(self, bursts: Bursts) -> None:
        if bursts.wants_more and not self._run.done.done():
            self._scheduler.hurry(bursts, self._clock())

    def _complete_ok(
        self, value: Any, node: str | None, extra: dict[str, Any] | None = None
    ) -> None:
        if self._member is not None:
            self._member.ended(Reply(Outcome.OK), self._clock())
        super()._complete_ok(value, node, extra)
        if self._scheduler.bursts.may_chase:
            self._hurry(self._scheduler.bursts)

    def ended(self, reply: Reply) -> None:
        if self._member is not None:
            self._member.ended(reply, self._clock())
        super().ended(reply)
