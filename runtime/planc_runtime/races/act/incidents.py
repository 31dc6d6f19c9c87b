"""The sending of a write, so that it meets an incident at the moment that can do the most harm."""

import asyncio
from abc import ABC
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from planc_runtime.databases.contents import DatabaseError
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.errors import StepFailed
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.declarations.requests import Command, Http
from planc_runtime.races.act.injection import Incidents
from planc_runtime.races.act.job_claims import BusyMoment, begun_job_matcher
from planc_runtime.races.act.routine import Calls, Disturbance
from planc_runtime.races.judge.case import OUTAGE
from planc_runtime.races.judge.incidents import RECOVERY_TIME
from planc_runtime.races.record.calls import Start, StudiedCall
from planc_runtime.races.record.points import Point, commits_of_records, points_of
from planc_runtime.races.record.runs import Run
from planc_runtime.races.record.trials import BlockIncident, Needless, Void
from planc_runtime.races.stack.stages import Stage, StagedRun
from planc_runtime.races.study.serial_runs import Runner
from planc_vocabulary.overlaps import Incident

_ISOLATION = 3.0
"""The same for lost packets, which a caller notices only by its timeout."""
_MARGIN = 0.1
_SHORTEST_START = 2.0
"""The least seconds that a service gets to start if nothing shows how far it is."""
_POLL = 0.1


@dataclass(frozen=True, slots=True)
class UnderIncident(Disturbance, ABC):
    """`stage` has been restored already, because a cache may have to be filled there."""

    incidents: Incidents
    incident: BlockIncident
    whole: Run
    """A run of the write without a fault."""
    stage: Stage
    starts: int
    """See `SessionState`."""

    @property
    def nodes(self) -> list[ClusterNode]:
        return self.incidents.nodes_of(self.incident)

    @property
    def entry(self) -> StudiedCall:
        return self.whole.writes[0].entry

    def is_acknowledged(self, call: asyncio.Task[Reply]) -> bool:
        return call.done() and self.entry.acknowledgement.matches(call.result())

    async def restore(self, runner: Runner, start: Start) -> Stage:
        return self.stage

    async def finish(self, calls: Calls) -> StagedRun:
        """A database without a readiness probe may still be starting. Raises StepFailed."""
        observer = calls.observer
        if calls.seen.miss:
            return await calls.conclude()
        if self.starts != self.incidents.services.starts:
            await calls.runner.sender.close()
        deadline = observer.now() + RECOVERY_TIME
        while observer.now() < deadline:
            with suppress(DatabaseError):
                await observer.databases.read()
                break
            await asyncio.sleep(_POLL)
        run = await calls.conclude({statement.connection for statement in observer.statements})
        if gone := sorted(self.stage.contents.keys() - run.tables):
            raise StepFailed(
                f"after `{self.incident.text}`, the table {gone[0]} is gone with all of its rows",
                help="keep the files of the database in a volume",
            )
        return run


@dataclass(frozen=True, slots=True)
class Stall(UnderIncident):
    seconds: float

    async def apply(self, calls: Calls) -> None:
        now = calls.observer.now
        async with self.incidents.paused(self.nodes):
            began, call = now(), calls.send(0)
            await asyncio.wait([call], timeout=self.seconds)
            has_failed = call.done() and not self.is_acknowledged(call)
            calls.note(meets_fault=True, failed_after=now() - began if has_failed else None)
        await call
        # An attempt that the service has given up may still be on its way, and start a second job.
        await asyncio.sleep(2 * _MARGIN + self.whole.duration + self.entry.late.seconds)


@dataclass(frozen=True, slots=True)
class Isolation(UnderIncident):
    async def apply(self, calls: Calls) -> None:
        calls.note(meets_fault=True)
        async with self.incidents.isolated(self.nodes) as reset_connections:
            call = calls.send(0)
            await asyncio.wait([call], timeout=_ISOLATION + self.whole.duration)
            await asyncio.sleep(_MARGIN)  # A service may empty its cache after it has answered.
            await reset_connections()
            await asyncio.wait([call], timeout=OUTAGE)


@dataclass(frozen=True, slots=True)
class Outage(UnderIncident):
    starts_service: bool
    """Whether the service crashes and starts again while the nodes are down."""

    async def apply(self, calls: Calls) -> None:
        """A service that acknowledges a write without its database has it only in memory."""
        services, nodes = self.incidents.services, self.nodes
        calls.note(meets_fault=True)
        await self.incidents.stop(nodes)
        await asyncio.wait([call := calls.send(0)], timeout=OUTAGE + self.whole.duration)
        is_database = any(node.machine in services.sql_servers for node in nodes)
        crashed = []
        if self.starts_service or (is_database and self.is_acknowledged(call)):
            crashed = [node for node in self.incidents.mortal_for(self.entry) if node not in nodes]
            await self.incidents.crash(crashed)
        if crashed and self.starts_service:
            await self._start_alone(crashed)
            crashed = []
        await services.restart(nodes)
        await services.restart_in_order(crashed)

    async def _start_alone(self, nodes: Sequence[ClusterNode]) -> None:
        """Start nodes, and let them get far enough to miss a server that is down."""
        for node in nodes:
            await node.start()
        starts = {node: node.starts for node in nodes}
        with suppress(TimeoutError):
            longest = max(_SHORTEST_START, 1.2 * self.incidents.services.longest_start)
            async with asyncio.timeout(longest):
                for node in nodes:
                    while node.running and node.starts == starts[node]:
                        if await self._is_serving(node):
                            break
                        await asyncio.sleep(2 * _MARGIN)
                # A service may connect in the background.
                await asyncio.sleep(OUTAGE / 2)

    async def _is_serving(self, node: ClusterNode) -> bool:
        """A server may open its port before it loads its code, so only an answer counts."""
        services, call, ready = (
            self.incidents.services,
            self.stage.call_of(self.entry),
            node.service.ready,
        )
        if list(call.nodes) == [node]:
            return await services.has_free_worker(call)
        has_probe = ready is not None and isinstance(ready.probe, Http | Command)
        return has_probe and await services.waiter.readiness.passes_probe(node)


