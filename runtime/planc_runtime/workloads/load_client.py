"""Logical workload client, which sends operations and records them in the history.

The common path runs in callbacks, without an asyncio task, and an HTTP or Redis operation is
prepared once. A redirect, a timeout or a lost connection continues in a task, as does every
operation of a Python, `exec` or `tcp` client. `test_fast_path.py` checks that both paths produce
the same history, and `test_calls_per_request.py` bounds the function calls of one request.

This fast path exists because Python's function calls dominate the cost of a load.
"""

import asyncio
from array import array
from collections.abc import Callable, Coroutine, Iterator, Sequence
from contextvars import Context
from dataclasses import dataclass, field
from math import inf
from typing import Any, Protocol

from planc_runtime.errors import CannotRun
from planc_runtime.history.columnar_buffer import Columns, Completion
from planc_runtime.history.spilled_values import SPILL_SIZE, spilled
from planc_runtime.interfaces.client import (
    Connection,
    FailsBack,
    FastSender,
    HasFastPath,
    Reply,
    RunsFlows,
)
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.workloads.operation_generator import (
    GeneratedOperation,
    OperationGenerator,
    invocation_of,
)
from planc_runtime.workloads.spec import LoadSpec, Ramp
lazy from planc_runtime.workloads.history_size import require_memory_to_go_on
lazy from planc_runtime.workloads.request_journal import FlowJournal

ATTENTION = 0.05
"""Seconds after which a client leaves the fast path once, to change its node."""
MEMORY_INTERVAL = 50_000
"""The number of operations between two checks of the host's memory. A timer would be an event in a
simulation, and so change its history.
"""
_IDENTITY = frozenset({"client", "sequence", "token"})
"""The roles of arguments by which a service recognizes a client."""
_IF_LARGE = slice(SPILL_SIZE, SPILL_SIZE + 1)
"""A part that only a large response has. Taking it needs no function call, unlike `len`."""

Choose = Callable[[int], GeneratedOperation]
"""Returns the next operation of a process."""


@dataclass(slots=True)
class LoadStats:
    """Counters of a workload run. Rates are computed over `seconds`."""

    name: str
    seconds: float = 0.0
    offered: int = 0
    """Operations that were due. In a closed loop, this equals `sent`."""
    sent: int = 0
    given_up: int = 0
    """Operations that were never sent, because no client was free before their timeout."""
    lags: array[float] = field(default_factory=lambda: array("d"))
    """The load generator's own delay for each due operation, in seconds."""
    outcomes: dict[Outcome, int] = field(default_factory=lambda: dict.fromkeys(Outcome, 0))
    contends: bool = False
    """True if the load was meant to send conflicting operations on one key together."""
    turned_away: list[float] = field(default_factory=list)
    """The times at which operations ended as they do if the service is busy."""
    nodes: tuple[str, ...] = ()
    """The nodes that its clients could choose from."""
    leaves_followers: bool = False
    """See `ClientSpec.leaves_followers`."""
    passed_on: set[tuple[str, float]] = field(default_factory=set)
    """See `ClientSpec.passed_on`."""

    @property
    def open_loop(self) -> bool:
        return bool(self.lags)

    def add(self, part: LoadStats) -> None:
        """Merge the counters of another process that ran concurrently."""
        self.seconds = max(self.seconds, part.seconds)
        self.offered += part.offered
        self.sent += part.sent
        self.given_up += part.given_up
        self.lags += part.lags
        self.passed_on |= part.passed_on
        self.contends |= part.contends
        self.turned_away += part.turned_away
        for outcome, count in part.outcomes.items():
            self.outcomes[outcome] += count


