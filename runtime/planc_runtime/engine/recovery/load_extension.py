"""Extension of the loads after their faults, if the strategy of the run asks for that.

A workload runs on in short bursts until each of its operations works. Unlike probes, the bursts
are part of the load, so the checks that follow them know what they have written.
"""

import contextlib
import math
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace

from planc_runtime.engine.calls.source_reader import SourceReader
from planc_runtime.engine.clients.answers import Answer
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.overload.patience import Patience, recovery_bound
from planc_runtime.engine.record.recovery import (
    SILENT_NODES,
    Unserved,
)
from planc_runtime.engine.recovery.circumstances import Circumstances
from planc_runtime.engine.recovery.healing import Healing, WaitReady, wait_for_nodes
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.suspects import (
    LoadEnding,
    Suspect,
    is_served,
    requests_by_operation,
    suspects_by_client,
)
from planc_runtime.engine.scenario_config import ScenarioConfig
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Retries, Schedule
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.statements.run_block import BlockRunner
from planc_runtime.errors import Inconclusive, StepFailed
from planc_runtime.history.operation_kinds import count_requests
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.additions import Added
from planc_vocabulary.recovery_exemptions import Checked
from planc_vocabulary.result_kinds import NODE, OPERATION
lazy from planc_runtime.engine.recovery import messages

_SHORTEST, _BURST, _PAUSE = 3.0, 0.5, 0.2


@dataclass(frozen=True, slots=True)
class Demand:
    """Which operations must work again."""

    only_proven: bool = True
    """False to include those that have never worked."""
    judges_ending: bool = False
    """True if no probes follow, so that errors after a success count here."""
    ignored: Collection[str] = ()
    """The names of the workloads that must not be repeated."""
    judges_silence: bool = False
    """True to include the queries that have never worked if they time out. A wrong one errs."""
    since: float | None = None
    """The time after which each operation must have worked, if that is not the heal."""


@dataclass(frozen=True, slots=True)
class _Problem:
    """A request or a query that still fails."""

    description: str
    clusters: Collection[str]
    suspect: Suspect | None = None
    is_silent: bool = False


def _problem_of(suspect: Suspect) -> _Problem:
    last = suspect.requests[-1]
    text = f"`{last.f}` still ends with {last.error or last.outcome.value}"
    return _Problem(text, [suspect.workload.on.name], suspect, Answer.SILENCE in suspect.answers)


