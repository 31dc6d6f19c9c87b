"""Pool of forked processes that generate the load of one workload in parallel.

Each process reports that it is ready, waits for the start signal, and returns its operations at the
end. In between it receives only roles, recoveries, faults, sides and the time to stop.
"""

import asyncio
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from planc_runtime.clients.error_samples import ErrorSamples
from planc_runtime.engine.loads.load_share import LoadShare
from planc_runtime.engine.loads.recoveries import Recoveries
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.task_groups import first_error
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.history.columnar_buffer import Columns
from planc_runtime.history.history import History
from planc_runtime.linux.forked_process import Channel, forked
from planc_runtime.results.known_secrets import SECRETS
from planc_runtime.workloads.fault_state import FaultReader, FaultState
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.unique_counter import UniqueCounter
from planc_vocabulary.additions import Added

_FAULT_POLL = 0.01
_ABORT_TIMEOUT = 10.0
"""Seconds that an aborted process has to return its operations."""


@dataclass
class _ShareResult:
    columns: Columns
    values: UniqueCounter
    processes: UniqueCounter
    overloaded: list[tuple[float, float]]
    added: Counter[Added]
    errors: ErrorSamples
    secrets: set[str]
    load: LoadStats | None = None
    error: tuple[type[PlancError], dict[str, Any]] | None = None
    """The type and attributes of an error, because not every exception survives pickling."""


async def drive_in_processes(
    share: LoadShare,
    parts: int,
    seconds: float | None,
    until: asyncio.Future[float] | None,
    context: EvalContext,
    oplog: OperationLog,
    overload: OverloadMonitor,
) -> LoadStats:
    """Drive a workload from several processes. Their operations go to `OperationLog.unmerged`."""
    oplog.forked.add(share.spec.name)
    async with AsyncExitStack() as stack:
        try:
            channels = [
                await stack.enter_async_context(forked(partial(_work, each, seconds), each.hosts))
                for each in _split(share, parts)
            ]
        except OSError as error:
            message = f"cannot start the processes of {share.spec.name}: {error.strerror}"
            raise CannotRun(message, help="use fewer `processes`") from error
        for channel in channels:
            await _receive(share, channel, oplog, overload)
        await share.wait_for_start()
        with share.reporting():
            return await _coordinate(share, channels, until, context, oplog, overload)


def _split(share: LoadShare, parts: int) -> Iterator[LoadShare]:
    values, processes = share.values.fork(parts), share.processes.fork(parts)
    for part in range(parts):
        yield replace(
            share,
            spec=replace(share.spec, part=part, parts=parts),
            members=share.members[part::parts],
            values=values[part],
            processes=processes[part],
            assignments=None if part else share.assignments,
        )


async def _coordinate(
    share: LoadShare,
    channels: Sequence[Channel],
    until: asyncio.Future[float] | None,
    context: EvalContext,
    oplog: OperationLog,
    overload: OverloadMonitor,
) -> LoadStats:
    def broadcast(*message: object) -> None:
        for channel in channels:
            channel.say(message)

    async def publish_roles() -> None:
        published = None
        while True:
            leaders = {each.node for each in share.endpoints if each.leads and each.leads()}
            replicas = {e.node for e in share.endpoints if e.is_replica and e.is_replica()}
            if (leaders, replicas) != published:
                published = leaders, replicas
                broadcast("roles", leaders, replicas)
            await context.observed()

    async def publish_recoveries(recoveries: Recoveries) -> None:
        while True:
            await recoveries.changed.wait()
            broadcast("recoveries", recoveries.counts, recoveries.retries)

    async def publish_faults(faults: FaultReader) -> None:
        published = None
        while True:
            if (state := faults()) != published:
                published = state
                broadcast("faults", state)
            await asyncio.sleep(_FAULT_POLL)

    if until is not None:
        until.add_done_callback(
            lambda done: None if done.cancelled() else broadcast("until", done.result())
        )
    publishers = [asyncio.create_task(publish_roles())]
    if share.recoveries is not None:
        publishers.append(asyncio.create_task(publish_recoveries(share.recoveries)))
    if share.faults is not None:
        publishers.append(asyncio.create_task(publish_faults(share.faults)))
    if share.assignments is not None:
        share.assignments.listener = lambda each: channels[0].say(("sides", each))
        share.assignments.publish(share.assignments.latest)
    receivers = [
        asyncio.create_task(_receive(share, channel, oplog, overload)) for channel in channels
    ]
    total = LoadStats(share.spec.name)
    try:
        for part in await asyncio.shield(asyncio.gather(*receivers)):
            assert part is not None
            total.add(part)
    finally:
        for publisher in publishers:
            publisher.cancel()
        if share.assignments is not None:
            share.assignments.listener = None
        # The operations completed before an abort are still evidence.
        broadcast("abort")
        await asyncio.wait([*publishers, *receivers], timeout=_ABORT_TIMEOUT)
    return total


