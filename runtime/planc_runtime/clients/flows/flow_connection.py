"""Connection that runs a client's flows by sending their requests over another connection.

A flow has one task. Requests on the fast path follow each other in callbacks, and the task takes
over only for a pause or a request on the slow path.
"""

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from functools import partial
from typing import Any

from planc_runtime.clients.flows.flow_steps import Steps, flow_steps
from planc_runtime.clients.spec import CallStep, ClientSpec
from planc_runtime.interfaces.client import (
    Connection,
    FastSender,
    HasFastPath,
    OperationObserver,
    Reply,
    RequestGate,
    RequestJournal,
)
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.plan.values.cell_texts import WrittenArguments
from planc_vocabulary.cluster_tag import ClusterTag

_Pending = Reply | Exception | float | Coroutine[Any, Any, Reply] | tuple[str, tuple[Any, ...]]
"""The result of a flow, or what its task must do next."""


class FlowConnection:
    """A Connection for a client that has flows. Other operations pass through."""

    def __init__(
        self,
        spec: ClientSpec,
        inner: Connection,
        clock: Callable[[], float],
        cluster_tag: ClusterTag,
    ) -> None:
        self._inner = inner
        self._runner = _FlowRunner(spec, inner, clock, cluster_tag)
        self._flows: Connection = spec.intercept(self._runner) if spec.intercept else self._runner
        self._specs = {name: each.flow for name, each in spec.operations.items() if each.flow}

    def record_requests(self, journal: RequestJournal) -> None:
        """See `RunsFlows`."""
        self._runner.journal = journal

    def gate_request(self, flow: str, place: int, gate: RequestGate) -> None:
        """See `GatesRequests`."""
        self._runner.gated = self._specs[flow].calls.get(place), gate

    async def prepare(self) -> None:
        await self._inner.prepare()

    def invoke(self, operation: str, args: Sequence[Any]) -> Coroutine[Any, Any, Reply]:
        return (self._flows if operation in self._specs else self._inner).invoke(operation, args)

    def sender(self, operation: str, observer: OperationObserver) -> FastSender | None:
        """See `HasFastPath`."""
        if operation in self._specs or not isinstance(self._inner, HasFastPath):
            return None
        return self._inner.sender(operation, observer)

    async def close(self) -> None:
        await self._inner.close()


class _FlowRunner:
    """Runs one flow at a time. It is the `OperationObserver` of the flow's requests."""

    def __init__(
        self,
        spec: ClientSpec,
        inner: Connection,
        clock: Callable[[], float],
        cluster_tag: ClusterTag,
    ) -> None:
        self._cluster_tag = cluster_tag
        self._operations = spec.operations
        self._inner = inner
        self._clock = clock
        self.journal: RequestJournal | None = None
        self.gated: tuple[object, RequestGate] | None = None
        """A step, and the gate through which its request is sent."""
        self._senders: dict[str, FastSender | None] = {}
        self._steps: Steps
        self._step: CallStep
        self._sender: FastSender
        self._pending: asyncio.Future[_Pending]

    async def prepare(self) -> None:
        """The inner connection belongs to the FlowConnection."""

    close = prepare

    async def invoke(self, operation: str, args: Sequence[Any]) -> Reply:
        spec, loop = self._operations[operation], asyncio.get_running_loop()
        assert spec.flow is not None
        self._steps = flow_steps(spec, spec.flow, args, self._clock)
        if self.journal is not None:
            self.journal.begin_flow(spec.verb)
        reply: Reply | None = None
        while True:
            self._pending = loop.create_future()
            if reply is None:
                self._advance(None, self._clock())
            else:
                self.ended(reply)
            pending = await self._pending
            if isinstance(pending, Reply):
                pending.cluster_tag = self._cluster_tag
                return pending
            if isinstance(pending, Exception):
                raise pending
            if isinstance(pending, float):
                await asyncio.sleep(pending)
                reply = None
            elif isinstance(pending, tuple):
                reply = await self._inner.invoke(*pending)
            else:
                reply = await pending

    def on_data(self, data: bytes) -> bool:
        """See `OperationObserver`."""
        if self._step.needs_fields:
            return False
        sender = self._sender
        try:
            value = sender.value(data, sender.args)
        except Exception:
            return False
        sender.connection.idle, sender.connection.answered = True, self._clock()
        code = data[sender.code_at]
        self.ended(Reply(Outcome.OK, value, None, sender.node, {"code": int(code)} if code else {}))
        return True

    def ended(self, reply: Reply) -> None:
        """See `OperationObserver`."""
        now = self._clock()
        if self.journal is not None:
            self.journal.end(reply, now)
        if not self._pending.done():
            self._advance(reply, now)

    def defer(self, rest: Coroutine[Any, Any, Reply]) -> None:
        """See `OperationObserver`."""
        if self._pending.done():
            rest.close()
        else:
            self._pending.set_result(rest)

    async def _send_gated(self, name: str, args: tuple[Any, ...]) -> Reply:
        if self.journal is not None:
            self.journal.begin(name, args, self._clock())
        return await self._inner.invoke(name, args)

    def _advance(self, reply: Reply | None, now: float) -> None:
        try:
            action = self._steps.send(reply)
        except StopIteration as end:
            self._pending.set_result(end.value)
            return
        except Exception as error:
            self._pending.set_result(error)
            return
        if not isinstance(action, tuple):
            self._pending.set_result(action)
            return
        self._step, args = action
        name = self._step.operation
        if self.gated is not None and self.gated[0] is self._step:
            self._pending.set_result(self.gated[1](partial(self._send_gated, name, args)))
            return
        if self.journal is not None:
            self.journal.begin(name, args, now)
        if name not in self._senders:
            inner = self._inner
            self._senders[name] = (
                inner.sender(name, self) if isinstance(inner, HasFastPath) else None
            )
        # A prepared request would insert a cell such as `TRUE` as `true`.
        sender = None if isinstance(args, WrittenArguments) else self._senders[name]
        if sender is not None and sender.send(args, now):
            self._sender = sender
        else:
            self._pending.set_result((name, args))