@dataclass(frozen=True, slots=True)
class EndAfterAnswer(UnderIncident):
    """The nodes crash or are replaced."""

    is_thorough: bool

    async def apply(self, calls: Calls) -> None:
        """The end is needless if the answer waits for the last commit, which none can precede."""
        point = None if self.is_thorough else self._before_last_commit()
        hold = await calls.hold(point.matcher()) if point else None
        await asyncio.wait([call := calls.send(0)], timeout=_MARGIN + 2 * self.whole.duration)
        is_early = call.done() if hold else self._commits_late()
        if hold and not is_early:
            await calls.release(hold)
        if not self.entry.acknowledgement.matches(await call):
            raise Void
        if not (self.is_thorough or is_early or self.entry.late.tables):
            raise Needless
        if self.incident.kind is Incident.UPGRADE:
            await self.incidents.upgrade(self.incident)
        else:
            await self.incidents.crash(self.nodes)
        await calls.obstacles.aclose()
        await self.incidents.services.restart(self.nodes)

    def _before_last_commit(self) -> Point | None:
        machines = self.incident.machines
        points = [e for e in points_of(self.whole.trace) if e.statement.sender in machines]
        if not (commits := list(commits_of_records(points, self.entry))):
            return None
        earlier, connection = points[: points.index(commits[-1])], commits[-1].statement.connection
        return next((e for e in reversed(earlier) if e.statement.connection == connection), None)

    def _commits_late(self) -> bool:
        whole, workers = self.whole, self.incidents.services.workers
        own = (each for each in whole.trace if each.sender not in workers)
        return not whole.trace or any(e.commits and e.time > whole.answered for e in own)


@dataclass(frozen=True, slots=True)
class StopOfBusyWorker(UnderIncident):
    """Nothing holds the worker, so that the signal interrupts the job's own code."""

    moment: BusyMoment

    async def apply(self, calls: Calls) -> None:
        hold = await calls.hold(self.moment.is_claim) if self.moment.is_claim else None
        call = calls.send(0)
        with suppress(TimeoutError):
            async with asyncio.timeout(self.whole.duration + self.entry.late.limit):
                await (hold.reached() if hold else asyncio.shield(call))
        await calls.obstacles.aclose()
        await asyncio.sleep(self.moment.delay)
        await self.incidents.stop(self.nodes)
        await self.incidents.services.restart(self.nodes)


@dataclass(frozen=True, slots=True)
class EndInJob(UnderIncident):
    """A worker is ended that has taken the job, and has not done it yet.

    One that claims the job in a table is held right afterwards. Any other gets it from a broker,
    and is kept from its database.
    """

    async def apply(self, calls: Calls) -> None:
        incidents, job, duration = self.incidents, self.entry.late, self.whole.duration
        is_crash, reset_connections = self.incident.kind is Incident.CRASH, None
        taken: asyncio.Future[SqlStatement]
        ledger = calls.runner.session.ledger
        if has_begun := begun_job_matcher(self.whole, self.incident.machines, ledger):
            hold = await calls.hold(has_begun)
            taken, seconds = asyncio.ensure_future(hold.reached()), job.limit
        else:
            if incidents.can_isolate:
                cut = incidents.isolated(self.nodes, incidents.services.sql_servers)
                reset_connections = await calls.obstacles.enter_async_context(cut)
            # Nothing shows when it takes the job, so this waits for longer than a job takes.
            taken, seconds = asyncio.Future(), 3 * _MARGIN + 1.5 * job.seconds
        calls.obstacles.callback(taken.cancel)
        # The answer may wait for the job, so it cannot always come before the end.
        call = calls.send(0)
        await asyncio.wait([taken], timeout=duration + seconds)
        await asyncio.wait([call], timeout=OUTAGE + duration)
        ending = asyncio.create_task((incidents.crash if is_crash else incidents.stop)(self.nodes))
        # A worker may react to its stop signal by finishing the job, so it must get on.
        await asyncio.wait([ending], timeout=None if is_crash else OUTAGE)
        if reset_connections and ending.done():
            await reset_connections()
        await calls.obstacles.aclose()
        await ending
        await incidents.services.restart(self.nodes)
