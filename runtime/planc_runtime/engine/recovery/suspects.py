"""Search of a workload's history for the requests whose ending does not show a recovery.

The history only raises the suspicion. Further requests tell a slow recovery from none.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.engine.clients.answers import (
    Answer,
    answer_of,
    answer_to,
    depends_on_state,
    is_read_only,
    may_block,
)
from planc_runtime.engine.nodes.node import ClusterNode
from planc_runtime.engine.recovery.healing import Healing
from planc_runtime.engine.recovery.probation import Probation, probation_after
from planc_runtime.engine.recovery.tolerance import (
    BASELINE,
    FEWEST,
    MOST,
    ONE_SUCCESS,
    STREAK,
    Tolerance,
    tolerance_after,
)
from planc_runtime.faults.active_fault_registry import ActiveFault
from planc_runtime.history.history import History
from planc_runtime.history.operation import Operation
from planc_runtime.history.operation_kinds import REQUEST, kind_of
from planc_runtime.history.windows import SETTLE
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import BUSY_STATUSES, REFUSED, UNANSWERED, ReplyClass
from planc_runtime.plan.declarations.entities import Client, Workload

_MOST_TERMS = 2
"""How often a node may become the leader in a load without faults."""
_USUAL_SUCCESS = 0.8
"""The share of successes from which an operation that is only declined has stopped working."""
_LAST_MOMENT = 1.0
"""Seconds at the end of a load that count as after the heal, even if a fault lasts until then."""


@dataclass(eq=False, slots=True)
class Suspect:
    """The requests of one operation that must work again."""

    workload: Workload
    operation: str
    nodes: Sequence[ClusterNode]
    """It is enough that one of them serves."""
    requests: Sequence[Operation]
    tolerance: Tolerance
    is_of_key: bool = False
    """True if all its requests have the same key."""
    needs_new_values: bool = False
    """True if they are changes, and its probes keep only their key."""
    is_of_node: bool = False
    """True if its node is one of several, so that it may refer a request to another."""
    is_unproven: bool = False
    """True if its node has not served the operation before the faults, and may never have."""
    needs_success: bool = False
    """True until a probe succeeds, if its requests were rarely declined before the faults."""
    may_be_refused: bool = False
    """True if the state of a healthy service can explain all but a server error."""
    must_answer: bool = False
    """True if its operation may block, but a healthy service has no reason to let it wait."""
    peers: Sequence[ClusterNode] = ()
    """If it is of one node: all that have shown that such a node serves the operation."""
    probation: Probation | None = None
    answers: list[Answer] = field(init=False)
    """Those of its last requests."""
    served_probes: int = field(init=False, default=0)

    def __post_init__(self) -> None:
        self.answers = answers_to(self.workload, self.requests[-self.tolerance.requests :])

    @property
    def ends_badly(self) -> bool:
        return self.tolerance.is_exceeded(self.answers)

    @property
    def ends_declined(self) -> bool:
        return self.needs_success and _ends_declined(self.workload, self.requests, FEWEST)

    @property
    def has_relapsed(self) -> bool:
        return self.probation is not None and self.probation.has_relapsed

    @property
    def has_worked(self) -> bool:
        return any(is_served(self.workload, each) for each in self.requests)

    def has_worked_between(self, start: float, end: float) -> bool:
        sent = (o for o in self.requests if start <= o.invoked < end and o.completed is not None)
        return any(is_served(self.workload, each) for each in sent)


def is_served(workload: Workload, request: Operation) -> bool:
    return answer_to(workload.client, request) is Answer.SERVED


def is_declined(client: Client, operation: str, found: ReplyClass) -> bool:
    """Return whether a service that works may have refused or redirected a request in this way.

    A read that finds no key has got its answer.
    """
    is_refused = found in REFUSED and not is_read_only(client, operation)
    is_turned_down = is_refused or found in (ReplyClass.REJECTED, ReplyClass.REDIRECTED)
    return is_turned_down and answer_of(client, operation, found) is Answer.SERVED


def _is_refused(request: Operation) -> bool:
    """Return whether a node has answered that it does not take a request, as a follower does."""
    is_definite = request.outcome is Outcome.FAIL and request.reply_class not in UNANSWERED
    return is_definite or request.code in BUSY_STATUSES


def _ends_declined(workload: Workload, requests: Sequence[Operation], count: int) -> bool:
    last = requests[-count:]
    return len(last) == count and all(
        is_declined(workload.client, o.f, o.reply_class) for o in last
    )


def turns_of(served: Iterable[Operation]) -> list[str | None]:
    """Return the nodes of some requests, in order and without direct repeats."""
    return [name for name, _ in groupby(each.node for each in served)]


def _has_served_in_turn(node: ClusterNode, requests: Sequence[Operation]) -> bool:
    """Whoever has served in turn with the others does not need to lead for that."""
    return turns_of(each for each in requests if each.served).count(node.name) > _MOST_TERMS


def _mostly_succeed(requests: Sequence[Operation]) -> bool:
    last = requests[-MOST:]
    return len(last) >= FEWEST and sum(each.succeeded for each in last) >= _USUAL_SUCCESS * len(
        last
    )


def answers_to(workload: Workload, requests: Sequence[Operation]) -> list[Answer]:
    return [answer_to(workload.client, each) for each in requests]


def requests_by_operation(history: History, workload: Workload) -> dict[str, list[Operation]]:
    """Return the requests that a workload has chosen to send. A flow counts as one."""
    found, declared = defaultdict(list), workload.client.operations
    for each in history:
        if each.workload == workload.name and each.f in declared and kind_of(each) != REQUEST:
            found[each.f].append(each)
    return found


def suspects_by_client(history: History, workloads: Sequence[Workload]) -> Iterator[Suspect]:
    """Yield the requests of each operation to a cluster, with the workload that sent the last.

    Workloads with the same client count as one, and the requests of a flow count too.
    """
    loads, found = {each.name: each for each in workloads}, defaultdict(list)
    for each in history:
        if (load := loads.get(each.workload)) and each.f in load.client.operations:
            found[load.on.name, load.client, each.f].append(each)
    for (_, client, name), requests in found.items():
        if not may_block(client, name):
            yield Suspect(loads[requests[-1].workload], name, [], requests, ONE_SUCCESS)


@dataclass(eq=False, slots=True)
class LoadEnding:
    """A workload's requests, divided into the parts that must each work again."""

    workload: Workload
    healing: Healing
    nodes: Sequence[ClusterNode]
    by_operation: dict[str, list[Operation]]
    has_exempt_nodes: bool = False
    """True if the workload has other nodes too, to which these may refer a request."""
    recent: float = field(init=False)
    """The time from which requests show how the run ends."""
    _baseline: list[Answer] = field(init=False)

    def __post_init__(self) -> None:
        sent = self.by_operation.values()
        load_end = max((each[-1].invoked for each in sent), default=0.0)
        self.recent = min(self.healing.healed_at, load_end - _LAST_MOMENT)
        parts = [
            self._answers_before(requests)
            for name, requests in self.by_operation.items()
            if not may_block(self.workload.client, name)
        ]
        self._baseline = [*part for part in parts if Answer.SERVED in part]

    def operations(self) -> Iterator[Suspect]:
        """Yield the requests of each operation, reads first."""
        client = self.workload.client
        for name in sorted(self.by_operation, key=lambda name: not is_read_only(client, name)):
            requests = self.by_operation[name]
            whole = Suspect(self.workload, name, self.nodes, requests, self.tolerance_of(requests))
            whole.needs_success = self._needs_success(name, requests)
            # A follower may decline every change, so any node may show a success.
            nodes = self.nodes if whole.ends_declined else self._kept_to(whole)
            yield replace(whole, nodes=nodes, is_of_node=self.has_exempt_nodes)

    def _needs_success(self, name: str, requests: Sequence[Operation]) -> bool:
        """Return whether an operation was rarely declined, before the faults and until it stopped.

        Conflicts that grow by degrees, as when tickets sell out, are the work of the load.
        """
        client = self.workload.client
        if may_block(client, name):
            return False
        # A `delete` or a `cas` needs the work of other operations, and a page may need a session.
        # Only the load has these.
        needs_session = is_read_only(client, name) and client.cookies and client.token is None
        needs_load = depends_on_state(client, name) or needs_session
        if needs_load and not _ends_declined(self.workload, requests, MOST):
            return False
        decided = [e for e in requests if e.succeeded or is_declined(client, name, e.reply_class)]
        last = max((place for place, each in enumerate(decided) if each.succeeded), default=-1)
        return _mostly_succeed(self.before_faults(decided)) and _mostly_succeed(decided[: last + 1])

    def has_mostly_worked(self, suspect: Suspect) -> bool:
        """Return whether most of a suspect's last requests before the faults have succeeded."""
        return _mostly_succeed(self.before_faults(suspect.requests))

    def has_stopped(self, suspect: Suspect) -> bool:
        """Return whether an operation that may block has got no service since the heal.

        That counts only if it mostly worked before, and other changes have given it work since.
        """
        since = [each for each in suspect.requests if each.invoked >= self.healing.healed_at]
        if len(since) < MOST or Answer.SERVED in answers_to(self.workload, since):
            return False
        return self.has_had_work and self.has_mostly_worked(suspect)

    @property
    def has_had_work(self) -> bool:
        """Whether changes since the heal have given work to the operations that may block."""
        client, healed = self.workload.client, self.healing.healed_at
        others = (n for n in self.by_operation if not may_block(client, n))
        changes = (o for n in others if not is_read_only(client, n) for o in self.by_operation[n])
        return sum(o.succeeded and o.invoked >= healed for o in changes) >= FEWEST

    def had_errors(self, suspect: Suspect) -> bool:
        """Return whether errors were usual before the faults, as some services' way to refuse."""
        if may_block(self.workload.client, suspect.operation):
            # Its timeouts are no errors, and an empty queue need not have been usual.
            is_known = Answer.ERROR in self._answers_before(suspect.requests)
            return is_known and not self.has_stopped(suspect)
        # A conflict is no error, and one stray error is no way to refuse.
        last = self._answers_before(suspect.requests)[-MOST:]
        is_served_mostly = last and last.count(Answer.SERVED) >= _USUAL_SUCCESS * len(last)
        return bool(suspect.tolerance.errors) and not is_served_mostly

    def may_be_waiting(self, suspect: Suspect) -> bool:
        """Return whether an empty queue or a held lock explains how a suspect's requests end."""
        if not may_block(self.workload.client, suspect.operation) or self.has_stopped(suspect):
            return False
        return suspect.ends_badly and Answer.ERROR not in suspect.answers

    def probation_of(self, suspect: Suspect, now: float) -> Probation:
        node = suspect.nodes[0].name if suspect.peers else None
        requests, streak = self.by_operation[suspect.operation], suspect.tolerance.streak
        return probation_after(requests, node, self.healing.healed_at, now, streak)

    def by_node(self, whole: Suspect) -> Iterator[Suspect]:
        """Yield the requests to each node that must serve an operation, and has got it lately."""
        return (e for e in self._by_node(whole) if e.requests[-1].invoked >= self.recent)

    def by_faulted_node(self, whole: Suspect) -> Iterator[Suspect]:
        """Yield the requests to each target of a fault that was serving an operation until then."""
        hit = self.targets()
        for each in self._by_node(whole):
            last = self.before_faults(each.requests)[-1]
            if each.nodes[0] in hit and is_served(self.workload, last):
                yield each

    def by_unproven_node(self, whole: Suspect) -> Iterator[Suspect]:
        """Yield an operation for each target of a fault that got no request until then.

        It yields nothing if the load avoids followers, or has shown that they refuse the operation.
        """
        before, later = self.undisturbed(whole.requests)
        if self.workload.client.route == "leader" or any(map(self.has_refusers, (before, later))):
            return
        # The clients of a balancer know no node by its name.
        if len(self.nodes) < 2 or not all(each.node for each in whole.requests):
            return
        asked = {o.node for each in self.by_operation.values() for o in self.before_faults(each)}
        serving = self._serving([*before, *later])
        for node in (each for each in self.targets() if each.name not in asked):
            sent = [each for each in whole.requests if node.received(each)]
            own = Suspect(
                self.workload, whole.operation, [node], sent or whole.requests, whole.tolerance
            )
            own.is_of_node = own.is_unproven = True
            own.peers = [each for each in self.nodes if each.name in serving]
            yield own

    def may_follow(self, suspect: Suspect) -> bool:
        """Return whether a role may explain why a suspect's node has never served."""
        return suspect.is_unproven and self.has_new_role(suspect)

    def undisturbed(self, requests: Sequence[Operation]) -> tuple[list[Operation], list[Operation]]:
        """Return the requests before the faults, and those after the heal to nodes without one."""
        hit, healed = {each.name for each in self.targets()}, self.healing.healed_at
        later = [o for o in requests if o.invoked >= healed and o.node not in hit]
        return self.before_faults(requests), later

    def targets(self) -> list[ClusterNode]:
        """Return those of its nodes that a fault has hit."""
        hit = {node.machine for fault in self.healing.faults for node in fault.nodes}
        return [each for each in self.nodes if each.machine in hit]

    def _by_node(self, whole: Suspect) -> Iterator[Suspect]:
        """Yield the requests to each node that must serve an operation by itself.

        A former primary may refuse it, but not a node that served it beside all others.
        """
        before = self.before_faults(whole.requests)
        serving = self._serving(before)
        if len(serving) < 2 or self._has_followers(before):
            return
        peers = [each for each in self.nodes if each.name in serving]
        for node in peers:
            if not node.service.roles or _has_served_in_turn(node, before):
                sent = [each for each in whole.requests if node.received(each)]
                if self.before_faults(sent):
                    own = Suspect(
                        self.workload, whole.operation, [node], sent, self.tolerance_of(sent)
                    )
                    own.is_of_node, own.peers = True, peers
                    own.needs_success = self._needs_success(whole.operation, sent)
                    if not self.has_new_role(own):
                        yield own

    def _serving(self, requests: Sequence[Operation]) -> set[str | None]:
        return {each.node for each in requests if is_served(self.workload, each)}

    def _has_followers(self, requests: Sequence[Operation]) -> bool:
        """Return whether a node served some requests, and another refused all that it got."""
        serving = self._serving(requests)
        return bool(serving) and any(each.node and each.node not in serving for each in requests)

    def has_refusers(self, requests: Sequence[Operation]) -> bool:
        """Like `_has_followers`, but a node that only breaks down or hangs is no follower."""
        return self._has_followers(self._answered(requests))

    def _answered(self, requests: Sequence[Operation]) -> list[Operation]:
        return [each for each in requests if is_served(self.workload, each) or _is_refused(each)]

    def has_new_role(self, suspect: Suspect) -> bool:
        """Return whether a suspect's node has a role in which no node is known to have served."""
        node, since = suspect.nodes[0], self.healing.first_fault
        if not (suspect.peers and node.service.roles):
            return False
        unchanged = (each for each in suspect.peers if each.changes.get("role", 0.0) < since)
        return all(each.last_role != node.last_role for each in unchanged)

    def stopped(self, *, is_busy: bool) -> Iterator[Suspect]:
        """Yield the last failed request of each operation that has stopped without a fault.

        `is_busy` says that the service has turned requests away, as a deadlock does.
        """
        nodes = {each.name: each for each in self.nodes}
        has_served = any(o.served for each in self.by_operation.values() for o in each)
        for name, requests in self.by_operation.items():
            recent = [o for o in requests if o.node in nodes][-STREAK:]
            failed = [o for o in recent if not is_served(self.workload, o)]
            # Single errors may be due to the arguments, and then a repeat fails too.
            has_broken = len(failed) == STREAK and has_served
            if (has_broken or (failed and is_busy)) and not may_block(self.workload.client, name):
                node = nodes[str(failed[-1].node)]
                # A follower may refuse every request, as long as its leader serves them.
                others = [each for each in self.nodes if each is not node]
                asked = [node, *others] if self._may_follow(node, requests) else [node]
                yield Suspect(self.workload, name, asked, failed[-1:], ONE_SUCCESS, is_of_key=True)

    def _may_follow(self, node: ClusterNode, requests: Sequence[Operation]) -> bool:
        own = [each for each in requests if node.received(each)]
        if _has_served_in_turn(node, requests):
            return False
        if node.service.roles:
            return node.role != "leader" and own[-1].reply_class not in UNANSWERED
        return all(each.outcome is Outcome.FAIL and not each.served for each in own)

    def is_untried(self, suspect: Suspect) -> bool:
        """Return whether an operation has never worked, and was never sent without a fault."""
        is_known = suspect.is_of_key or suspect.has_worked or self.before_faults(suspect.requests)
        return suspect.is_unproven or not is_known

    def has_always_failed(self, suspect: Suspect) -> bool:
        """Return whether an operation failed before the faults, and has never worked.

        Its 404s do not show that it works if it failed last, as a read with a wrong field does.
        """
        if suspect.is_of_key or self.is_untried(suspect):
            return False
        served = [each for each in suspect.requests if is_served(self.workload, each)]
        if any(each.reply_class is not ReplyClass.NOT_FOUND for each in served):
            return False
        return not served or self._answers_before(suspect.requests)[-1:] == [Answer.ERROR]

    def finds_nothing(self, suspect: Suspect) -> bool:
        """Return whether an operation has come to end in 404s that absent data may explain."""
        last = suspect.requests[-MOST:]
        if suspect.needs_success and not is_read_only(self.workload.client, suspect.operation):
            return False
        if len(last) < FEWEST or any(e.reply_class is not ReplyClass.NOT_FOUND for e in last):
            return False
        before = [each.reply_class for each in self.before_faults(suspect.requests)]
        if is_served(self.workload, last[-1]):
            # If most keys were absent before too, these replies are no change.
            return bool(before) and 2 * before[-MOST:].count(ReplyClass.NOT_FOUND) < len(
                before[-MOST:]
            )
        return ReplyClass.NOT_FOUND in before and not self._has_groundless_404(suspect)

    def _has_groundless_404(self, suspect: Suspect) -> bool:
        """Return whether a key was both found and not found, though nothing creates or deletes it.

        Such a 404 before the faults is an occasional error, and says nothing about absent data.
        """
        others = self.by_operation.keys() - {suspect.operation}
        if not all(is_read_only(self.workload.client, each) for each in others):
            return False
        before = self.before_faults(self.by_operation[suspect.operation])
        absent = {canonical(o.key) for o in before if o.reply_class is ReplyClass.NOT_FOUND}
        return any(o.reply_class is ReplyClass.OK and canonical(o.key) in absent for o in before)

    def _kept_to(self, whole: Suspect) -> Sequence[ClusterNode]:
        """Another node is no help to clients that stay with a broken one, unless it may follow."""
        last = whole.requests[-whole.tolerance.requests :]
        has_stayed = len(last) == whole.tolerance.requests and last[0].invoked >= self.recent
        has_roles = any(each.service.roles for each in self.nodes)
        if not has_stayed or has_roles or self._has_followers(self.before_faults(whole.requests)):
            return self.nodes
        return [node for node in self.nodes if any(map(node.received, last))] or self.nodes

    def tolerance_of(self, requests: Sequence[Operation]) -> Tolerance:
        return tolerance_after(self._answers_before(requests), self._baseline)

    def _answers_before(self, requests: Sequence[Operation]) -> list[Answer]:
        return answers_to(self.workload, self.before_faults(requests)[-BASELINE:])

    def before_faults(self, requests: Sequence[Operation]) -> list[Operation]:
        first = self.healing.first_fault
        return [each for each in requests if each.completed is not None and each.completed < first]


@dataclass(frozen=True, slots=True)
class UnfinishedOutage:
    """An outage that outlasted its fault, and that only a later restart may have ended."""

    restart: ActiveFault
    healed_at: float
    """The heal of the faults before the restart."""
    last: Operation
    """The last request before the restart."""
    has_errors: bool
    """False if the service was only silent."""


def unfinished_outages(suspect: Suspect, healing: Healing) -> Iterator[UnfinishedOutage]:
    """Yield each restart before which the last requests since the heal got no service."""
    requests = suspect.requests
    for healed, restart in healing.later_restarts():
        if suspect.peers and all(e.machine != suspect.nodes[0].machine for e in restart.nodes):
            continue
        start = restart.record.start
        first, end = (bisect_left(requests, e, key=lambda o: o.invoked) for e in (healed, start))
        ended = [o for o in requests[first:end] if o.completed is not None and o.completed < start]
        answers = answers_to(suspect.workload, ended[-MOST:])
        if len(answers) < FEWEST or Answer.SERVED in answers:
            continue
        if ended[-1].invoked > healed + SETTLE and suspect.tolerance.errors < MOST // 2:
            yield UnfinishedOutage(restart, healed, ended[-1], Answer.ERROR in answers)
