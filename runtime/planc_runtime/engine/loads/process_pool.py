"""Pool of forked processes that share one workload.

Each process reports that it is ready, waits for the start signal, and returns its operations at the
end. In between it receives only the current leaders and the time to stop.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator, Sequence
from contextlib import AsyncExitStack
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from planc_runtime.engine.loads.load_worker import LoadWorker
from planc_runtime.engine.overload.detector import OverloadMonitor
from planc_runtime.engine.state.eval_context import EvalContext
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.task_groups import first_error
from planc_runtime.errors import CannotRun, PlancError
from planc_runtime.history.columnar_buffer import Columns
from planc_runtime.history.history import History
from planc_runtime.linux.forked_worker import Channel, forked
from planc_runtime.workloads.load_client import LoadStats
from planc_runtime.workloads.unique_counter import UniqueCounter

_ABORT_TIMEOUT = 10.0
"""Seconds that an aborted process has to return its operations."""


@dataclass
class _WorkerResult:
    columns: Columns
    values: UniqueCounter
    processes: UniqueCounter
    strained: list[tuple[float, float]]
    load: LoadStats | None = None
    trouble: tuple[type[PlancError], dict[str, Any]] | None = None
    """The type and attributes of an error, because not every exception survives pickling."""


async def drive_in_processes(
    crew: LoadWorker,
    parts: int,
    seconds: float | None,
    until: asyncio.Future[float] | None,
    context: EvalContext,
    oplog: OperationLog,
    overload: OverloadMonitor,
) -> LoadStats:
    """Drive a workload from several processes. Their operations go to `OperationLog.unmerged`."""
    async with AsyncExitStack() as stack:
        try:
            channels = [
                await stack.enter_async_context(forked(partial(_work, each, seconds), each.hosts))
                for each in _split(crew, parts)
            ]
        except OSError as error:
            said = f"cannot start the processes of {crew.spec.name}: {error.strerror}"
            raise CannotRun(said, help="use fewer `processes`") from error
        for channel in channels:
            await _receive(crew, channel, oplog, overload)
        with crew.told():
            return await _coordinate(crew, channels, until, context, oplog, overload)


def _split(crew: LoadWorker, parts: int) -> Iterator[LoadWorker]:
    values, processes = crew.values.fork(parts), crew.processes.fork(parts)
    for part in range(parts):
        yield replace(
            crew,
            spec=replace(crew.spec, part=part, parts=parts),
            members=crew.members[part::parts],
            values=values[part],
            processes=processes[part],
        )


async def _coordinate(
    crew: LoadWorker,
    channels: Sequence[Channel],
    until: asyncio.Future[float] | None,
    context: EvalContext,
    oplog: OperationLog,
    overload: OverloadMonitor,
) -> LoadStats:
    def say(*message: object) -> None:
        for channel in channels:
            channel.say(message)

    async def tell_leaders() -> None:
        told = None
        while True:
            leading = {each.node for each in crew.endpoints if each.leads and each.leads()}
            if leading != told:
                say("leaders", told := leading)
            await context.observed()

    if until is not None:
        until.add_done_callback(
            lambda done: None if done.cancelled() else say("until", done.result())
        )
    telling = asyncio.create_task(tell_leaders())
    hearing = [
        asyncio.create_task(_receive(crew, channel, oplog, overload)) for channel in channels
    ]
    whole = LoadStats(crew.spec.name)
    try:
        for part in await asyncio.shield(asyncio.gather(*hearing)):
            assert part is not None
            whole.add(part)
    finally:
        telling.cancel()
        # The operations completed before an abort are still evidence.
        say("abort")
        await asyncio.wait([telling, *hearing], timeout=_ABORT_TIMEOUT)
    return whole


async def _receive(
    crew: LoadWorker, channel: Channel, oplog: OperationLog, overload: OverloadMonitor
) -> LoadStats | None:
    """Wait until a process is ready, or receive its result. Raises the error that ended it."""
    try:
        handed: _WorkerResult | None = await channel.hear()
    except EOFError:
        raise CannotRun(
            f"a process of the workload {crew.spec.name} was killed",
            help="its operations are lost; check whether the host ran out of memory",
        ) from None
    if handed is None:
        return None
    oplog.unmerged.append(handed.columns)
    overload.spans += handed.strained
    crew.values.merge(handed.values)
    crew.processes.merge(handed.processes)
    if handed.trouble is not None:
        kind, fields = handed.trouble
        trouble = kind.__new__(kind, fields["message"])
        vars(trouble).update(fields)
        raise trouble
    return handed.load


# --- in the forked process


async def _work(crew: LoadWorker, seconds: float | None, channel: Channel) -> None:
    history, strain = History(), OverloadMonitor(crew.context.now)
    handed = _WorkerResult(history.columns, crew.values, crew.processes, strain.spans)
    leading: set[str] = set()
    known = [replace(each, leads=partial(leading.__contains__, each.node))
             for each in crew.endpoints]  # fmt: skip
    go, until = asyncio.Event(), asyncio.get_running_loop().create_future()

    async def drive() -> None:
        async with replace(crew, endpoints=known).connected() as connections:
            channel.say(None)
            await go.wait()
            strain.begin()
            handed.load = await crew.drive(connections, history, seconds, until)

    async def listen() -> None:
        while True:
            match await channel.hear():
                case "leaders", nodes:
                    leading.clear()
                    leading.update(nodes)
                    go.set()
                case "until", moment:
                    until.set_result(moment)
                case _:
                    return

    driving, listening = asyncio.create_task(drive()), asyncio.create_task(listen())
    await asyncio.wait((driving, listening), return_when=asyncio.FIRST_COMPLETED)
    if driving.done() and (trouble := driving.exception()):
        trouble = first_error(trouble) if isinstance(trouble, BaseExceptionGroup) else trouble
        if not isinstance(trouble, PlancError):
            trouble = CannotRun(f"a process of the workload {crew.spec.name} raised {trouble!r}")
        handed.trouble = type(trouble), vars(trouble)
    driving.cancel()
    channel.say(handed)
    # Exiting before the last message arrives could reset the connection and lose the result.
    await listening
