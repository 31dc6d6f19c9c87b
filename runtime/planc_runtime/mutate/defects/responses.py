"""Deliberate defects that delay responses or replace them with errors or false successes."""

import asyncio
from collections import Counter
from collections.abc import Callable

from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.mutate.defects.base import Defect, response_fields
from planc_runtime.mutate.interception import InterceptedRequest
from planc_runtime.mutate.run_interface import Run, injected_faults
from planc_vocabulary.controls.argument_parser import ControlSettings

_BROWNOUT_SHARE = 0.95


class LateResponses(Defect):
    idle = "no workload request was answered"

    def __init__(self, settings: ControlSettings, run: Run) -> None:
        super().__init__(settings, run)
        self._period = max(1, int(1 / settings.share))
        self._counts: Counter[tuple[str, str]] = Counter()

    def applies_to(self, request: InterceptedRequest) -> bool:
        return bool(request.origin.workload)

    async def alter(self, request: InterceptedRequest) -> Reply:
        # Each operation of each workload is counted separately, so that all get their share.
        kind = (request.origin.workload, request.name)
        turn = self._counts[kind]
        self._counts[kind] += 1
        start = self.now()
        reply = await request.send()
        if turn % self._period:
            return reply
        left = start + request.timeout - self.now()
        await asyncio.sleep(max(0.0, min(self.settings.delay, left)))
        self.record(request, start)
        if self.settings.delay > left:
            return Reply(
                Outcome.UNKNOWN, error="timeout", node=reply.node, error_class=ReplyClass.TIMEOUT
            )
        return reply


class LateDeliveries(Defect):
    idle = "no subscriber received a message"

    def deliver(self, workload: str, subscriber: int, record: Callable[[], None]) -> None:
        self.record_delivery(workload)
        asyncio.get_running_loop().call_later(self.settings.delay, record)


class Slowdown(LateResponses):
    idle = "no workload request was sent after the baseline"

    def applies_to(self, request: InterceptedRequest) -> bool:
        return super().applies_to(request) and _baseline_is_over(self)


class _Selective(Defect):
    """A defect that affects workloads, examined calls or both, as its settings say."""

    def applies_to(self, request: InterceptedRequest) -> bool:
        origin, lines = request.origin, self.settings.lines
        if origin.workload:
            return self.settings.load
        return origin.examined and (lines is None or origin.line in lines)


class ErrorResponses(_Selective):
    idle = "no request was answered"

    @property
    def breaks_commands(self) -> bool:
        return self.settings.load and not self.settings.when

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await request.send()
        if not self.acts(request, reply):
            return reply
        self.record(request, start)
        # The system has received the request, so the outcome is unknown and not a failure.
        fields = response_fields(500, "Internal Server Error")
        return Reply(Outcome.UNKNOWN, None, "500", reply.node, fields, ReplyClass.ERROR)


class Brownout(ErrorResponses):
    idle = "no workload request was sent after the baseline"

    @property
    def breaks_commands(self) -> bool:
        return False

    def applies_to(self, request: InterceptedRequest) -> bool:
        active = bool(request.origin.workload) and _baseline_is_over(self)
        return active and self.rng.random() < _BROWNOUT_SHARE


class FalseSuccesses(_Selective):
    idle = "no request was refused"

    async def alter(self, request: InterceptedRequest) -> Reply:
        start = self.now()
        reply = await self.send(request)
        if reply.succeeded:
            return reply
        self.record(request, start)
        return self.success(request)


def _baseline_is_over(defect: Defect) -> bool:
    match defect.settings.onset:
        case "fault":
            return bool(injected_faults(defect.run))
        case "mark":
            return bool(defect.run.marks)
    return True
