"""Annotation of recorded lock operations with the server's lease duration, for the lock checker."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

from planc_runtime.engine.record.facts import ClientFacts
from planc_runtime.history.history import History
from planc_runtime.history.normalize import normalize_history, normalize_operation
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.history.verdict import Result, Verdict
lazy from planc_runtime.checkers.session_leases import count_takeovers, session_lifetimes
lazy from planc_vocabulary.excuses import SESSION_EXPIRY

_VERBS = frozenset({"acquire", "renew", "release"})
_HINT = (
    "the lock counts as held until it is released; if the server expires it, state the length in "
    "the client, as in `lease for 10s`, or `lease for 10s per session` if it belongs to a session"
)


@dataclass(frozen=True, slots=True)
class Leases:
    """What the clients of a scenario declare about the lifetime of their locks."""

    clients: Sequence[ClientFacts]
    """The clients that have a `lease`."""
    of_loads: Mapping[str, ClientFacts]
    first_fault: float

    @property
    def may_be_ended_by_clients(self) -> bool:
        return any(each.has_sessions and each.runs_own_code for each in self.clients)

    def annotate(self, history: History, *, end_with_clients: bool = False) -> History:
        """Return a history in which the operations of clients with a `lease` carry its length."""
        if not self.clients:
            return history
        lifetimes = self._session_lifetimes(history, end_with_clients=end_with_clients)

        def leased(operation: Operation) -> Operation:
            client = self._client_of(operation)
            if client is None or client.lease is None:
                return operation
            if client.has_sessions and operation.outcome is Outcome.UNKNOWN:
                return _with_lease(operation, client, 0.0)  # Its session may be over.
            return _with_lease(operation, client, lifetimes.get(operation.index, client.lease))

        return History([leased(operation) for operation in history])

    def explain(self, verdict: Verdict, history: History) -> Verdict:
        """Add a hint to a failure that a lease may explain, or what sessions excused to a pass."""
        if verdict.result is Result.FAILED:
            return _with_hint(verdict, self.annotate(history))
        if verdict.result is not Result.PASSED or not any(e.has_sessions for e in self.clients):
            return verdict
        count = count_takeovers(normalize_history(self.annotate(history)))
        return verdict.excused_by(SESSION_EXPIRY.used(count))

    def _client_of(self, operation: Operation) -> ClientFacts | None:
        own = self.of_loads.get(operation.workload)
        candidates = self.clients if own is None else [own]
        return next((each for each in candidates if operation.f in each.operations), None)

    def _session_lifetimes(self, history: History, *, end_with_clients: bool) -> dict[int, float]:
        if not any(each.has_sessions for each in self.clients):
            return {}
        sent: dict[str, list[Operation]] = defaultdict(list)
        for operation in history:
            if client := self._client_of(operation):
                sent[client.name].append(normalize_operation(operation))
        lifetimes: dict[int, float] = {}
        for client in self.clients:
            if client.has_sessions and client.lease is not None and sent[client.name]:
                ends = end_with_clients and client.runs_own_code
                lifetimes |= session_lifetimes(
                    sent[client.name], client.lease, self.first_fault, ends_with_client=ends
                )
        return lifetimes


def as_doubt_about_sessions(failure: Verdict) -> Verdict:
    """Return the verdict on a lock that passed on after planc had closed its holder's client."""
    reason = (
        f"{failure.measured}; planc had closed the holder's client, so either the lock was lost "
        "or the client ended its session: let the session expire instead of closing it"
    )
    return Verdict(Result.INCONCLUSIVE, reason, failure.wanted, failure.evidence)


def _with_lease(operation: Operation, client: ClientFacts, seconds: float) -> Operation:
    meaning = client.operations[operation.f]
    if meaning.verb not in _VERBS:
        return operation
    args_by_role = dict(zip(meaning.roles, operation.args, strict=False))
    args = (
        args_by_role.get("key", "the lock"),
        args_by_role.get("client", f"client {operation.process}"),
    )
    length = () if meaning.verb == "release" else (seconds,)
    return replace(operation, f=meaning.verb, args=(*args, *length), means=None, own=operation)


def _with_hint(failure: Verdict, history: History) -> Verdict:
    """Add a hint about leases to a failure that depends on a lock that never expires."""
    proof = set(failure.data.get("operations", ()))
    shown = (normalize_operation(o) for o in history if o.index in proof)
    if any(o.f == "acquire" and len(o.args) < 3 for o in shown):
        return replace(failure, evidence=[*failure.evidence, _HINT])
    return failure
