"""Sequential model of a lease: a lock with `acquire(lock, owner, ttl)`, renew and release.

Time is part of a lease's semantics, so the state records when the linearized calls took effect,
always at the earliest possible time. An owner that acquires a lease at t holds it until t + ttl,
however late the response arrives, and the next owner may acquire it from then on. An earlier time
never forbids what a later one allows, so no other times need to be tried.

The model checks two safety properties: no owner acquires a lease that another holds, and no owner
renews a lease that it does not hold. A release by a former owner has no effect. A refusal while the
lease is free is valid, because a service may be slow to notice that a lease has expired.
"""

from collections.abc import Hashable
from dataclasses import replace
from math import inf, isnan
from typing import Any, ClassVar, cast

from planc_runtime.checkers.canonical_values import canonical
from planc_runtime.checkers.linearizable.call_record import Call, make_call
from planc_runtime.checkers.linearizable.container_models import number
from planc_runtime.checkers.linearizable.models import ILLEGAL, NamedModel, Verb
from planc_runtime.history.operation import Operation

_ARGUMENTS = 3
"""The lock, the owner, and the time to live in seconds."""


class Lease(NamedModel):
    """A lock that expires. Without a time to live, it is held until it is released."""

    name = "lease"
    initial: Hashable = (None, -inf, -inf)
    """The owner or None, the expiry time, and the time of the last linearized call."""
    verbs: ClassVar = {
        "acquire": Verb("acquire", 0),
        "renew": Verb("renew", 0),
        "keepalive": Verb("renew", 0),
        "keep_alive": Verb("renew", 0),
        "release": Verb("release", 0),
    }
    reads = frozenset[str]()

    def call(self, operation: Operation) -> tuple[Hashable, Call] | None:
        verb = self.verbs.get(operation.f)
        if verb is None or len(operation.args) > _ARGUMENTS:
            return None
        lock, owner, ttl = (*operation.args, None, None, None)[:_ARGUMENTS]
        if len(operation.args) < _ARGUMENTS - 1:
            owner = operation.process
        # The search treats calls with equal arguments as equal, so the times become arguments.
        call = make_call(operation, verb.f, (owner,))
        duration = inf if ttl is None else number(canonical(ttl))
        moments = (inf if isnan(duration) else duration, call.start[0], call.end[0])
        return repr(lock), replace(call, args=(*call.args, *moments))

    def pure(self, call: Call) -> bool:
        return call.answered and call.value == "false"

    def step(self, state: Any, call: Call) -> Any:
        if self.pure(call):
            return state
        owner, until, before = state
        asked, duration, start, end = cast(tuple[Hashable, float, float, float], call.args)
        now = max(before, start)
        if call.f == "acquire":
            now = now if owner is None else max(now, until)
            after = (asked, now + duration, now)
        elif call.f == "renew":
            if owner != asked:
                return ILLEGAL
            after = (owner, max(until, now + duration), now)
        else:
            after = (None, -inf, now) if owner == asked else (owner, until, now)
        # A call that got a response must take effect before that response.
        return after if now <= end or not call.answered else ILLEGAL


def is_lease(operation: Operation) -> bool:
    """Return whether an operation sets or extends the time to live of a lock."""
    return operation.f in ("renew", "keepalive", "keep_alive") or (
        operation.f == "acquire" and len(operation.args) == _ARGUMENTS
    )
