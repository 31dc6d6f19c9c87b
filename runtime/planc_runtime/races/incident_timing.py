"""The sending of a write, so that it meets an incident at the moment that can do the most harm."""

import asyncio
from collections.abc import Sequence
from contextlib import AsyncExitStack, suppress
from dataclasses import dataclass

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.sql_statements import SqlStatement
from planc_runtime.plan.declarations.requests import Command, Http
from planc_runtime.plan.statements.upgrades import Upgrade
from planc_runtime.races.incidents import Incidents
from planc_runtime.races.job_claims import BusyMoment, begun_job_matcher
from planc_runtime.races.points import Point, commits_of_records, points_of
from planc_runtime.races.runs import Run, Runner
from planc_runtime.races.stages import Stage, StudiedCall
from planc_runtime.races.stops import Stop
from planc_runtime.races.trials import Needless, Trial, Void
from planc_vocabulary.overlaps import Incident

OUTAGE = 1.0
"""The most seconds for which an outage awaits the answer to its write."""
_ISOLATION = 3.0
"""The same for lost packets, which a caller notices only by its timeout."""
_MARGIN = 0.1
_SHORTEST_START = 2.0
"""The least seconds that a service gets to start if nothing shows how far it is."""


@dataclass(frozen=True, slots=True)
class IncidentTiming:
    """It serves one attempt. `whole` is a run of the write without a fault."""

    runner: Runner
    incidents: Incidents
    whole: Run
    stage: Stage
    nodes: Sequence[ClusterNode]

    @property
    def _entry(self) -> StudiedCall:
        return self.whole.writes[0].entry

    @property
    def _duration(self) -> float:
        return self.whole.answered - self.whole.began

    def _send(self) -> asyncio.Task[Reply]:
        return asyncio.create_task(self.runner.send(self.stage, self.whole.writes[0]))

    def _is_acknowledged(self, call: asyncio.Task[Reply]) -> bool:
        return call.done() and self._entry.acknowledgement.matches(call.result())

    async def in_stall(self, seconds: float) -> tuple[Reply, float | None]:
        """Also return after how many seconds the write has failed, if the stall still lasted."""
        now = self.runner.observer.now
        async with self.incidents.paused(self.nodes):
            began, call = now(), self._send()
            await asyncio.wait([call], timeout=seconds)
            has_failed = call.done() and not self._is_acknowledged(call)
            failed_after = now() - began if has_failed else None
        reply = await call
        # An attempt that the service has given up may still be on its way, and start a second job.
        await asyncio.sleep(2 * _MARGIN + self._duration + self._entry.late.seconds)
        return reply, failed_after

    async def in_isolation(self) -> Reply:
        async with self.incidents.isolated(self.nodes) as reset_connections:
            call = self._send()
            await asyncio.wait([call], timeout=_ISOLATION + self._duration)
            await asyncio.sleep(_MARGIN)  # A service may empty its cache after it has answered.
            await reset_connections()
            await asyncio.wait([call], timeout=OUTAGE)
        return await call

    async def in_outage(self, trial: Trial) -> Reply:
        """A service that acknowledges a write without its database has it only in memory."""
        services, nodes = self.incidents.services, self.nodes
        await self.incidents.stop(nodes)
        call = self._send()
        await asyncio.wait([call], timeout=OUTAGE + self._duration)
        is_database = any(node.machine in services.sql_servers for node in nodes)
        crashed = []
        if trial.is_thorough or (is_database and self._is_acknowledged(call)):
            crashed = [node for node in self.incidents.mortal_for(self._entry) if node not in nodes]
            await self.incidents.crash(crashed)
        if crashed and trial.is_thorough:
            await self._start_alone(crashed)
            crashed = []
        await services.restart(nodes)
        await services.restart_in_order(crashed)
        return await call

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
        services, call, ready = self.incidents.services, self._entry.call, node.service.ready
        if list(call.nodes) == [node]:
            return await services.has_free_worker(call)
        has_probe = ready is not None and isinstance(ready.probe, Http | Command)
        return has_probe and await services.waiter.readiness.passes_probe(node)

    async def before_end(self, trial: Trial) -> Stop:
        """The end is needless if the answer waits for the last commit, which none can precede."""
        watch = self.runner.observer.watch
        point = None if trial.is_thorough else self._before_last_commit()
        hold = await watch.hold(point.matcher()) if watch and point else None
        call = self._send()
        try:
            await asyncio.wait([call], timeout=_MARGIN + 2 * self._duration)
            is_early = call.done() if hold else self._commits_late()
            if hold and not is_early:
                await hold.release()
            if not self._entry.acknowledgement.matches(reply := await call):
                return Stop(reply, miss=Void())
            if not (trial.is_thorough or is_early or self._entry.late.tables):
                return Stop(reply, miss=Needless())
            if isinstance(trial.incident, Upgrade):
                await self.incidents.replace(self.nodes, trial.incident)
            else:
                await self.incidents.crash(self.nodes)
        finally:
            if hold:
                await hold.release()
        await self.incidents.services.restart(self.nodes)
        return Stop(reply)

    def _before_last_commit(self) -> Point | None:
        machines = {node.machine for node in self.nodes}
        points = [e for e in points_of(self.whole.trace) if e.statement.sender in machines]
        if not (commits := list(commits_of_records(points, self._entry))):
            return None
        earlier, connection = points[: points.index(commits[-1])], commits[-1].statement.connection
        return next((e for e in reversed(earlier) if e.statement.connection == connection), None)

    def _commits_late(self) -> bool:
        whole, workers = self.whole, self.incidents.services.workers
        own = (each for each in whole.trace if each.sender not in workers)
        return not whole.trace or any(e.commits and e.time > whole.answered for e in own)

    async def before_stop_at(self, moment: BusyMoment) -> Reply:
        """Stop a worker that nothing holds, so that the signal interrupts the job's own code."""
        watch, limit = self.runner.observer.watch, self._duration + self._entry.late.limit
        hold = await watch.hold(moment.is_claim) if watch and moment.is_claim else None
        call = self._send()
        try:
            with suppress(TimeoutError):
                async with asyncio.timeout(limit):
                    await (hold.reached() if hold else asyncio.shield(call))
        finally:
            if hold:
                await hold.release()
        await asyncio.sleep(moment.delay)
        await self.incidents.stop(self.nodes)
        await self.incidents.services.restart(self.nodes)
        return await call

    async def before_end_in_job(self, kind: str) -> Reply:
        """End a worker that has taken the job, and has not done it yet.

        One that claims the job in a table is held right afterwards. Any other gets it from a
        broker, and is kept from its database.
        """
        incidents, job, watch = self.incidents, self._entry.late, self.runner.observer.watch
        machines = {node.machine for node in self.nodes}
        has_begun = begun_job_matcher(self.whole, machines, self.runner.session.ledger)
        reset_connections = None
        taken: asyncio.Future[SqlStatement]
        async with AsyncExitStack() as obstacle:
            if watch and has_begun:
                hold = await watch.hold(has_begun)
                obstacle.push_async_callback(hold.release)
                taken, seconds = asyncio.ensure_future(hold.reached()), job.limit
            else:
                if incidents.can_isolate:
                    cut = incidents.isolated(self.nodes, incidents.services.sql_servers)
                    reset_connections = await obstacle.enter_async_context(cut)
                # Nothing shows when it takes the job, so this waits for longer than a job takes.
                taken, seconds = asyncio.Future(), 3 * _MARGIN + 1.5 * job.seconds
            obstacle.callback(taken.cancel)
            # The answer may wait for the job, so it cannot always come before the end.
            call = self._send()
            await asyncio.wait([taken], timeout=self._duration + seconds)
            await asyncio.wait([call], timeout=OUTAGE + self._duration)
            end = incidents.crash if kind == Incident.CRASH else incidents.stop
            ending = asyncio.create_task(end(self.nodes))
            # A worker may react to its stop signal by finishing the job, so it must get on.
            await asyncio.wait([ending], timeout=None if kind == Incident.CRASH else OUTAGE)
            if reset_connections and ending.done():
                await reset_connections()
        await ending
        await incidents.services.restart(self.nodes)
        return await call
