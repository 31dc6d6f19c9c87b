"""Deliberate defects that break locks, fencing tokens, unique ids, queues and watches."""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.mutate.defects.base import Defect, elements, succeeded
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.argument_parser import ControlSettings

_WITHOUT_IDS = frozenset(
    {"read", "write", "cas", "delete", "remove", "contains", "release", "renew", "txn", "read_all"}
)
_MISSED_PERIOD = 3


class DoubleGrants(Defect):
    idle = "no client asked for a lock that was held"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._held: set[str] = set()

    def applies_to(self, request: InterceptedRequest) -> bool:
        if request.verb == "release":
            self._held.discard(request.key)
        return super().applies_to(request)

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        if request.key in self._held and self.acts(request):
            # A lock service may block instead of refusing, so the request is not sent. A lease may
            # have expired meanwhile, so the next request goes to the system again.
            self._held.discard(request.key)
            await self.round_trip(request)
        else:
            reply = await self.send(request)
            if succeeded(reply):
                self._held.add(request.key)
            if succeeded(reply) or reply.outcome is Outcome.UNKNOWN:
                return reply
            if not self.has_succeeded(request) or not self.acts(request, reply):
                return reply
        self.record(request, start)
        return self.success(request)


class IgnoredFencing(Defect):
    idle = "no write with a token was refused"

    def applies_to(self, request: InterceptedRequest) -> bool:
        return super().applies_to(request) and len(request.args) > 2

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await self.send(request)
        if succeeded(reply) or reply.outcome is Outcome.UNKNOWN:
            return reply
        self.record(request, start)
        return self.success(request)


class RepeatedIds(Defect):
    """Gives out every id twice. The tokens of each lock are a sequence of their own."""

    idle = "no operation returned two ids or tokens"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._last: dict[tuple[str, str, str], Reply] = {}

    def applies_to(self, request: InterceptedRequest) -> bool:
        return super().applies_to(request) and request.verb not in _WITHOUT_IDS

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if reply.outcome is not Outcome.OK or isinstance(reply.value, bool | None):
            return reply
        lock = request.key if request.verb == "acquire" else ""
        sequence = (request.origin.workload, request.name, lock)
        if (earlier := self._last.pop(sequence, None)) is None or not self.acts(request, reply):
            self._last[sequence] = reply
            return reply
        self.record(request, start)
        return replace(earlier, node=reply.node)


def _delivers(reply: Reply) -> bool:
    return reply.outcome is Outcome.OK and bool(elements(reply.value))


class DuplicatedDeliveries(Defect):
    idle = "no client asked again after it had received a message or an event"

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        record()
        if self.gate.holds_for_delivery(subscriber) and self._is_due():
            self.record_delivery(workload)
            record()

    async def alter(self, request: InterceptedRequest) -> Reply:
        slot, start = ("delivered", request.name, request.key), self.now()
        if slot in request.session:
            earlier: Reply = request.session.pop(slot)
            await self.round_trip(request)
            self.record(request, start)
            return replace(earlier)
        reply = await self.send(request)
        if _delivers(reply) and self.acts(request, reply) and self._is_due():
            request.session[slot] = reply
        return reply

    def _is_due(self) -> bool:
        # Each repetition uses up a request. Consumers must keep up, so not every one is repeated.
        return not self.effects or self.rng.random() < 0.1


class MissedDeliveries(Defect):
    idle = "no client received two messages or events"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._received: Counter[int] = Counter()

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        self._received[subscriber] += 1
        is_due = self._received[subscriber] % _MISSED_PERIOD == 2
        if is_due and self.gate.holds_for_delivery(subscriber):
            self.record_delivery(workload)
        else:
            record()

    async def alter(self, request: InterceptedRequest) -> Reply:
        slot, start = ("deliveries", request.name, request.key), self.now()
        reply = await request.send()
        if not _delivers(reply):
            return reply
        count = request.session[slot] = request.session.get(slot, 0) + 1
        # The first delivery is kept, because a gap only shows between two deliveries.
        if count % _MISSED_PERIOD != 2 or not self.acts(request, reply):
            return reply
        self.record(request, start)
        return await request.send()
