"""The implicit expectation that a service stops answering with errors once its faults are healed.

Errors violate no property of a history, so every check may pass on a store that a crash has ruined.
The history only raises the suspicion. Further requests tell a slow recovery from none.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from planc_runtime.checkers.operation_formatting import plural, value_text
from planc_runtime.clients.flow_steps import READ_ONLY
from planc_runtime.engine.clients.follow_up import FollowUp, is_read, is_unauthorized
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.recorder import Recorder
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.engine.verdicts.damaged_keys import reads_of_damaged_keys
from planc_runtime.engine.verdicts.outage_claims import is_outage_claimed
from planc_runtime.engine.verdicts.rejected_load import describe_errors
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import FLOW, REQUEST, kind_of, verb_of
from planc_runtime.history.verdict import Concern, Result, Verdict
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import THROTTLED_STATUSES, UNANSWERED, ReplyClass
from planc_runtime.plan.entities import Workload
from planc_vocabulary.faults import FAULTS, HEALED_BY_START
from planc_vocabulary.result_kinds import ResultKind
from planc_vocabulary.scenario_runs import Run

TEXT = "every request works again"
"""Saved findings are recognized by this text."""
_ERRORS = frozenset(
    {ReplyClass.ERROR, ReplyClass.SHED, ReplyClass.LOGIN_FAILED, ReplyClass.CONNECTION_LOST}
)
_UNCONDITIONAL = frozenset({"write", "add", "append", "increment", "txn"})
"""The changes that a healthy store makes in any state, unlike those of a lock or a full queue."""
MAY_BLOCK = frozenset({"acquire", "dequeue", "pop", "watch"})
"""These time out on a healthy service if a lock is held or a queue is empty."""
_RECENT = 5
_SILENCE = 15.0
"""Seconds after which a silent store is left to `RestartedNodes`."""
_DENY_ON_ERROR = frozenset({"sql", "redis"})
"""The protocols whose replies do not tell a broken server from an invalid request."""


@dataclass(frozen=True, slots=True)
class _Suspect:
    """Requests that worked before the faults, and none of which has worked since."""

    workload: Workload
    nodes: Sequence[ClusterNode]
    """It is enough that one of them serves."""
    operations: Sequence[Operation]
    scope: str = ""
    """The words that name their key, if they have only one."""


@dataclass(frozen=True, slots=True)
class LastingErrors:
    recorder: Recorder
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    follow_up: FollowUp

    async def check(self, body_end: float) -> None:
        """Record a failure if requests keep getting errors, and the plan does not expect that."""
        healed, summary = self._last_heal(body_end), self.recorder.summary
        if healed is None or not self.follow_up.is_healed:
            return
        if is_outage_claimed(summary.expectations, self.oplog, healed):
            self.recorder.notes.ends_in_outage = True
            return
        for workload in dict.fromkeys(self.phases.workloads):
            for suspect in self._suspects(workload, healed):
                seen = _errors_since(suspect, healed)
                if self.follow_up.has_failed:
                    summary.remarks += seen
                    break
                if error := await self._lasting_error(suspect):
                    after = f"{self.phases.now() - healed:.0f} s after the last fault, {error}"
                    self._fail("; ".join([after, *seen]))
                    return

    async def check_load(self) -> None:
        """Record a failure if a stress run has left an operation stuck, by a deadlock or damage."""
        notes, stuck = self.recorder.notes, [] if self.faults.all else self._stuck_requests()
        if self.recorder.summary.run is not Run.STRESS:
            notes.ends_in_outage |= bool(stuck)
            return
        for workload, node, request in () if self.follow_up.has_failed else stuck:
            began = self.phases.now()
            async for _ in self.follow_up.attempts():
                reply = await self.follow_up.send(workload, node, request.f, request.args)
                if not _is_stuck(reply):
                    break
            else:
                notes.is_partial = True
                measured = (
                    f"{self.phases.now() - began:.0f} s after the load, a single `{request.f}` on "
                    f"{node.name} still ends with {reply.error}"
                )
                wanted = "the service works again after requests have overlapped"
                self._record(Verdict(Result.FAILED, measured, wanted, kind=ResultKind.NOT_SERVING))
                return

    def _stuck_requests(self) -> list[tuple[Workload, ClusterNode, Operation]]:
        """Return a late request of each kind that got no service."""
        stuck = []
        loads = [each for block in self.phases.blocks for each in block.loads]
        busy = {each.name for each in loads if each.turned_away}
        failing = busy | {each.name for each in loads if each.outcomes[Outcome.OK] < each.sent}
        for workload in (e for e in dict.fromkeys(self.phases.workloads) if e.name in failing):
            nodes = {each.name: each for each in self.follow_up.nodes(workload)}
            own = [o for o in self.oplog.history if o.workload == workload.name and o.node in nodes]
            for name, declared in workload.client.operations.items():
                sent = [o for o in own if o.f == name and kind_of(o) != REQUEST]
                failed = [o for o in sent[-_RECENT:] if not _works(workload, o, o.reply_class)]
                # Single errors may be due to the arguments, and then a repeat fails too.
                has_broken = len(failed) == _RECENT and any(o.served for o in own)
                is_suspect = has_broken or (failed and workload.name in busy)
                if is_suspect and declared.meaning.verb not in MAY_BLOCK:
                    stuck.append((workload, nodes[str(failed[-1].node)], failed[-1]))
        return stuck

    def _last_heal(self, body_end: float) -> float | None:
        """Return when the plan healed its last fault, or None if it leaves a node down."""
        # What the end of the last load heals is cleanup, which the plan does not test.
        end = max((each.end for each in self.phases.blocks if each.driven), default=body_end)
        heals = []
        for fault in self.faults.all:
            record = fault.record
            if record.hold is InjectionStatus.SKIPPED:
                continue
            over = record.start if record.end is None else record.end
            if not any(record.start < each <= over for each in (end, body_end)):
                heals.append(over)
            elif fault.kind in HEALED_BY_START:
                return None
        return max(heals, default=None)

    def _suspects(self, workload: Workload, healed: float) -> Iterator[_Suspect]:
        own = [o for o in self.oplog.history if o.workload == workload.name and kind_of(o) != FLOW]
        if not any(o.served for o in own):
            return
        for suspect in self._parts(workload, own):
            since = [o for o in suspect.operations if o.invoked >= healed]
            if any(_works(workload, o, o.reply_class) for o in since):
                continue
            # A load may end before a restarted store has answered anything.
            is_unseen = suspect.operations is own and self._is_unseen(suspect.nodes, healed)
            if is_unseen or _errors_since(suspect, healed):
                yield suspect
        if not self.follow_up.has_failed:
            keys = reads_of_damaged_keys(self.oplog.history, workload, self._first_fault, healed)
            for reads in keys[:_RECENT]:
                scope = f" for {value_text(reads[-1].key)}"
                yield _Suspect(workload, self.follow_up.nodes(workload), reads, scope)

    @property
    def _first_fault(self) -> float:
        return min(each.record.start for each in self.faults.all)

    def _parts(self, workload: Workload, own: Sequence[Operation]) -> Iterator[_Suspect]:
        """Yield the whole load, and then each operation and each node that must work by itself."""
        nodes = self.follow_up.nodes(workload)
        yield _Suspect(workload, nodes, own)
        # A store that has run out of a resource may stay read-only until an operator steps in.
        if any(e.kind in FAULTS and FAULTS[e.kind].may_kill for e in self.faults.all):
            return
        first_fault = self._first_fault
        before = [o for o in own if o.completed is not None and o.completed < first_fault]
        unreliable = {o.f for o in before if not _works(workload, o, o.reply_class)}
        for name in dict.fromkeys(o.f for o in before if kind_of(o) != REQUEST):
            if name not in unreliable and _is_unconditional(workload, name):
                yield _Suspect(workload, nodes, [o for o in own if o.f == name])
        # A former primary may refuse every request, but not a node that served beside others.
        serving = {o.node for o in before}
        if len(serving) > 1 and not unreliable:
            for node in (e for e in nodes if e.name in serving and not e.service.roles):
                yield _Suspect(workload, [node], [o for o in own if o.node == node.name])

    def _is_unseen(self, nodes: Sequence[ClusterNode], healed: float) -> bool:
        """Return whether some of these nodes were restarted, and none has served since."""
        names = {each.name for each in nodes}
        restarts = (each.record for each in self.faults.all if each.kind in HEALED_BY_START)
        return any(names.intersection(each.targets) for each in restarts) and not any(
            o.invoked >= healed and o.served and o.node in names
            for operations in (self.oplog.history.operations, *self.oplog.calls.values())
            for o in operations
        )

    async def _lasting_error(self, suspect: _Suspect) -> str:
        """Repeat requests until one works. Return the error that remains, or "".

        Silence is no such error: a slow start or a backlog can cause any amount of it.
        """
        workload, requests, error = suspect.workload, _to_repeat(suspect), ""
        heard = self.phases.now()
        async for _ in self.follow_up.attempts():
            error = ""
            for request in next(requests):
                for node in suspect.nodes:
                    reply = await self.follow_up.send(workload, node, request.f, request.args)
                    if _works(workload, request, reply.reply_class) or is_unauthorized(reply):
                        return ""
                    if not error and _is_error(workload, request, reply.reply_class):
                        error = f"`{request.f}` on {node.name} still ends with {reply.error}"
            if error:
                heard = self.phases.now()
            elif self.phases.now() > heard + _SILENCE:
                break
        return error if self.follow_up.is_healed else ""

    def _fail(self, measured: str) -> None:
        wanted = "requests that worked before the faults work again after them"
        advice = "if the outage is intended, write `expect availability after heal == 0%`"
        self._record(
            Verdict(Result.FAILED, measured, wanted, [advice], kind=ResultKind.NOT_SERVING)
        )

    def _record(self, verdict: Verdict) -> None:
        self.recorder.record_expectation(None, TEXT, verdict, Concern.LIVENESS)
        # A location would replace the text with that of the scenario's first line.
        self.recorder.summary.expectations[-1].line = self.recorder.summary.line


def _is_stuck(reply: Reply) -> bool:
    """A quota may last for hours, so its refusal does not count."""
    is_broken = reply.reply_class is ReplyClass.ERROR and not is_unauthorized(reply)
    is_throttled = reply.fields.get("status") in THROTTLED_STATUSES
    return (is_broken or reply.is_turned_away) and not is_throttled


def _to_repeat(suspect: _Suspect) -> Iterator[list[Operation]]:
    """Yield a request of each operation for each attempt. Reads suffice, and change nothing."""
    proven = {o.f for o in suspect.operations if _works(suspect.workload, o, o.reply_class)}
    requests = [o for o in suspect.operations if o.f in proven] or suspect.operations
    by_name: dict[str, list[Operation]] = defaultdict(list)
    # A read of a flow may need the steps before it.
    reads = [o for o in requests if is_read(suspect.workload.client, o.f) and kind_of(o) != REQUEST]
    for each in reads or requests:
        by_name[each.f].append(each)
    while True:
        yield [each.pop() if len(each) > 1 else each[0] for each in by_name.values()]


def _errors_since(suspect: _Suspect, healed: float) -> list[str]:
    """Describe the requests after the heal in one line, or in none if none got an error."""
    since = [o for o in suspect.operations if o.invoked >= healed]
    if not any(_is_error(suspect.workload, o, o.reply_class) for o in since):
        return []
    names = " and ".join(sorted({f"`{o.f}`" for o in since}))
    nodes = ", ".join(each.name for each in suspect.nodes)
    requests = plural(len(since), f"{names} request")
    return [f"of {requests}{suspect.scope} to {nodes} after the heal, {describe_errors(since)}"]


def _is_unconditional(workload: Workload, name: str) -> bool:
    declared = workload.client.operations.get(name)
    if declared is None or is_read(workload.client, name):
        return declared is not None
    return declared.meaning.verb in _UNCONDITIONAL and "token" not in declared.meaning.roles


def _is_error(workload: Workload, request: Operation, found: ReplyClass) -> bool:
    if found is ReplyClass.DENIED:
        return workload.client.over in _DENY_ON_ERROR or verb_of(request) in READ_ONLY
    return found in _ERRORS


def _works(workload: Workload, request: Operation, found: ReplyClass) -> bool:
    return found not in UNANSWERED and not _is_error(workload, request, found)
