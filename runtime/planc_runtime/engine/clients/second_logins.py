"""Record of the logins that `auth call` has repeated, and of the passes that they invalidate.

A client that logs in again keeps working when the service loses its sessions. A plan about data
wants that, so it gets only a remark. A request that can show nothing but its session is different:
if it succeeded only after a second login, the pass would claim that a lost session had survived.
"""

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from math import inf
from typing import NamedTuple

from planc_runtime.clients.login.login_session import LoginSession
from planc_runtime.engine.clients.sent_operations import only_reads, sent_operations
from planc_runtime.engine.record.entries import SESSION_ADVICE, RejectedSessions
from planc_runtime.engine.state.operation_log import OperationLog
from planc_runtime.engine.state.run_phases import RunPhases
from planc_runtime.faults.active_fault_registry import ActiveFaults
from planc_runtime.history.operation import Operation, Outcome
from planc_runtime.interfaces.fault_evidence import InjectionStatus
from planc_runtime.plan.declarations.entities import Client
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import Reason
from planc_vocabulary.faults import CLOCK_SHIFTS, HEALED_BY_START
from planc_vocabulary.operation_verbs import VERBS
from planc_vocabulary.result_kinds import ResultKind, Routine

_EXPIRY_TOLERANCE = 0.8
"""The share of its lifetime after which a session may expire. Lifetimes are rounded, and an
observed one includes the pause before the next request."""


class _Rejection(NamedTuple):
    client: Client
    operation: str
    session: LoginSession
    time: float

    @property
    def age(self) -> float:
        return self.time - self.session.began


@dataclass(slots=True)
class SecondLogins:
    oplog: OperationLog
    phases: RunPhases
    faults: ActiveFaults
    _reconnected: set[str] = field(default_factory=set)
    """The clients whose calls have logged in more than once."""
    _rejections: list[_Rejection] = field(default_factory=list)
    _first_login: dict[Client, float] = field(default_factory=dict)
    _latest: dict[tuple[Client, str], LoginSession] = field(default_factory=dict)
    """The session of the calls of each client on each host."""
    _changing_steps: list[float] = field(default_factory=list)

    def record_login(self, client: Client, caller: str | None, session: LoginSession) -> None:
        """Record a login. `caller` is the host of a `call`, and None for any other connection."""
        self._first_login.setdefault(client, session.began)
        if caller is not None:
            if self._latest.get((client, caller), session) is not session:
                self._reconnected.add(client.name)
            self._latest[client, caller] = session

    def record_rejection(self, client: Client, session: LoginSession, operation: str) -> None:
        self._rejections.append(_Rejection(client, operation, session, self.phases.now()))

    def record_change(self) -> None:
        """Record that a step without a client may have stored data."""
        self._changing_steps.append(self.phases.now())

    def earlier_session(self, client: Client, caller: str | None, name: str) -> LoginSession | None:
        """Return the session from before a restart, if a call can show nothing else."""
        session = None if caller is None else self._latest.get((client, caller))
        if session is None or not _is_plain_query(client, name):
            return None
        if self._restart(session, self.phases.now()) is None:
            return None
        change = self._first_change(client)
        return session if change == inf or self._answers(client, name, change) else None

    def may_be_lost(self, session: LoginSession) -> bool:
        """Return whether a process has ended since a session was last accepted."""
        return self._restart(session, self.phases.now()) is not None

    def reasons(self) -> Iterator[Reason]:
        """Yield a reason for each client whose lost session a second login has hidden."""
        for client in dict.fromkeys(each.client for each in self._rejections):
            found = [
                (each, self._restart(each.session, each.time))
                for each in self._rejections
                if each.client is client
            ]
            expiry = min((each.age for each, restart in found if restart is None), default=inf)
            change = self._first_change(client)
            for each, restart in found:
                if restart and not self._expired(each, expiry) and self._is_hidden(each, change):
                    text = (
                        f"a session did not survive `{restart.name}`, and "
                        f"`{client.name}.{each.operation}` had to log in again; {SESSION_ADVICE}; "
                        "if sessions may be lost, check data that the scenario has stored"
                    )
                    yield Reason(kind=ResultKind.SESSION_LOST, line=restart.line, text=text)
                    break

    def rejected_sessions(self) -> Iterator[RejectedSessions]:
        rejected = Counter(each.client.name for each in self._rejections)
        shared = {e.client.name for e in self._rejections if e.client.token and e.client.token.once}
        for client, count in rejected.items():
            yield RejectedSessions(client, count, client in shared)

    def remarks(self, *, had_faults: bool) -> Iterator[str]:
        if had_faults:
            for client in sorted(self._reconnected - {e.client.name for e in self._rejections}):
                yield Routine(
                    f"the client {client} logged in again for a new connection; {SESSION_ADVICE}"
                )

    def _restart(self, session: LoginSession, now: float) -> FaultSummary | None:
        """Return a fault that has ended a process since the session was last accepted."""
        for record in (each.record for each in self.faults.all if each.kind in HEALED_BY_START):
            end = record.start if record.end is None else record.end
            is_applied = record.hold is not InjectionStatus.SKIPPED
            if is_applied and record.start <= now and session.accepted <= end:
                return record
        return None

    def _expired(self, rejection: _Rejection, observed_lifetime: float) -> bool:
        lifetime = min(rejection.session.lifetime, observed_lifetime)
        moved_clock = any(each.kind in CLOCK_SHIFTS for each in self.faults.all)
        return moved_clock or rejection.age >= lifetime * _EXPIRY_TOLERANCE

    def _is_hidden(self, rejection: _Rejection, first_change: float) -> bool:
        """Return whether the rejected request could show nothing but its session."""
        client, name, _, time = rejection
        if not _is_plain_query(client, name):
            return False
        if client.token is not None and client.token.once and first_change < inf:
            return False
        calls = self.oplog.calls.get((client, name), ())
        call = next((o for o in calls if o.invoked <= time <= (o.completed or -inf)), None)
        if call is None:
            return first_change == inf and not client.operations[name].parameters
        earlier = self._answers(client, name, min(first_change, call.invoked))
        is_constant = any((o.args, o.value) == (call.args, call.value) for o in earlier)
        return call.succeeded and (first_change > time or is_constant)

    def _answers(self, client: Client, name: str, before: float) -> list[Operation]:
        calls = self.oplog.calls.get((client, name), ())
        return [each for each in calls if each.succeeded and each.invoked < before]

    def _first_change(self, client: Client) -> float:
        """Return when data was first stored. What precedes the login sets the scenario up."""
        login = self._first_login.get(client, inf)
        changes = (
            o.invoked
            for sender, o in sent_operations(self.oplog, self.phases)
            if o.outcome is not Outcome.FAIL
            and (o.completed is None or o.completed >= login)
            and not only_reads(sender, o.f)
        )
        return min((*changes, *(e for e in self._changing_steps if e >= login)), default=inf)


def _is_plain_query(client: Client, name: str) -> bool:
    """Return whether an operation reads something other than the data that checkers know."""
    return client.operations[name].meaning.verb not in VERBS and only_reads(client, name)
