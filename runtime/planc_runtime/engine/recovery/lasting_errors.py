"""The implicit expectation that each operation of a load works when the run ends.

Errors violate no property of a history, so every check may pass on a store that a crash has ruined.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from planc_runtime.engine.clients.answers import (
    Answer,
    depends_on_state,
    is_read_only,
    may_block,
)
from planc_runtime.engine.judge.exemptions import excuse_for_stress_run, exemption
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.overload.patience import Patience
from planc_runtime.engine.record.recovery import (
    IS_REFUSAL,
    SILENT_NODES,
    UNRECOVERED,
    LaterRestart,
    ProbeReply,
    Situation,
    SuspectOperation,
    Unserved,
)
from planc_runtime.engine.recovery.circumstances import (
    Circumstances,
    later_restart,
)
from planc_runtime.engine.recovery.healing import WaitReady
from planc_runtime.engine.recovery.probes import Outage, Probes
from planc_runtime.engine.recovery.suspects import (
    LoadEnding,
    Suspect,
    UnfinishedOutage,
    is_declined,
    is_served,
    requests_by_operation,
    unfinished_outages,
)
from planc_runtime.engine.recovery.tolerance import ANY_SERVICE, FEWEST, ONE_SUCCESS, Tolerance
from planc_runtime.engine.scenario_config import RefusedLoad
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.retries import Schedule
from planc_runtime.errors import CannotRun
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import is_probe
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Workload
from planc_vocabulary.scenario_runs import Run
lazy from planc_runtime.engine.recovery import messages
lazy from planc_runtime.engine.recovery.damaged_keys import damaged_keys
lazy from planc_runtime.engine.recovery.declared_bound import outages_beyond
lazy from planc_runtime.engine.recovery.unwritable_keys import unwritable_keys

_Finding = tuple[Suspect, Unserved]
_MOST_SHARED = 0.75
"""The part of the patience that earlier waits can use up. They have sent other requests."""
_SLACK = 3.0
"""Seconds by which two recoveries of a healthy service may differ, as with a second election."""


@dataclass(frozen=True, slots=True)
class LastingErrors:
    recorder: Recorder
    oplog: OperationLog
    circumstances: Circumstances
    probes: Probes
    wait_ready: WaitReady

    async def check(self, workloads: Sequence[Workload]) -> list[LoadEnding]:
        """Record the outage of each workload that has not recovered, and is not exempt.

        Return the requests to the nodes that had to recover.
        """
        endings = [ending for each in workloads if (ending := self._ending(each))]
        await self.probe({each: list(self._suspects(each)) for each in endings})
        return endings

    async def probe(self, suspects: Mapping[LoadEnding, Sequence[Suspect]]) -> None:
        """Probe the suspects of some workloads, and record the outages that last."""
        endings, began = list(suspects), self.probes.retries.now()
        for ending in suspects:
            if found := await self._without_waiting(ending, suspects[ending]):
                self.record(*found)
                endings.remove(ending)
        if self.is_wait_useless:
            for ending in endings:
                healed = ending.healing.healed_at
                seen = (messages.errors_after(each, healed) for each in suspects[ending])
                self.recorder.remark(*next(filter(None, seen), []))
            return
        everyone = [*suspects[ending] for ending in endings]
        self.recorder.notes.awaited |= {each.workload.name for each in everyone if each.ends_badly}
        schedule, since = self.probes.retries.default, self._awaited_since(everyone, began)
        followers = {e for ending in endings for e in suspects[ending] if ending.may_follow(e)}
        outages = await self.probes.outages(
            everyone,
            schedule,
            since=since,
            is_final=lambda outage: outage.suspect in followers or self._is_exempt(outage),
        )
        outages = await self._after_slow_starts(outages)
        for ending in endings:
            own = [each for each in outages if each.suspect.workload is ending.workload]
            if found := self._lasting(ending, own) or self._before_restarts(ending):
                self.record(*found)

    # --- how long to wait ---

    @property
    def is_wait_useless(self) -> bool:
        """No wait can change the verdict of a run that has failed, or has deferred an outage."""
        return self.recorder.is_decided or bool(self.recorder.notes.deferred)

    async def _without_waiting(
        self, ending: LoadEnding, suspects: Sequence[Suspect]
    ) -> _Finding | None:
        """Return an outage that the plan's own bound or the stress run has already condemned."""
        if not suspects or self.is_wait_useless:
            return None
        changed = self.circumstances.phases.last_change
        bounds = (each for each in self.recorder.notes.recovery_bounds if each.judged_at >= changed)
        for bound in sorted(bounds, key=lambda each: each.seconds):
            outages = await outages_beyond(bound, ending, suspects, self.probes)
            if found := self._lasting(ending, outages):
                if is_stress_run := self.recorder.summary.run is Run.STRESS:
                    self.recorder.notes.deferred.add(ending.workload.name)
                limit = bound.line, bound.seconds
                return found[0], replace(found[1], bound=limit, is_stress_run=is_stress_run)
        earlier = self.circumstances.config.earlier_outages - self.recorder.notes.outages.keys()
        known = [each for each in suspects if (each.workload.name, each.operation) in earlier]
        if found := self._lasting(ending, await self.probes.outages(known, Schedule(0.0))):
            return found[0], replace(found[1], follows_stress_run=True)
        return None

    def _awaited_since(self, suspects: Sequence[Suspect], began: float) -> float:
        """Count the earlier waits for the same outage, but only in a run that cannot pass."""
        if not self.recorder.has_open_check:
            return self.probes.retries.now()
        waits = (self.circumstances.phases.waited_in_vain(e.workload.on.name) for e in suspects)
        longest = _MOST_SHARED * self.probes.retries.default.seconds
        return max(began - min(waits, default=0.0), self.probes.retries.now() - longest)

    def _is_exempt(self, outage: Outage) -> bool:
        """A node, or one that it uses, can exit while it is probed."""
        suspect = outage.suspect
        if outage.refusal in self.circumstances.config.usual_refusals or outage.is_due_to_state:
            return True
        upstream = (self.circumstances.of_load(suspect.workload, each) for each in suspect.nodes)
        return all(map(exemption, upstream))

    async def _after_slow_starts(self, outages: list[Outage]) -> list[Outage]:
        """A node that does not listen yet gets the time that the plan allows for its start."""
        closed = (e.node for e in outages if e.reply.reply_class is ReplyClass.CONNECTION_REFUSED)
        if not (starting := [each for each in dict.fromkeys(closed) if each.running]):
            return outages
        with suppress(CannotRun):
            for node in starting:
                await self.wait_ready(node)
            return await self.probes.outages([each.suspect for each in outages], Schedule(0.0))
        return outages

    # --- what must work ---

    def total_outages(self, workloads: Sequence[Workload]) -> dict[LoadEnding, list[Suspect]]:
        """Return the operations that no node has served lately. One success clears each."""
        found, absent = {}, self.circumstances.absent
        for workload in workloads:
            nodes = [each for each in self.probes.sender.nodes(workload) if each not in absent]
            situations: list[Situation] = [self.circumstances.of_allowances(workload, None)]
            situations += (self.circumstances.of_load(workload, each) for each in nodes)
            if exempt := next(filter(exemption, situations), None):
                self._leave_out(workload, exempt, workload.on.name)
                continue
            requests = requests_by_operation(self.oplog.history, workload)
            healing = self.circumstances.healings.of(workload.on.name)
            ending = LoadEnding(workload, healing, nodes, requests)
            operations = [replace(each, tolerance=ANY_SERVICE) for each in ending.operations()]
            works = any(not each.ends_badly for each in operations)
            found[ending] = [
                replace(each, nodes=nodes, tolerance=ONE_SUCCESS)
                for each in operations
                if each.ends_badly and (each.has_worked or absent)
                if not self._is_excused(each, ending, others_work=works)
            ]
        return found

    def _ending(self, workload: Workload) -> LoadEnding | None:
        """Return the requests of a workload to the nodes that must serve it again, if any."""
        cluster, nodes = workload.on.name, self.probes.sender.nodes(workload)
        allowed = self.circumstances.of_allowances(workload, None)
        situations: dict[ClusterNode, Situation] = {
            each: allowed if exemption(allowed) else self.circumstances.of_load(workload, each)
            for each in nodes
        }
        excuses = {node: exemption(each) for node, each in situations.items()}
        required = [each for each in nodes if not excuses[each]]
        is_judged = workload.name in self.recorder.notes.judged_by_majority
        whole = f"single nodes and keys of {cluster}" if is_judged else cluster
        for excuse in dict.fromkeys(filter(None, excuses.values())):
            alike = [each for each in nodes if excuses[each] == excuse]
            names = ", ".join(each.display_name for each in alike)
            self._leave_out(workload, situations[alike[0]], names if required else whole)
        if not required:
            return None
        requests = requests_by_operation(self.oplog.history, workload)
        if is_part := len(required) < len(nodes):
            own = {n: [o for o in e if _is_at(o.node, required)] for n, e in requests.items()}
            requests = {name: each for name, each in own.items() if each}
        return LoadEnding(
            workload, self.circumstances.healings.of(cluster), required, requests, is_part
        )

    def _suspects(self, ending: LoadEnding) -> Iterator[Suspect]:
        operations = list(ending.operations())
        proven = [each for each in operations if each.has_worked]
        # A load that ends during a fault says nothing against any of its operations.
        is_cut_off = all(e.requests[-1].invoked < ending.healing.healed_at for e in proven)
        works = any(not each.ends_badly for each in proven) or (is_cut_off and len(proven) > 1)
        found = [
            each
            for whole in operations
            for each in self._on_probation([whole, *ending.by_node(whole)], ending)
            if each.ends_badly
            or each.ends_declined
            or each.has_relapsed
            or ending.finds_nothing(each)
            if not self._is_excused(each, ending, others_work=works)
        ]
        yield from found
        yield from self._on_probation(self._samples(proven, ending, others_work=works), ending)
        yield from self._unproven(proven, ending, others_work=works)
        history = self.oplog.history
        late = (o for o in history if o.invoked >= ending.recent)
        has_failures = not all(is_served(ending.workload, each) for each in late)
        keys = damaged_keys(history, ending) if has_failures else []
        # No fault is to blame for a key if the read has failed for all keys from the start.
        broken = {each.operation for each in operations if ending.has_always_failed(each)}
        keys = [each for each in keys if each.operation not in broken]
        if keys and not self._is_excused(keys[0], ending, others_work=works):
            yield from keys
        yield from self._unwritable(proven, ending, others_work=works)

    def _unwritable(
        self, proven: Sequence[Suspect], ending: LoadEnding, *, others_work: bool
    ) -> Iterator[Suspect]:
        for whole in proven:
            keys = list(unwritable_keys(whole, ending))
            # A duplicate of a change may get an error from a healthy service.
            if not (keys and self.probes.sender.has_new_arguments(whole)):
                continue
            if not self._is_excused(whole, ending, others_work=others_work):
                yield from keys

    def _on_probation(self, suspects: Iterable[Suspect], ending: LoadEnding) -> Iterator[Suspect]:
        """Yield some suspects, with the time for which each must keep working."""
        for each in suspects:
            # A load that runs on has its own rule, and a long series would empty a queue.
            is_exempt = self.circumstances.extends_loads or may_block(
                each.workload.client, each.operation
            )
            if each.has_worked and not is_exempt:
                each.probation = ending.probation_of(each, self.probes.retries.now())
            yield each

    def _samples(
        self, proven: Sequence[Suspect], ending: LoadEnding, *, others_work: bool
    ) -> Iterator[Suspect]:
        """Yield what has worked before the faults, and was not seen to work after them."""
        for whole in proven:
            client, name = whole.workload.client, whole.operation
            blocks = may_block(client, name)
            # A probe that is likely to wait for its timeout shows nothing.
            may_return = others_work and ending.has_mostly_worked(whole)
            if blocks and (is_read_only(client, name) or not may_return):
                continue
            for each in (replace(whole, nodes=ending.nodes), *ending.by_faulted_node(whole)):
                is_suspect = not each.is_of_node and (each.ends_badly or each.ends_declined)
                if is_suspect or not self._is_unseen(each, ending):
                    continue
                if blocks:
                    each.tolerance = ONE_SUCCESS
                elif not each.tolerance.errors:
                    each.tolerance = Tolerance(FEWEST)
                if not self._is_excused(each, ending, others_work=others_work):
                    yield each

    def _unproven(
        self, proven: Sequence[Suspect], ending: LoadEnding, *, others_work: bool
    ) -> Iterator[Suspect]:
        """Yield what a node must serve as the others do, although it has not been seen to."""
        for whole in proven:
            if may_block(whole.workload.client, whole.operation):
                continue
            for each in ending.by_unproven_node(whole):
                is_unseen = self._is_unseen(each, ending)
                if is_unseen and not self._is_excused(each, ending, others_work=others_work):
                    yield each

    def _is_unseen(self, suspect: Suspect, ending: LoadEnding) -> bool:
        """Return whether a suspect's nodes have not served its operation since the heal."""
        healed, cluster = ending.healing.healed_at, ending.workload.on.name
        client = ending.workload.client
        return ending.healing.is_direct and not any(
            o.invoked >= healed and o.f == suspect.operation and o.served and not is_probe(o)
            for operations in (self.oplog.history.operations, *self.oplog.calls.values())
            for o in reversed(operations)
            if o.cluster == cluster and _is_at(o.node, suspect.nodes)
            if not (suspect.needs_success and is_declined(client, suspect.operation, o.reply_class))
        )

    def is_allowed(self, suspect: Suspect) -> bool:
        """Return whether the plan allows the outage of a suspect, which is then left out."""
        allowed = self.circumstances.of_allowances(suspect.workload, suspect.operation)
        if allowed.line:
            self.leave_out_operation(suspect, allowed)
        return bool(allowed.line)

    def _is_excused(self, suspect: Suspect, ending: LoadEnding, *, others_work: bool) -> bool:
        if self.is_allowed(suspect):
            return True
        seen = self._situation_of(suspect, ending, others_work=others_work)
        if exemption(seen):
            self.leave_out_operation(suspect, seen)
            return True
        if not seen.depends_on_state or seen.is_read_only:
            return False
        if not may_block(suspect.workload.client, suspect.operation):
            is_refusable = others_work and not ending.has_mostly_worked(suspect)
            suspect.may_be_refused = is_refusable and not self.circumstances.extends_loads
        elif ending.has_stopped(suspect):
            # The probes themselves may empty the queue, or take the lock.
            suspect.tolerance, suspect.must_answer = ONE_SUCCESS, True
        else:
            suspect.may_be_refused = others_work
        return False

    def _situation_of(
        self, suspect: Suspect, ending: LoadEnding, *, others_work: bool
    ) -> SuspectOperation:
        client, name = suspect.workload.client, suspect.operation
        return SuspectOperation(
            has_always_failed=ending.has_always_failed(suspect),
            finds_nothing=ending.finds_nothing(suspect),
            deposed=self.deposed(ending),
            others_work=others_work,
            is_read_only=is_read_only(client, name),
            depends_on_state=depends_on_state(client, name),
            may_block=ending.may_be_waiting(suspect),
            had_errors=ending.had_errors(suspect),
        )

    def deposed(self, ending: LoadEnding) -> str:
        """Name a node that a workload has chosen, and whose role a failover has changed."""
        nodes, since = ending.nodes, ending.healing.first_fault
        if ending.workload.nodes is None or any(each.last_role == "leader" for each in nodes):
            return ""
        followers = (each for each in nodes if "leader" in each.service.roles)
        return next((e.display_name for e in followers if e.changes.get("role", 0.0) >= since), "")

    def leave_out_operation(self, suspect: Suspect, situation: Situation) -> None:
        subject = messages.subject_of(suspect.workload.on.name, [suspect.operation])
        self._leave_out(suspect.workload, situation, subject, suspect.operation)

    def _leave_out(
        self, workload: Workload, situation: Situation, subject: str, operation: str | None = None
    ) -> None:
        if excuse := excuse_for_stress_run(situation, subject):
            self.recorder.notes.outages[workload.name, operation] = excuse
        if not self.recorder.has_failed:
            self.circumstances.leave_unchecked(situation, subject)

    # --- the outages that last ---

    def record(self, suspect: Suspect, seen: Unserved) -> None:
        seen.data[UNRECOVERED] = [suspect.workload.name, suspect.operation]
        self.recorder.notes.given_up.add(suspect.workload.name)
        self.circumstances.record(seen)

    def with_replies(
        self, seen: Unserved, outage: Outage, outages: Sequence[Outage], since: float
    ) -> Unserved:
        """Add to one of a workload's outages what else than the service may explain it."""
        if silent := [node.display_name for each in outages for node in each.silent]:
            seen.data[SILENT_NODES] = list(dict.fromkeys(silent))
        if outage.refusal:
            self.note_refusals(seen, outages)
        is_unsent = outage.reply.reply_class is ReplyClass.NOT_SENT
        return replace(
            seen,
            is_unsent=is_unsent and not self.circumstances.extends_loads,
            is_silent=outage.answer is Answer.SILENCE,
            host_delay=self.probes.retries.overload.explain_delay(since),
        )

    def note_refusals(self, seen: Unserved, outages: Sequence[Outage]) -> None:
        """Leave it to a comparison run whether the load alone causes some refusals."""
        for each in outages:
            requests, probes = self.requests_like(each.suspect), each.suspect.served_probes
            has_worked = any(is_served(each.suspect.workload, o) for o in requests)
            # A probe without a session is refused in a comparison run too, whatever the fault did.
            is_comparable = has_worked and not each.may_lack_session
            if each.refusal and is_comparable and not exemption(self.circumstances.of_outage(each)):
                seen.data[IS_REFUSAL] = True
                self.recorder.notes.refused.append(RefusedLoad(each.refusal, requests, probes))

    def requests_like(self, suspect: Suspect) -> list[Operation]:
        """Return all requests of a suspect's operation, for any key and node."""
        return requests_by_operation(self.oplog.history, suspect.workload)[suspect.operation]

    def _lasting(self, ending: LoadEnding, outages: Sequence[Outage]) -> _Finding | None:
        """Return the first outage that is not exempt."""
        absent, blocks = self.circumstances.absent, self.circumstances.phases.blocks
        since = max(e.end for e in blocks if e.driven) if absent else ending.healing.healed_at
        seconds = self.probes.retries.now() - since
        for outage in sorted(outages, key=lambda e: (ending.is_untried(e.suspect), e.doubts)):
            suspect, is_untried = outage.suspect, ending.is_untried(outage.suspect)
            if exemption(reply := self._reply_of(outage, ending)):
                self.leave_out_operation(suspect, reply)
                continue
            if absent:
                measured = messages.still_failing_without(outage, absent, seconds)
            else:
                measured = messages.still_failing(outage, seconds, since)
            # The declared run may send it earlier than the clumps of a stress run.
            self.recorder.notes.is_partial |= is_untried
            advice = self._advice([each.suspect for each in outages])
            seen = Unserved(
                measured,
                advice,
                is_untried=is_untried,
                is_unasked=suspect.is_unproven,
                may_lack_session=outage.may_lack_session,
            )
            return suspect, self.with_replies(seen, outage, outages, since)
        return None

    def follower_of(self, outage: Outage, ending: LoadEnding) -> str:
        """Name the node whose role explains an outage, if any."""
        # A node that the last heal has started reports its new role only later.
        in_new_role = outage.node.display_name if ending.has_new_role(outage.suspect) else ""
        return self.deposed(ending) or in_new_role

    def _reply_of(self, outage: Outage, ending: LoadEnding) -> ProbeReply:
        reply = self.circumstances.of_outage(outage)
        return replace(
            reply,
            is_untried=ending.is_untried(outage.suspect),
            is_due_to_state=outage.is_due_to_state,
            deposed=self.follower_of(outage, ending),
        )

    def _before_restarts(self, ending: LoadEnding) -> _Finding | None:
        """Return an outage that a later restart has ended. Such a restart is no recovery."""
        if self.circumstances.minority:
            return None
        workload, exempt, found = ending.workload, list[LaterRestart](), list[_Finding]()
        for suspect, outage in self._unfinished(ending):
            if exemption(restart := self._restart_of(outage, suspect, ending)):
                exempt.append(restart)
                continue
            healed, last = outage.healed_at, outage.last
            measured = (
                f"{last.invoked - healed:.0f} s after a fault, "
                f"`{suspect.operation}` still ended with {last.error}; it worked "
                f"again only after {restart.restart} had restarted {restart.nodes}"
            )
            seen = Unserved(
                measured,
                self._advice([suspect]),
                is_cut_short=not restart.is_overdue,
                is_silent=not outage.has_errors,
                host_delay=self.probes.retries.overload.explain_delay(healed),
            )
            found.append((suspect, seen))
        if exempt and not found:
            self._leave_out(workload, exempt[0], f"{workload.on.name} from an earlier fault")
        return min(found, key=lambda each: each[1].is_cut_short, default=None)

    def _unfinished(self, ending: LoadEnding) -> Iterator[tuple[Suspect, UnfinishedOutage]]:
        if not any(ending.healing.later_restarts()):
            return
        for whole in (each for each in ending.operations() if each.has_worked):
            is_allowed = self.circumstances.of_allowances(ending.workload, whole.operation).line
            for suspect in () if is_allowed else (whole, *ending.by_node(whole)):
                if not exemption(self._situation_of(suspect, ending, others_work=True)):
                    yield from ((suspect, e) for e in unfinished_outages(suspect, ending.healing))

    def _restart_of(
        self, outage: UnfinishedOutage, suspect: Suspect, ending: LoadEnding
    ) -> LaterRestart:
        retries, healed = self.probes.retries, ending.healing.healed_at
        patience = Patience(retries.overload, outage.healed_at, retries.default.seconds)
        nodes = suspect.nodes if suspect.peers else ending.nodes
        served = (
            o.completed
            for o in self.oplog.history
            if o.f == suspect.operation and o.cluster == ending.workload.on.name
            if o.completed and o.invoked >= healed and _is_at(o.node, nodes)
            if is_served(ending.workload, o)
        )
        recovery = min(served, default=retries.now()) - healed
        is_longer = replace(patience, seconds=2 * recovery + _SLACK).is_over(outage.last.invoked)
        return later_restart(
            outage.restart,
            is_overdue=patience.is_over(outage.last.invoked),
            was_cure=is_longer and self.circumstances.config.strategy.doubts_later_restarts,
        )

    def _advice(self, broken: Sequence[Suspect]) -> tuple[str, ...]:
        if self.circumstances.extends_loads or self.circumstances.config.strategy.quotes_logs:
            return messages.ends_of_logs(self.circumstances.healings.topology.nodes())
        return messages.how_to_allow(broken[0].workload.name, [e.operation for e in broken])


def _is_at(name: str | None, nodes: Sequence[ClusterNode]) -> bool:
    """Return whether a request to a cluster went to some of its nodes. A balancer has no name."""
    return not name or any(each.name == name for each in nodes)
