"""Test of whether a call that did not succeed was rejected, which `expect CALL fails` requires.

A service that crashes on a request, or that never receives it, has not checked it. Such an ending
counts only if the plan has caused it.
"""

from collections.abc import Set
from dataclasses import dataclass
from typing import Protocol, cast

from planc_host.polling import poll_async
from planc_runtime.backends.catalog import traits_of
from planc_runtime.clients.outcome import DeclaredReply
from planc_runtime.engine.nodes.topology import Topology
from planc_runtime.engine.state.fault_periods import fault_periods, overlaps_any
from planc_runtime.faults.active_fault_registry import INSTANT_FAULTS, ActiveFaults
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Client, Forwarding, MockReply
from planc_vocabulary.faults import HEALING_FAULTS

_GRPC_SERVER_ERRORS = ("UNKNOWN", "INTERNAL", "UNAVAILABLE", "DATA_LOSS", "DEADLINE_EXCEEDED")
_REJECTING_CLOSE_CODES = frozenset({1003, 1007, 1008, 1009, *range(3000, 5000)})
"""The codes with which a WebSocket server objects to a message or a client (RFC 6455, 7.4)."""
_NO_CONNECTION = (ReplyClass.CONNECTION_REFUSED, ReplyClass.UNREACHABLE)
_LASTING_DAMAGE = INSTANT_FAULTS - HEALING_FAULTS
"""Faults that take no time, but whose effect stays, as that of a damaged file does."""
_EXIT_DELAY, _EXIT_POLL = 2.0, 0.01
_SLOW_MOCK = 1.0
"""The delay in seconds from which a mock's response is meant to cause a timeout."""

_SILENT = "it timed out although no fault was active; write `times out` if you expect that"
_ACCEPTED = (
    "the service reported success, and only its response could not be read; "
    "use `fails when` if such a response is a rejection"
)
_UNEXPLAINED = "{} although no fault was active; write `has {}` if you expect that"


class _RunningMock(Protocol):
    used_replies: Set[MockReply]


@dataclass(frozen=True, slots=True)
class RejectionEvidence:
    """The circumstances of one call. Each method returns why it is no rejection, or ""."""

    topology: Topology
    faults: ActiveFaults
    began: float
    has_origin: bool
    """True for a call with `from`, which tests whether one host can reach another."""

    async def wait_for_exit(self) -> None:
        """Let an exit be noticed. The client of a real process sees its connection end earlier."""
        if traits_of(self.topology.world.name).simulated:
            return
        now = self.topology.world.now
        await poll_async(
            self._is_disturbed, deadline=now() + _EXIT_DELAY, every=_EXIT_POLL, clock=now
        )

    def doubt_of_reply(self, client: Client, reply: Reply) -> str:
        status = reply.fields.get("status")
        if _is_unreadable_success(reply):
            return _ACCEPTED
        if reply.fields.get("close_code") in _REJECTING_CLOSE_CODES:
            return ""
        is_declared = (reply.last_step or reply).is_singled_out or str(status) in client.fail_on
        if client.over in ("http", "sse", "websocket", "grpc") and not is_declared:
            error = None if client.over in ("http", "grpc") else reply.error
            if doubt := self.doubt_of_status(status, error):
                return doubt
        if client.over in ("redis", "sql") and status is not None and reply.outcome is Outcome.FAIL:
            return ""  # A refused login has the class of a connection that failed.
        return self.doubt_of_silence(reply.reply_class, reply.error)

    def doubt_of_status(self, status: object, error: str | None = None) -> str:
        """`error` is for the advice, if the protocol has no field `code`."""
        is_error = status in _GRPC_SERVER_ERRORS or (isinstance(status, int) and status >= 500)
        if not is_error or self._is_disturbed() or self._has_mock_failed():
            return ""
        code = f'"{status}"' if isinstance(status, str) else status
        condition = f"code == {code}" if error is None else f'error == "{error}"'
        return _UNEXPLAINED.format(f"it got the server error {status}", condition)

    def doubt_of_silence(self, ending: ReplyClass, error: str | None) -> str:
        if ending is ReplyClass.TIMEOUT:
            return "" if self._has_fault() else _SILENT
        if ending not in (*_NO_CONNECTION, ReplyClass.CONNECTION_LOST) or self._is_disturbed():
            return ""
        # A mock that the plan tells to close its connections explains a lost one.
        if ending is ReplyClass.CONNECTION_LOST and self._has_mock_failed():
            return ""
        has_spare = not all(each.starts for each in self.topology.nodes())
        if ending in _NO_CONNECTION and (self.has_origin or has_spare):
            return ""
        return _UNEXPLAINED.format("it got no response", f'error == "{error}"')

    def _has_fault(self) -> bool:
        return overlaps_any(self.began, self.topology.world.now(), fault_periods(self.faults))

    def _has_mock_failed(self) -> bool:
        """Any earlier failure counts, because a circuit breaker stops asking its dependency."""
        mocks = (cast("_RunningMock", each) for each in self.topology.mocks.values())
        return not all(_is_healthy(reply) for each in mocks for reply in each.used_replies)

    def _is_disturbed(self) -> bool:
        """Return whether a fault is active or has left damage, or a node has exited."""
        return (
            self._has_fault()
            or any(each.kind in _LASTING_DAMAGE for each in self.faults.all)
            or any(e.starts and not (e.running or e.service.job) for e in self.topology.nodes())
        )


def _is_unreadable_success(reply: Reply) -> bool:
    """Return whether the service accepted a request, and only the plan could not use the result."""
    status = reply.fields.get("status")
    accepted = status == "OK" or (isinstance(status, int) and 200 <= status < 300)
    unknown = reply.outcome is Outcome.UNKNOWN and not isinstance(reply, DeclaredReply)
    return (accepted and unknown) or reply.reply_class is ReplyClass.MISSING_COLUMN


def _is_healthy(reply: MockReply) -> bool:
    is_prompt = isinstance(reply.after, int | float) and reply.after < _SLOW_MOCK
    if isinstance(reply.status, Forwarding):
        return is_prompt
    return isinstance(reply.status, int) and reply.status < 400 and reply.cut is None and is_prompt