async def _receive(
    share: LoadShare, channel: Channel, oplog: OperationLog, overload: OverloadMonitor
) -> LoadStats | None:
    """Wait until a process is ready, or receive its result. Raises the error that ended it."""
    try:
        result: _ShareResult | None = await channel.hear()
    except EOFError:
        raise CannotRun(
            f"a process of the workload {share.spec.name} was killed",
            help="its operations are lost; check whether the host ran out of memory",
        ) from None
    if result is None:
        return None
    oplog.unmerged.append(result.columns)
    overload.spans += result.overloaded
    SECRETS.add_issued(result.secrets)
    share.members[0].client.added.update(result.added)
    if (errors := share.members[0].client.errors) is not None:
        errors.merge(result.errors)
    share.values.merge(result.values)
    share.processes.merge(result.processes)
    if result.error is not None:
        kind, fields = result.error
        error = kind.__new__(kind, fields["message"])
        vars(error).update(fields)
        raise error
    return result.load


# --- in the forked process


async def _work(share: LoadShare, seconds: float | None, channel: Channel) -> None:
    history, overload = History(), OverloadMonitor(share.context.now)
    client = share.members[0].client
    added, errors = client.added, client.errors or ErrorSamples()
    added.clear()  # The parent has the counts from before the fork.
    errors.clear()
    result = _ShareResult(
        history.columns,
        share.values,
        share.processes,
        overload.spans,
        added,
        errors,
        SECRETS.of_scenario,
    )
    leaders: set[str] = set()
    replicas: set[str] = set()
    known = [
        replace(
            each,
            leads=partial(leaders.__contains__, each.node),
            is_replica=each.is_replica and partial(replicas.__contains__, each.node),
        )
        for each in share.endpoints
    ]
    start_signal, until = asyncio.Event(), asyncio.get_running_loop().create_future()
    faults = share.faults() if share.faults else FaultState(False, 0, 0, 0)

    async def drive() -> None:
        own = replace(share, endpoints=known, faults=lambda: faults)
        async with own.connected() as connections:
            channel.say(None)
            await start_signal.wait()
            overload.begin()
            result.load = await own.drive(connections, history, seconds, until)

    async def listen() -> None:
        nonlocal faults
        while True:
            match await channel.hear():
                case "roles", new_leaders, new_replicas:
                    for nodes, new in ((leaders, new_leaders), (replicas, new_replicas)):
                        nodes.clear()
                        nodes.update(new)
                    start_signal.set()
                case "recoveries", counts, retries if share.recoveries is not None:
                    share.recoveries.counts |= counts
                    share.recoveries.retries |= retries
                case "faults", state:
                    faults = state
                case "sides", assignment if share.assignments is not None:
                    share.assignments.publish(assignment)
                case "until", moment:
                    until.set_result(moment)
                case _:
                    return

    driving, listening = asyncio.create_task(drive()), asyncio.create_task(listen())
    await asyncio.wait((driving, listening), return_when=asyncio.FIRST_COMPLETED)
    if driving.done() and (error := driving.exception()):
        error = first_error(error) if isinstance(error, BaseExceptionGroup) else error
        if not isinstance(error, PlancError):
            error = CannotRun(f"a process of the workload {share.spec.name} raised {error!r}")
        result.error = type(error), vars(error)
    driving.cancel()
    channel.say(result)
    # Exiting before the last message arrives could reset the connection and lose the result.
    await listening
