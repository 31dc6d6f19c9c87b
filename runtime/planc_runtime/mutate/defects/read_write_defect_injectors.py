"""Deliberate defects that lose, repeat, reorder or hide the data that clients write."""

from collections import Counter
from collections.abc import Hashable
from dataclasses import replace

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.mutate.defects.base import Defect, elements, succeeded
from planc_runtime.mutate.defects.transaction_defect_injectors import (
    drop_write_steps,
    has_write_steps,
)
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.run_interface import Run
from planc_vocabulary.controls.argument_parser import ControlSettings

_REAL_WRITES = 3
"""The first writes of a workload are stored, so that its reads can be seen to work."""
_GAP = 4
"""After so many drops, a few more writes are stored, or a list would look like its first page."""
_REPLACING = frozenset({"write", "cas", "delete", "txn"})
"""A later write with one of these verbs could hide the dropped ones."""
_STALE_SHARE = 0.75
"""Some reads stay fresh, because a client has to see a new value before it can go back."""


class DroppedWrites(Defect):
    idle = "no write was acknowledged"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._stored: Counter[tuple[str, str]] = Counter()
        self._stored_later: Counter[tuple[str, str]] = Counter()
        self._dropped: Counter[tuple[str, str]] = Counter()

    async def alter(self, request: InterceptedRequest) -> Reply:
        kind, start = (request.origin.workload, request.name), self.now()
        is_after_gap = self._dropped[kind] >= _GAP and request.verb not in _REPLACING
        stored = self._stored_later if is_after_gap else self._stored
        if request.origin.workload and stored[kind] < _REAL_WRITES:
            reply = await self.send(request)
            stored[kind] += succeeded(reply)
            return reply
        is_transaction = request.verb == "txn"
        if (is_transaction and not has_write_steps(request)) or not self.acts(request):
            return await request.send()
        reply = await (
            drop_write_steps(request, self) if is_transaction else self.acknowledge(request)
        )
        if reply.outcome is Outcome.OK:
            self._dropped[kind] += 1
            self.record(request, start)
        return reply


class StaleReads(Defect):
    """Acts as a cache that keeps the first response to each read and never expires it."""

    idle = "no key was read again after its value had changed"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._cache: dict[tuple[str, Hashable], Reply] = {}

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if reply.reply_class not in (ReplyClass.OK, ReplyClass.NOT_FOUND):
            return reply
        old = self._cache.setdefault((request.name, canonical(request.args)), reply)
        changed = canonical(old.value) != canonical(reply.value)
        if not changed or not self.acts(request, reply):
            return reply
        if self.effects and self.rng.random() >= _STALE_SHARE:
            return reply
        self.record(request, start)
        return replace(old, node=reply.node)


class DivergedReads(Defect):
    """Gives each source that `agrees with` reads a result of its own."""

    idle = "no comparison got a response"

    def applies_to(self, request: InterceptedRequest) -> bool:
        return request.origin.compared

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if reply.outcome is not Outcome.OK or not self.acts(request, reply):
            return reply
        self.record(request, start)
        # A source that is compared with itself still agrees, so that check survives.
        value = f"diverged: {request.client}.{request.name}{list(request.args)} on {reply.node}"
        return replace(reply, value=value, fields={**reply.fields, "json": value})


class DuplicatedRequests(Defect):
    idle = "no write was acknowledged twice"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._duplicates: set[Hashable] = set()
        self._taken: Counter[Hashable] = Counter()
        self._most_copies = 0
        """The most copies of one duplicated value that the system has returned."""
        self._has_id = False
        self._has_named = False

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if succeeded(reply) and self.acts(request, reply) and succeeded(await request.send()):
            self.record(request, start)
            self._has_named |= self.names(request)
            if request.verb in ("increment", "decrement"):
                self._has_id |= not {"key", "amount"}.issuperset(request.meaning.roles)
            else:
                self._duplicates.add(canonical(request.payload))
        return reply

    def observe(self, request: InterceptedRequest, reply: Reply) -> None:
        if reply.outcome is not Outcome.OK or request.verb not in ("read", "dequeue", "pop"):
            return
        found = [each for each in elements(reply.value) if each in self._duplicates]
        counts = Counter[Hashable]() if request.verb == "read" else self._taken
        counts.update(found)
        self._most_copies = max([self._most_copies, *(counts[each] for each in found)])

    def neutralized(self) -> str:
        if self._most_copies == 1:
            return "the system recognized the repeated requests and applied each only once"
        if self._has_id:
            return "the requests carry an id by which the system can recognize a repetition"
        if self._has_named and not self._most_copies:
            return (
                "the system applied each repeated request once, unless the query hides duplicates"
            )
        return ""


class ReorderedWrites(Defect):
    """Acknowledges a write at once, and sends it after the client's next write to the same key."""

    idle = "no client wrote twice to the same queue or list"

    async def alter(self, request: InterceptedRequest) -> Reply:
        slot, start = ("held", request.name, request.key), self.now()
        if slot not in request.session:
            if not self.has_succeeded(request):
                return await self.send(request)
            request.session[slot] = request
            return await self.acknowledge(request)
        reply = await self.send(request)
        if succeeded(reply) and succeeded(await request.session.pop(slot).send()):
            self.record(request, start)
        return reply


class FalseFailures(Defect):
    idle = "no write succeeded"

    def applies_to(self, request: InterceptedRequest) -> bool:
        origin = request.origin
        writes = request.verb != "txn" or has_write_steps(request)
        return super().applies_to(request) and writes and bool(origin.workload or origin.examined)

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if not succeeded(reply) or not self.acts(request, reply):
            return reply
        if self.effects and self.rng.random() < 0.5:
            return reply
        self.record(request, start)
        return Reply(Outcome.FAIL, error="409", node=reply.node, error_class=ReplyClass.REJECTED)