@dataclass(slots=True)
class LoadContext:
    """The state that all clients of one workload run share."""

    spec: LoadSpec
    columns: Columns
    clock: Callable[[], float]
    arguments: OperationGenerator
    processes: Iterator[int]
    load: LoadStats
    tasks: asyncio.TaskGroup
    """The task group for operations on the slow path."""
    done: asyncio.Future[None]
    """Completes when all clients have finished."""
    next_memory_check: int = field(init=False)
    """An index in the history."""

    def __post_init__(self) -> None:
        self._plan_memory_check()

    def check_memory(self) -> None:
        """Abort the workload while the host still has the memory to store its history."""
        self._plan_memory_check()
        # Each process of the load has sent about as much as this one.
        sent, buffered = self.load.sent * self.spec.parts, len(self.columns) * self.spec.parts
        try:
            require_memory_to_go_on(self.spec.name, sent, buffered)
        except CannotRun as error:
            self.fail(error)

    def _plan_memory_check(self) -> None:
        """Count over the whole history, which many short loads can fill as well."""
        recorded = self.columns.first + len(self.columns)
        self.next_memory_check = (recorded // MEMORY_INTERVAL + 1) * MEMORY_INTERVAL

    def fail(self, error: Exception) -> None:
        """Abort the workload with an unexpected exception."""
        if not self.done.done():
            self.tasks.create_task(_raise(error))


class Scheduler(Protocol):
    """Assigns operations to idle clients."""

    until: float
    """Before this time, a client may send its next operation without consulting the scheduler."""

    def on_wake(self, client: Client) -> None:
        """Assign the next operation to a client that has just woken up."""

    def idle(self, client: Client, now: float) -> None:
        """Assign the next operation to a client whose operation succeeded."""

    def failed(self, client: Client, now: float) -> None:
        """Assign the next operation to a client whose operation did not succeed."""

    def begin(self, clients: Sequence[Client], over: float) -> None:
        """Take the clients of a load that ends at a time."""

    async def pace(self, rate: Ramp, began: float, seconds: float | None) -> None:
        """Offer the operations of a load with a rate at their due times."""

    def stop(self) -> None:
        """Offer no more operations, and let those in flight finish."""


class _OkCompletions(dict[tuple[str | None, Any], Completion]):
    """The completion that all ok operations with one node and one code share.

    The fast path gives the code as the bytes of the response, which are empty if it has none.
    """

    def __missing__(self, key: tuple[str | None, Any]) -> Completion:
        node, code = key
        if isinstance(code, bytes):
            code = int(code) if code else None
        found = self[key] = Completion(Outcome.OK, None, node, code=code)
        return found


class Client:
    """One logical client, with at most one operation in flight."""

    __slots__ = (
        "_attend_at",
        "_begin",
        "_clock",
        "_connection",
        "_end",
        "_ending",
        "_failback",
        "_host",
        "_index",
        "_needs_replies",
        "_next",
        "_ok_completions",
        "_op",
        "_process",
        "_run",
        "_scheduler",
        "_sender",
        "_senders",
        "on_data",
        "served_ok",
    )  # fmt: skip

    def __init__(
        self,
        run: LoadContext,
        scheduler: Scheduler,
        connection: Connection,
        host: Context,
        failback: FailsBack | None = None,
    ) -> None:
        self._run = run
        self._scheduler = scheduler
        self._connection = connection
        self._host = host
        self._failback = failback
        self._attend_at = inf
        self._process = next(run.processes)
        self._op: GeneratedOperation
        self._index = 0
        self._ok_completions = _OkCompletions()
        self._ending = Completion()
        """The completion of the last operation that was not ok, which the next often repeats."""
        self.served_ok = 0
        """Operations that ended ok."""
        self._sender: FastSender
        """The fast-path sender of the operation in flight, if it has one."""
        self._senders: dict[str, FastSender] = {}
        if isinstance(connection, HasFastPath):
            for name in run.spec.mix:
                if (sends := connection.sender(name, self)) is not None:
                    self._senders[name] = sends
        if isinstance(connection, RunsFlows):
            requests = {
                each.name: invocation_of(each, run.spec)
                for shape in run.spec.operations.values()
                for each in shape.requests
            }
            connection.record_requests(
                FlowJournal(run.columns, requests, lambda: self._process, self._renew_process)
            )
        # Attributes that every operation needs are looked up once.
        self._clock, self._next = run.clock, run.arguments.next
        self._begin, self._end = run.columns.begin, run.columns.end
        self._needs_replies = run.arguments.needs_replies
        self.on_data = self._response_handler()
        """Part of the caller interface that the fast path requires."""

    def wake(self, pause: float = 0.0) -> None:
        """Invoke the scheduler after a pause in seconds, in the context of this client's host."""
        loop = asyncio.get_running_loop()
        if pause > 0:
            loop.call_later(pause, self._run_scheduler, context=self._host)
        else:
            loop.call_soon(self._run_scheduler, context=self._host)

    def wake_now(self) -> None:
        """Invoke the scheduler immediately, in the context of this client's host."""
        self._host.run(self._run_scheduler)

    def _run_scheduler(self) -> None:
        try:
            self._scheduler.on_wake(self)
        except Exception as error:
            self._run.fail(error)

    def send_next(self, intended: float, now: float, choose: Choose | None = None) -> None:
        """Send an operation and record it."""
        if self._failback is not None:
            self._fail_back(self._failback, now)
        process = self._process
        kind, args = self._op = (choose or self._next)(process)
        self._index = self._begin(kind.invocation, process, args, intended, now)
        self._run.load.sent += 1
        if self._index >= self._run.next_memory_check:
            self._run.check_memory()
        self._send(kind.name, args, now)

    def _fail_back(self, failback: FailsBack, now: float) -> None:
        """Go back to a recovered node as a new session, since a sticky one would have stayed."""
        self._attend_at = now + ATTENTION
        if failback.fail_back():
            shapes = self._run.spec.operations.values()
            if all(_IDENTITY.isdisjoint(shape.meaning.roles) for shape in shapes):
                self._renew_process()

    def _send(self, name: str, args: tuple[Any, ...], now: float) -> None:
        sender = self._senders.get(name)
        if sender is not None and sender.send(args, now):
            self._sender = sender
        else:
            self.defer(self._connection.invoke(name, args))

    def give_up(self, intended: float, now: float) -> None:
        """Record an operation that is not sent."""
        run, process = self._run, self._process
        kind, args = op = run.arguments.next(process)
        index = run.columns.begin(kind.invocation, process, args, intended, now)
        run.load.given_up += 1
        run.load.outcomes[Outcome.FAIL] += 1
        error, dropped = "never sent: no client was free", ReplyClass.DROPPED
        reply = Reply(Outcome.FAIL, error=error, error_class=dropped)
        run.columns.end(index, now, Completion(reply.outcome, error, None, dropped), None)
        run.arguments.ended(op, process, reply)

    def defer(self, rest: Coroutine[Any, Any, Reply]) -> None:
        """Part of the caller interface that the fast path requires."""
        if self._run.done.done():
            rest.close()
        else:
            self._run.tasks.create_task(self._wait(rest), context=self._host)

    async def _wait(self, rest: Coroutine[Any, Any, Reply]) -> None:
        self.ended(await rest)

    def _response_handler(self) -> Callable[[bytes], bool]:
        """Build the response handler of the fast path, which most operations of a fast workload
        take.

        It records the completion, then generates, records and sends the next operation. It inlines
        `_complete_ok` and `send_next`, because Python's call overhead exceeds the work that they
        do.
        """
        run, scheduler, clock, senders = self._run, self._scheduler, self._clock, self._senders
        choose, go_on, needs_replies = run.arguments.kind, run.columns.go_on, self._needs_replies
        load, most, ok_completions = run.load, run.spec.most, self._ok_completions

        def on_data(data: bytes) -> bool:
            sender = self._sender
            try:
                value = sender.value(data, sender.args)
            except Exception:
                return False
            connection = sender.connection
            ending = ok_completions[sender.node, data[sender.code_at]]
            connection.answered = now = clock()
            if (
                now >= scheduler.until
                or now >= self._attend_at
                or load.sent >= most
                or needs_replies
                or not sender.sticky
            ):
                connection.idle = True
                self._complete_ok(value, ending)
                return True
            try:
                if data[_IF_LARGE]:
                    value = spilled(value)
                kind, process = choose(), self._process
                args = kind.arguments(process)
                self._index = go_on(self._index, now, ending, value, kind.invocation, process, args)
                self.served_ok += 1
                load.sent += 1
                if self._index >= run.next_memory_check:
                    run.check_memory()
                following = senders.get(kind.name)
                if following is not None and following.connection is connection:
                    try:
                        request = following.request(args)
                    except Exception:
                        request = None
                    if request is not None:
                        self._sender, following.args = following, args
                        connection.on_result, connection.until = (
                            following.on_result,
                            now + following.seconds,
                        )
                        connection.write(request)
                        return True
                connection.idle = True
                self._send(kind.name, args, now)
            except Exception as error:
                run.fail(error)
            return True

        return on_data

    def _complete_ok(self, value: Any, ending: Completion) -> None:
        """Record an operation that ended ok."""
        now = self._clock()
        try:
            self._end(self._index, now, ending, value)
            self.served_ok += 1
            if self._needs_replies:
                reply = Reply(Outcome.OK, value, node=ending.node)
                self._run.arguments.ended(self._op, self._process, reply)
            self._scheduler.idle(self, now)
        except Exception as error:
            self._run.fail(error)

    def ended(self, reply: Reply) -> None:
        """Record the reply to the operation in flight.

        After an unknown outcome, the operation may still take effect, so the client continues under
        a new process number.
        """
        outcome, code = reply.outcome, reply.fields.get("code")
        if outcome is Outcome.OK:
            ok = self._ok_completions[reply.node, code]
            self._complete_ok(reply.value, ok._replace(extra=reply.extra) if reply.extra else ok)
            return
        run, now, ending = self._run, self._clock(), self._ending
        latest = Completion(outcome, reply.error, reply.node, reply.error_class, reply.extra, code)
        if latest != ending:
            ending = self._ending = latest
        try:
            self._end(self._index, now, ending, reply.value)
            run.load.outcomes[outcome] += 1
            if reply.is_turned_away:
                run.load.turned_away.append(now)
            if self._needs_replies:
                run.arguments.ended(self._op, self._process, reply)
            if outcome is Outcome.UNKNOWN:
                self._renew_process()
            if reply.succeeded:
                self._scheduler.idle(self, now)
            else:
                self._scheduler.failed(self, now)
        except Exception as error:
            run.fail(error)

    def _renew_process(self) -> int:
        process, self._process = self._process, next(self._run.processes)
        self._run.columns.renew(process, self._process)
        self._run.arguments.replaced(process, self._process)
        return self._process


async def _raise(error: Exception) -> None:
    raise error
