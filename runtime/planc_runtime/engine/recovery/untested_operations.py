"""The check that each operation works after the faults, even if it did not work well before them.

`lasting_errors` requires again only what worked when the first fault began. Any other operation
would pass that rule, whatever the faults have done to it.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence, Set
from dataclasses import dataclass

from planc_runtime.engine.clients.answers import Answer, answer_to, is_read_only, may_block
from planc_runtime.engine.record.recovery import Unserved, Untestable
from planc_runtime.engine.recovery import messages
from planc_runtime.engine.recovery.lasting_errors import LastingErrors
from planc_runtime.engine.recovery.probes import Outage
from planc_runtime.engine.recovery.suspects import LoadEnding, Suspect, is_served, turns_of
from planc_runtime.engine.recovery.tolerance import ONE_SUCCESS
from planc_runtime.history.operation import Operation


@dataclass(frozen=True, slots=True)
class UntestedOperations:
    errors: LastingErrors

    async def check(self, endings: Sequence[LoadEnding]) -> None:
        """Record, for each workload, an operation that has not worked since before the faults."""
        probes, notes = self.errors.probes, self.errors.recorder.notes
        open_ = (each for each in endings if each.workload.name not in notes.given_up)
        owners = {suspect: each for each in open_ for suspect in self._suspects(each)}

        outages = await probes.outages(
            list(owners),
            probes.retries.default,
            lambda each: not self._is_explained(each, owners[each.suspect]),
        )
        for outage in outages:
            if outage.suspect.workload.name not in notes.given_up:
                self._record(outage, owners[outage.suspect])

    def _is_explained(self, outage: Outage, ending: LoadEnding) -> bool:
        """Record an exemption that applies. A node may report its role, or exit, when probed."""
        suspect, circumstances = outage.suspect, self.errors.circumstances
        # A quota that was used up before the faults has left them nothing to break.
        if outage.refusal in circumstances.config.usual_refusals:
            return _was_working(ending, suspect.requests)
        subject = messages.subject_of(suspect.workload.on.name, [suspect.operation])
        if follower := self.errors.follower_of(outage, ending):
            return circumstances.skips(Untestable("avoided follower", names=follower), subject)
        return circumstances.skips(circumstances.of_load(suspect.workload, outage.node), subject)

    def _record(self, outage: Outage, ending: LoadEnding) -> None:
        suspect, now = outage.suspect, self.errors.probes.retries.now()
        healed, before = ending.healing.healed_at, ending.before_faults(suspect.requests)
        was_reliable = bool(before) and all(is_served(ending.workload, each) for each in before)
        # The clumps of a stress run may use up what the declared load does not.
        self.errors.recorder.notes.is_partial |= not outage.is_breakdown
        seen = Unserved(
            messages.still_failing(outage, now - healed, healed),
            messages.how_to_allow(suspect.workload.name, [suspect.operation]),
            is_unasked=suspect.is_of_node,
            was_unreliable=not was_reliable,
            may_be_declined=was_reliable,
        )
        self.errors.record(suspect, seen)

    def _suspects(self, ending: LoadEnding) -> Iterator[Suspect]:
        workload, circumstances = ending.workload, self.errors.circumstances
        if not ending.healing.is_direct:
            return
        working = self._working_nodes(ending)
        for name, requests in ending.by_operation.items():
            is_demanded = circumstances.config.declaration.facts.demands_errors(workload.name, name)
            if is_demanded or circumstances.of_allowances(workload, name).line:
                continue
            if name in working:
                yield from _by_node(ending, requests, working[name])
            elif _is_failing(ending, requests):
                whole = Suspect(workload, name, ending.nodes, requests, ONE_SUCCESS)
                whole.must_answer = ending.has_had_work and not is_read_only(workload.client, name)
                if whole.must_answer or not _has_waited(ending, requests):
                    yield whole

    def _working_nodes(self, ending: LoadEnding) -> dict[str, set[str | None]]:
        """Return the nodes that have served each operation since the heal, also to a probe."""
        workload, found = ending.workload, defaultdict(set)
        for each in self.errors.oplog.history:
            is_later = each.invoked >= ending.healing.healed_at and each.cluster == workload.on.name
            if is_later and each.f in ending.by_operation and is_served(workload, each):
                found[each.f].add(each.node)
        return found


def _by_node(
    ending: LoadEnding, requests: Sequence[Operation], working: Set[str | None]
) -> Iterator[Suspect]:
    """Yield an operation for each node that must serve it as the others do, but never does."""
    if not _has_no_followers(ending, requests):
        return
    serving = {each.node for each in requests if is_served(ending.workload, each)}
    for node in (each for each in ending.nodes if each.name not in working):
        sent = [each for each in requests if node.received(each)]
        # The clients of the other nodes may have taken each message, or the lock.
        if not _is_failing(ending, sent) or _has_waited(ending, sent):
            continue
        # A former primary may refuse what it has served.
        if not _was_working(ending, sent) or _have_equal_roles(ending, requests):
            own = Suspect(ending.workload, sent[-1].f, [node], sent, ONE_SUCCESS)
            own.is_of_node = own.is_unproven = True
            own.peers = [each for each in ending.nodes if each.name in serving]
            yield own


def _was_working(ending: LoadEnding, requests: Sequence[Operation]) -> bool:
    return any(is_served(ending.workload, each) for each in ending.before_faults(requests)[-1:])


def _is_failing(ending: LoadEnding, requests: Sequence[Operation]) -> bool:
    """Return whether the last request outside the faults was not served."""
    since = [each for each in requests if each.invoked >= ending.healing.healed_at]
    last = (since or ending.before_faults(requests))[-1:]
    return any(not is_served(ending.workload, each) for each in last)


def _has_waited(ending: LoadEnding, requests: Sequence[Operation]) -> bool:
    client, last = ending.workload.client, requests[-1]
    return may_block(client, last.f) and answer_to(client, last) is Answer.SILENCE


def _has_no_followers(ending: LoadEnding, requests: Sequence[Operation]) -> bool:
    """Return whether each node must serve an operation.

    A node that refuses it may follow a leader, unless several others serve it side by side.
    """
    # The clients of a balancer know no node by its name.
    if ending.workload.client.route == "leader" or not all(each.node for each in requests):
        return False
    has_refusers = any(map(ending.has_refusers, ending.undisturbed(requests)))
    return not has_refusers or _have_equal_roles(ending, requests)


def _have_equal_roles(ending: LoadEnding, requests: Sequence[Operation]) -> bool:
    served = [each for each in requests if is_served(ending.workload, each)]
    later = turns_of(each for each in served if each.invoked >= ending.healing.healed_at)
    # One change of turns after the heal may be the end of a failover.
    return len(turns_of(ending.before_faults(served))) > 1 or len(later) > len(set(later))
