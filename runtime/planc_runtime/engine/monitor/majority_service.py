"""The function `majority_serves` of plans: changes succeed while a minority of nodes is away."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import takewhile
from math import inf

from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import MajorityOutage
from planc_runtime.engine.state.wait_extender import WaitExtender
from planc_runtime.faults.active_fault_registry import ActiveFault, ActiveFaults
from planc_runtime.history import FaultWindow, Timeline
from planc_runtime.history.normalize import normalize_operation
from planc_runtime.history.operation import Operation
from planc_runtime.plan.expressions.expr import Qualified, Refuted
from planc_runtime.plan.statements.actions import Fault
from planc_runtime.plan.values.evaluation_errors import Missing, NotObserved
from planc_runtime.results.summary import Reason
from planc_vocabulary.faults import DAMAGING, FREEZING, HEALED_BY_START
from planc_vocabulary.operation_verbs import READING_VERBS
from planc_vocabulary.result_kinds import ResultKind
lazy from planc_runtime.checkers.measures.shard_outages import outages_of_keys

_REMOVING = HEALED_BY_START | FREEZING | {"isolate"}
_RECENT = 1.0
"""Seconds for which an acknowledged change shows that the majority still serves."""
_NOTABLE = 2.0
"""Seconds from which an outage gets a remark, if its fault ends before the bound does."""
_LATE_SHARE, _LONGEST_WAIT = 0.75, 3.0
"""Only a change that was sent after this share of the bound shows an outage, because earlier ones
may hang until their timeout. planc waits for one until this multiple of the bound."""
_POLL = 0.1


@dataclass
class _Absence:
    """A period of one load in which the same minority is away."""

    away: frozenset[ClusterNode]
    began: float
    served_at: float = -inf
    asked: set[str | None] = field(default_factory=set)
    """The nodes that have not served a change that was sent late in the bound."""
    last_failure: Operation | None = None
    is_decided: bool = False
    changes: list[Operation] = field(default_factory=list)
    """Those that have ended."""
    keys_judged_at: float = -inf
    looked_up: int = 0
    """The number of changes whose shards have been asked for."""
    looked_up_at: float = -inf

    @property
    def silent_since(self) -> float:
        return max(self.began, self.served_at)

    @property
    def names(self) -> str:
        return ", ".join(sorted(node.display_name for node in self.away))

    def describe(self, seconds: float) -> str:
        return f"no change was acknowledged for {seconds:.1f} s without {self.names}"


class MajorityService:
    """Follows the load on one cluster, and remembers the first outage that exceeds a bound."""

    def __init__(
        self,
        nodes: Sequence[ClusterNode],
        dependencies: Sequence[ClusterNode],
        bound: float,
        faults: ActiveFaults,
        oplog: OperationLog,
        extender: WaitExtender,
    ) -> None:
        self._nodes, self._dependencies, self._bound = nodes, dependencies, bound
        self._faults, self._oplog, self._extender = faults, oplog, extender
        self._phases, self._record = extender.phases, extender.recorder.run_results.record
        self._names = {node.display_name for node in nodes}
        self._absence: _Absence | None = None
        self._violation: Refuted | None = None
        self._doubt = ""
        self._watched_load: float | None = None
        self._seen_blocks = len(self._phases.blocks)
        self._unread = len(oplog.history)
        self._in_flight: list[Operation] = []
        oplog.is_watched = True
        faults.before_ending_statement.append(self._await_decision)

    def read(self) -> Qualified | Refuted:
        has_missed_load = self._has_missed_brief_load()
        if self._watched_load != self._phases.load_since:
            self._watched_load = self._phases.load_since
            self._end_absence()
        if self._violation is not None:
            return self._violation
        if self._watched_load is None and has_missed_load:
            return Qualified(self._doubt)
        if self._watched_load is None:
            raise Missing("it follows a load, so write `always` with it before the `run`")
        if self._oplog.forked:
            raise NotObserved("the load runs in other processes; move the `always` before `run`")
        self._update()
        return self._violation or Qualified(self._doubt)

    def take_new_changes(self) -> Sequence[Operation]:
        """Return the changes whose shards it needs to know, at most once in a second."""
        absence, now = self._absence, self._phases.now()
        if absence is None or absence.is_decided or now < absence.looked_up_at + _RECENT:
            return ()
        absence.looked_up_at = now
        new = absence.changes[absence.looked_up :]
        # They are kept for later, because a failure may follow them.
        if all(each.served for each in new):
            return ()
        absence.looked_up = len(absence.changes)
        return new

    def _has_missed_brief_load(self) -> bool:
        """Return whether a whole load fell between two observations, as a few operations can.

        A load that is shorter than the bound cannot contain an outage that exceeds it.
        """
        ended, self._seen_blocks = (
            self._phases.blocks[self._seen_blocks :],
            len(self._phases.blocks),
        )
        missed = (each for each in ended if each.driven and each.start != self._watched_load)
        return any(each.end - each.start <= self._bound for each in missed)

    async def _await_decision(self) -> None:
        """A fault that ends before the majority has served would leave the promise untested."""
        due = self._phases.now()
        while self._violation is None and self._watched_load is not None:
            if self._watched_load != self._phases.load_since or self._oplog.forked:
                return
            self._update()
            absence = self._absence
            if absence is None or absence.is_decided:
                return
            if absence.served_at >= due - _RECENT and not self._may_lack_shard(absence):
                return
            await asyncio.sleep(_POLL)

    def _may_lack_shard(self, absence: _Absence) -> bool:
        """The changes of one shard say nothing about another, until none has failed for a while."""
        recent = self._phases.now() - _RECENT
        if not self._record.shards or recent > absence.began + self._bound + _RECENT:
            return False
        ended = takewhile(lambda e: (e.completed or inf) >= recent, reversed(absence.changes))
        hangs = any(each.invoked < recent for each in self._in_flight)
        return absence.began > recent or hangs or not all(each.served for each in ended)

    def _update(self) -> None:
        now = self._phases.now()
        away = _absent_minority(self._nodes, self._dependencies, self._faults)
        if self._absence is not None and self._absence.away != away:
            self._end_absence()
        if away and self._absence is None:
            self._absence = _Absence(away, now)
            self._unread, self._in_flight = len(self._oplog.history), []
        if (absence := self._absence) is None or absence.is_decided:
            return
        self._read_operations(absence)
        since = absence.silent_since
        if now >= since + self._bound and self._extender.patience(since, self._bound).is_over(now):
            self._decide(absence, now - since)
        elif now >= max(absence.began, absence.keys_judged_at) + self._bound:
            self._judge_keys(absence)

    def _judge_keys(self, absence: _Absence) -> None:
        """The majority must serve each key. One shard may have lost all its nodes in a minority."""
        now = absence.keys_judged_at = self._phases.now()
        away = FaultWindow("", absence.began, None, tuple(e.display_name for e in absence.away))
        timeline, shards = Timeline(absence.began, now, [away]), self._record.shards
        for outage in outages_of_keys(absence.changes, timeline, shards, len(self._nodes)):
            if outage.length > self._bound:
                possible = (
                    f"{outage.kind} may have failed for {outage.length:.1f} s without "
                    f"{absence.names}; raise the `rate` of the load"
                )
                self._doubt = self._doubt or outage.doubt or possible
            began, ended = max(outage.certain, key=lambda e: e[1] - e[0], default=(now, now))
            if self._extender.patience(began, self._bound).is_over(ended):
                seconds = ended - began
                text = f"no {outage.kind} was acknowledged for {seconds:.1f} s"
                self._violation = Refuted(f"{text} without {absence.names}")
                absence.is_decided = True

    def _read_operations(self, absence: _Absence) -> None:
        operations, away = self._oplog.history.operations, {node.name for node in absence.away}
        cluster = self._nodes[0].cluster
        new = [each for each in operations[self._unread :] if each.cluster in (None, cluster)]
        waiting, self._in_flight, self._unread = [*self._in_flight, *new], [], len(operations)
        for operation in filter(self._is_for_own_shard, waiting):
            if operation.completed is None and operation.error is None:
                self._in_flight.append(operation)
            elif is_change(normalized := normalize_operation(operation)):
                absence.changes.append(operation)
                is_late = operation.invoked >= absence.silent_since + _LATE_SHARE * self._bound
                if operation.node not in away and needed_consent(normalized):
                    self._end_outage(absence, operation.completed or self._phases.now())
                    absence.served_at = self._phases.now()
                    absence.asked.clear()
                elif is_late and (not operation.served or operation.node in away):
                    absence.asked.add(operation.node)
                if operation.error and not operation.served and operation.node not in away:
                    absence.last_failure = operation

    def _is_for_own_shard(self, operation: Operation) -> bool:
        """If the plan names the nodes of one shard, the changes of the others show nothing."""
        shards = self._record.shards
        return shards.members.isdisjoint(self._names) or shards.may_hold(self._names, operation)

    def _end_outage(self, absence: _Absence, now: float) -> None:
        """Judge an outage that has outlasted the bound, but ended while planc was still waiting.

        The extra time on a busy host can confirm a failure, but it supports no pass.
        """
        since = absence.silent_since
        if (seconds := now - since) <= self._bound or absence.is_decided:
            return
        if not self._was_asked(absence):
            self._report_unasked(absence.describe(seconds))
        elif self._extender.patience(since, self._bound).is_over(now):
            self._decide(absence, seconds)
        else:
            delay = self._extender.overload.describe_delay(since)
            missed = (
                f"{absence.describe(seconds)} instead of at most {self._bound:g} s, but {delay}"
            )
            self._doubt = self._doubt or missed

    def _able(self, absence: _Absence) -> list[ClusterNode]:
        """Return the nodes of the majority that can serve a change."""
        majority = [node for node in self._nodes if node.starts and node not in absence.away]
        has_roles = any("leader" in node.service.roles for node in majority)
        return [node for node in majority if node.role == "leader"] if has_roles else majority

    def _was_asked(self, absence: _Absence) -> bool:
        able = {node.name for node in self._able(absence)}
        return bool(absence.asked) and (None in absence.asked or absence.asked >= able)

    def _decide(self, absence: _Absence, seconds: float) -> None:
        outage, was_asked = absence.describe(seconds), self._was_asked(absence)
        absence.is_decided = was_asked or seconds >= _LONGEST_WAIT * self._bound
        if not absence.is_decided:
            return
        if was_asked:
            details = [outage, "" if self._able(absence) else "none of the other nodes leads"]
            if (failed := absence.last_failure) is not None:
                details.append(f"the last error: {failed.error or ''}")
            self._violation = Refuted("; ".join(filter(None, details)))
            self._phases.majority_outages[self._violation.reason] = MajorityOutage(
                self._phases.now(), self._nodes[0].cluster, failed
            )
        else:
            self._report_unasked(outage)

    def _report_unasked(self, outage: str) -> None:
        text = (
            f"the load sent no change to a node of the majority that could serve it: {outage}; "
            "if all clients were still waiting, give them a shorter `timeout`"
        )
        self._extender.recorder.doubt(Reason(kind=ResultKind.NODE_NOT_ASKED, text=text))

    def _end_absence(self) -> None:
        absence, self._absence = self._absence, None
        if absence is None or absence.is_decided:
            return
        if self._phases.now() - absence.began > self._bound:
            self._judge_keys(absence)
        seconds = self._phases.now() - absence.silent_since
        if seconds > self._bound and self._was_asked(absence):
            self._end_outage(absence, self._phases.now())
        elif seconds > self._bound:
            self._report_unasked(absence.describe(seconds))
        elif seconds >= _NOTABLE:
            self._extender.recorder.remark(
                f"no change was acknowledged in the last {seconds:.1f} s without {absence.names}; "
                f"only a fault of more than {self._bound:g} s shows whether the majority serves"
            )


def _absent_minority(
    nodes: Sequence[ClusterNode], dependencies: Sequence[ClusterNode], faults: ActiveFaults
) -> frozenset[ClusterNode]:
    """Return the nodes that are away, or none unless the rest is an undisturbed majority."""
    members = [node for node in nodes if node.starts]
    away = {node for node in members if not node.running}
    for fault in faults.all:
        if not fault.is_disturbance:
            continue
        if fault.kind in DAMAGING:
            away.update(node for node in members if node in fault.nodes)
        elif fault.record.end is None:
            if (removed := _removed_by(fault, members, dependencies)) is None:
                return frozenset()
            away.update(removed)
    # A spare node may not have joined yet, so it does not enlarge the cluster.
    is_minority = 2 * len(away) < sum(not node.spare for node in nodes)
    return frozenset(away if is_minority else ())


def _removed_by(
    fault: ActiveFault, members: Sequence[ClusterNode], dependencies: Sequence[ClusterNode]
) -> list[ClusterNode] | None:
    """Return the members that a fault takes away, or None if it may hinder the others too."""
    if isinstance(fault.statement, Fault) and fault.statement.port is not None:
        return None
    if fault.kind in _REMOVING and all(node in members for node in fault.nodes):
        return [node for node in members if node in fault.nodes]
    if fault.kind != "partition":
        return None
    sides = [[node for node in members if node in side] for side in fault.sides]
    if not all(sides) or sum(map(len, sides)) != len(members):
        return None
    largest = fault.sides[sides.index(max(sides, key=len))]
    if any(node in side for side in fault.sides if side is not largest for node in dependencies):
        return None
    return [node for node in members if node not in largest]


def is_change(operation: Operation) -> bool:
    if operation.f == "txn" and operation.workload:
        return any(step[0] != "r" for step in operation.args[0])
    return operation.f not in READING_VERBS


def needed_consent(change: Operation) -> bool:
    """Return whether an answer is one that a node without a majority could not give.

    A refused lock counts too, because a client that is away may hold every lock.
    """
    if change.f == "acquire":
        return change.served
    is_empty = change.value is False or (change.f == "dequeue" and change.value is None)
    return change.succeeded and not is_empty
