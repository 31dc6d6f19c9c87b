"""Generator that injects session guarantee violations into a history: reads of too old a version.

The session checkers' own rules supply the required version. The injected result is a value that
this version had overwritten.
"""

from collections.abc import Callable, Hashable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Any

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.realtime_order import NEVER, completion
from planc_runtime.checkers.sessions.check import OwnAccesses, Requirement, Rule, SeenSessions
from planc_runtime.checkers.sessions.session_extraction import Sessions
from planc_runtime.detection_power.anomaly_generators.registers import REGISTER, Register, Written
from planc_runtime.detection_power.anomaly_types import (
    AnomalyGenerator,
    InjectedAnomaly,
    RecordedRun,
)
from planc_runtime.detection_power.history_sampling import group_by, objects, round_robin, shuffled
from planc_runtime.history import History, Operation, Outcome
from planc_runtime.history.operation import READS

_KIND = "reads that fall behind"


def _stale_session_reads(
    rule: Callable[[], Rule], recorded: RecordedRun
) -> Iterator[InjectedAnomaly]:
    registers: dict[Hashable, Register] = {}
    of_key = group_by((o for o in recorded.operations if o.args), lambda o: canonical(o.key))
    for read, demand in shuffled(
        _demands(Sessions(History(list(recorded.operations))), rule()), recorded.rng
    ):
        key = canonical(read.key)
        register = registers.get(key) or registers.setdefault(key, Register(of_key[key]))
        newer = Written(demand.version, demand.version.args[-1])
        older = register.replaced_by(newer, read)
        if older is not None:
            context = register.writers_of(older.value, until=completion(read))
            wrong = replace(read, value=older.value)
            yield InjectedAnomaly(_KIND, [*context, demand.version, *demand.because, wrong])


def _demands(sessions: Sessions, rule: Rule) -> list[tuple[Operation, Requirement]]:
    """Return the required versions of each read, querying the rule in session order."""
    return [
        (access.operation, demand)
        for session in sessions.by_process.values()
        for key, access in session.accesses
        if not access.writes and access.operation.f in READS
        for demand in rule.demands(sessions, session, key, access.place)
        if demand.version.f != "delete"
    ]


own_writes_unseen: AnomalyGenerator = partial(
    _stale_session_reads, partial(OwnAccesses, writes=True)
)
reads_undone: AnomalyGenerator = partial(_stale_session_reads, partial(OwnAccesses, writes=False))
earlier_writes_unseen: AnomalyGenerator = partial(
    _stale_session_reads, partial(SeenSessions, writes=True)
)
earlier_reads_unseen: AnomalyGenerator = partial(
    _stale_session_reads, partial(SeenSessions, writes=False)
)


def reads_that_go_back(recorded: RecordedRun) -> Iterator[InjectedAnomaly]:
    """Make a client read a value that it had already seen overwritten.

    If the value was written only once, this is invalid in every order that respects the client's
    own.
    """

    def of(operations: Sequence[Operation]) -> Iterator[InjectedAnomaly]:
        register = Register(operations)
        written_values = {write.operation.index: write.value for write in register.writes}
        known = [o for o in operations if o.outcome is Outcome.OK]
        known = [o for o in known if o.index in written_values or o.f in READS]
        clients = group_by(known, lambda operation: operation.process)
        for own in shuffled(list(clients.values()), recorded.rng):
            seen = [written_values.get(o.index, o.value) for o in own]
            for place in shuffled(range(1, len(own)), recorded.rng):
                before = _before(seen, place - 1)
                older = None if before is None else seen[before]
                if own[place].f in READS and register.never_again(older, seen[place - 1]):
                    context = register.writers_of(older, seen[place - 1], until=NEVER)
                    earlier_accesses = (
                        [own[place - 1]] if before is None else [own[before], own[place - 1]]
                    )
                    wrong = replace(own[place], value=older)
                    yield InjectedAnomaly(
                        _KIND, [*context, *earlier_accesses, wrong], options=REGISTER
                    )

    return round_robin(map(of, objects(recorded.operations, recorded.rng)))


def _before(seen: Sequence[Any], place: int) -> int | None:
    """Return the last position before `place` at which the client saw a different value."""
    value = canonical(seen[place])
    return next((p for p in range(place - 1, -1, -1) if canonical(seen[p]) != value), None)