@dataclass(frozen=True, slots=True)
class LoadExtension:
    config: ScenarioConfig
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    circumstances: Circumstances
    retries: Retries
    wait_ready: WaitReady
    blocks: BlockRunner
    sources: SourceReader
    errors: LastingErrors

    async def check(self, demand: Demand) -> None:
        """Repeat the requests that do not work since the faults, and record if one stays so."""
        healings, now = self.circumstances.healings, self.retries.now
        if not (self.circumstances.extends_loads and healings.applied) or self.recorder.has_failed:
            return
        broken = self._broken(demand)
        if not (broken or self._failing_queries(demand)):
            return
        heals = (self._healed_at(healings.of(each.workload.on.name)) for each in broken)
        healed, began = max(heals, default=self._healed_at(Healing(healings.applied, True))), now()
        await wait_for_nodes(healings.topology, self.wait_ready)
        if outage := await self._extend(demand, healed, began):
            if not demand.judges_ending:
                await self._note_refusals(outage, demand)
            self.circumstances.record(outage)

    async def _note_refusals(self, seen: Unserved, demand: Demand) -> None:
        """A history has no statuses, so a probe tells whether all that is left are refusals."""
        probes, broken = self.errors.probes, self._broken(demand)
        if self._failing_queries(demand) or any(Answer.SILENCE in e.answers for e in broken):
            return
        # A request within a flow is repeated by its flow.
        whole = filter(self.errors.requests_like, broken)
        suspects = [replace(each, nodes=probes.sender.nodes(each.workload)) for each in whole]
        outages = await probes.outages(suspects, Schedule(0.0))
        if all(each.refusal for each in outages):
            self.errors.note_refusals(seen, outages)

    async def _extend(self, demand: Demand, healed: float, began: float) -> Unserved | None:
        """Return the first problem that outlasts the bound of its own nodes."""
        healings, retries = self.circumstances.healings, self.retries
        ready, overdue = retries.now(), list[Unserved]()

        def seconds_left(nodes: Collection[ClusterNode], heal: float) -> float:
            return max(_SHORTEST, recovery_bound(healings.size_of(nodes)) - (began - heal))

        async def attempt() -> list[_Problem]:
            sent, problems = retries.now(), await self._try_again(demand)
            for problem in problems:
                nodes = {node for each in problem.clusters for node in healings.system_of(each)}
                faults = [each for each in healings.applied if healings.targets(each, nodes)]
                heal = self._healed_at(Healing(faults or healings.applied, bool(faults)))
                patience = Patience(retries.overload, ready, seconds_left(nodes, heal))
                if not overdue and patience.is_over(sent):
                    overdue.append(self._unserved(problem, heal))
            return problems

        longest = Schedule(seconds_left(healings.topology.nodes(), healed), _PAUSE, _PAUSE)
        lasting = await retries.lasting(attempt, longest, is_final=lambda _: overdue)
        if overdue and not self.recorder.has_failed:
            return overdue[0]
        return self._unserved(lasting[0], healed) if lasting else None

    def _unserved(self, problem: _Problem, healed: float) -> Unserved:
        nodes = self.circumstances.healings.topology.nodes()
        seconds = self.retries.now() - healed
        measured = f"{seconds:.0f} s after the last fault, {problem.description}"
        seen = Unserved(measured, messages.ends_of_logs(nodes))
        asked = [each for each in nodes if each.cluster in problem.clusters]
        if suspect := problem.suspect:
            last = [each for each in asked if each.received(suspect.requests[-1])]
            seen.data[NODE] = next((each.display_name for each in last), "")
            seen.data[OPERATION] = suspect.operation
            asked = last or asked
        if problem.is_silent:
            seen.data[SILENT_NODES] = [each.display_name for each in asked]
        return seen

    def seconds_taken(self, waited_until: float) -> float:
        """Return the time from the last heal until requests stopped failing and the checks held."""
        healed = self._healed_at(Healing(self.circumstances.healings.applied, True))
        loads = {each.name: each for each in self.phases.workloads}
        later = [o for o in self.oplog.history if o.workload in loads and o.invoked >= healed]
        errors = (o.invoked for o in later if not is_served(loads[o.workload], o))
        if (last_error := max(errors, default=None)) is None:
            return max(0.0, waited_until - healed)
        served = (o.completed for o in later if o.invoked > last_error and o.completed)
        return max(min(served, default=last_error), waited_until) - healed

    def _healed_at(self, healing: Healing) -> float:
        """A fault that stays active while the recovery is checked counts from its start."""
        return healing.last_fault if healing.healed_at == math.inf else healing.healed_at

    async def _try_again(self, demand: Demand) -> list[_Problem]:
        """Repeat each broken request, and return those that still fail."""
        earlier = len(self.oplog.history)
        for workload in dict.fromkeys(each.workload for each in self._broken(demand)):
            seconds = _BURST if workload.operations is None else None
            # A workload whose values have run out cannot be repeated.
            with contextlib.suppress(StepFailed, Inconclusive):
                async with self.blocks.block([workload], seconds, None):
                    pass
        probes = self.oplog.history.operations[earlier:]
        self.config.added[Added.RECOVERY_PROBE] += count_requests(probes)
        for query in self._failing_queries(demand):
            await self.sources.read(self.sources.failing[query].step)
        # A rare operation of a mix may not have been sent again.
        errors = [
            _problem_of(each)
            for each in self._broken(demand)
            if each.requests[-1].invoked >= self._healed_at(self._healing_of(each))
        ]
        everywhere = self.circumstances.healings.topology.clusters
        queries = (self.sources.failing[each] for each in self._failing_queries(demand))
        errors += [
            _Problem(each.reason, each.clusters or everywhere, None, each.is_silent)
            for each in queries
        ]
        return [] if self.recorder.has_failed else errors

    def _broken(self, demand: Demand) -> list[Suspect]:
        """Return the operations that do not work since the heal or a time."""
        suspects = suspects_by_client(self.oplog.history, self._required(demand))
        broken = (e for e in suspects if not self._is_used_up(e) and self._is_broken(e, demand))
        return [each for each in broken if not self.errors.is_allowed(each)]

    def _is_used_up(self, suspect: Suspect) -> bool:
        """Only the probes that follow can see whether it still gets its usual refusal."""
        client, name = suspect.workload.client, suspect.workload.name
        refused = (each.operation for each in self.config.usual_refusals if each.workload == name)
        return any(suspect.operation in client.operations_within(each) for each in refused)

    def _is_broken(self, suspect: Suspect, demand: Demand) -> bool:
        healing, workload = self._healing_of(suspect), suspect.workload
        if demand.only_proven and not suspect.has_worked_between(-math.inf, healing.last_fault):
            return False
        since = self._healed_at(healing) if demand.since is None else demand.since
        if not suspect.has_worked_between(since, math.inf):
            return True
        if not (demand.judges_ending and suspect.ends_badly):
            return False
        requests = requests_by_operation(self.oplog.history, workload)
        operations = LoadEnding(workload, healing, [], requests).operations()
        return any(each.operation == suspect.operation and each.ends_badly for each in operations)

    def _healing_of(self, suspect: Suspect) -> Healing:
        return self.circumstances.healings.of(suspect.workload.on.name)

    def _required(self, demand: Demand) -> Sequence[Workload]:
        wanted = (e for e in dict.fromkeys(self.phases.workloads) if e.name not in demand.ignored)
        return [e for e in wanted if self._reaches_server(e) and not self._is_excused(e.on.name)]

    def _reaches_server(self, workload: Workload) -> bool:
        """A follower may refuse every request, so only probes, which try each node, can judge."""
        nodes = self.circumstances.healings.topology.nodes_of(workload.on.name)
        has_leader = len(nodes) > 1 and any("leader" in each.service.roles for each in nodes)
        return not has_leader or (workload.client.route == "leader" and workload.nodes is None)

    def _is_excused(self, cluster: str) -> bool:
        nodes = self.circumstances.healings.topology.nodes_of(cluster)
        upstream = self.circumstances.of_nodes(nodes, Checked.EXTENDED_LOAD, with_workers=True)
        return self.circumstances.skips(upstream, cluster)

    def _failing_queries(self, demand: Demand) -> list[str]:
        return [
            query
            for query, failing in self.sources.failing.items()
            if query in self.sources.answered
            or not demand.only_proven
            or (failing.is_silent and demand.judges_silence)
            if not any(
                map(
                    self._is_excused,
                    failing.clusters or self.circumstances.healings.topology.clusters,
                )
            )
        ]
