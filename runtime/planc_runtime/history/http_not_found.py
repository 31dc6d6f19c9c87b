"""Inference of whether "not found" responses in a history, such as 404, mean that a key was absent.

A read that gets such a response found nothing. A delete or cas was refused because its key does
not exist, so it was served. A write needs no existing key, so it was not served.

A client with a wrong URL gets the same status every time. The status therefore means "absent" only
where an operation of the same kind has also ended ok. With `fail on 404` the client records another
class, and this module leaves the operation as it is.

Only a request that names something can find it absent. A 404 for a fixed URL is an error, and so is
one that the engine has marked because the key had been written.
"""

from bisect import bisect_right
from collections.abc import Iterable, Sequence
from dataclasses import replace
from math import inf

from planc_runtime.history.operation import READS, Operation, Outcome
from planc_runtime.history.operation_kinds import FORGOTTEN, with_flows
from planc_runtime.interfaces.reply_class import KEY_MISSING, ReplyClass
from planc_vocabulary.operation_verbs import PERSISTENT_VERBS, VERBS, canonical_verb
from planc_vocabulary.phrases import join_words

CREATING_VERBS = frozenset(
    {"write", "add", "append", "increment", "decrement", "enqueue", "push", "acquire"}
    | {"transfer", "txn"}
)
"""Verbs for which "absent" is no valid response."""
READING_VERBS = frozenset({"read", "read_all", "contains", "dequeue", "pop", "watch"})
"""Verbs for which checkers take the value none to mean that nothing is there."""
_TAKING_VERBS = frozenset({"dequeue", "pop"})
_STORING_METHODS = ("POST", "PUT", "PATCH")
_STATUSES = ("404", "410", "NOT_FOUND")


def can_be_absent(verb: str, method: object) -> bool:
    """Return whether "absent" is a valid response; the HTTP method decides for an unknown verb."""
    if verb in VERBS:
        return verb not in CREATING_VERBS
    return not (isinstance(method, str) and method.upper() in _STORING_METHODS)


def with_absences(operations: list[Operation], *, as_data: bool = False) -> list[Operation]:
    """Return the operations with 404 and 410 interpreted.

    While writes get 404 too, the routes are gone and a read that gets 404 was not served. For
    consistency checkers (`as_data`) such a read still shows that the key cannot be found.
    """
    ok = Outcome.OK
    if KEY_MISSING.isdisjoint({o.reply_class for o in operations if o.outcome is not ok}):
        return operations
    working = {_kind(o) for o in operations if o.outcome is Outcome.OK} - CREATING_VERBS
    routes = _Routes([] if as_data else operations)
    errors = set[int]() if as_data else erroneous_404s(operations)

    def is_absent(o: Operation) -> bool:
        return _kind(o) in working and routes.exist(o) and id(o) not in errors

    return [
        _interpreted(o) if _is_not_found(o, as_data) and is_absent(o) else o for o in operations
    ]


def erroneous_404s(operations: Sequence[Operation]) -> set[int]:
    """Return the `id` of each operation whose 404 cannot mean that a key is absent."""
    forgotten = {id(o) for o in operations if FORGOTTEN in o.extra}
    if forgotten:
        stopped = _last_requests(operations).items()
        forgotten.update([flow for flow, last in stopped if FORGOTTEN in last.extra])
    return forgotten | _nameless_404s(operations)


def _nameless_404s(operations: Sequence[Operation]) -> set[int]:
    """Return the `id` of each operation that got 404 although it asked for nothing by name.

    A request names something by an argument, and a flow by those of its last request. The next
    message of a queue needs no name, and neither does the only register of a client.
    """
    suspects = [o for o in operations if _is_not_found(o) and _kind(o) not in _TAKING_VERBS]
    if all(o.args for o in suspects):
        return set()
    last_requests, empty_until = _last_requests(operations), _empty_until(operations)
    return {
        id(o)
        for o in suspects
        if not (o.args or last_requests.get(id(o), o).args)
        if not (_kind(o) in ("read", "delete") and o.invoked <= empty_until)
    }


def _last_requests(operations: Sequence[Operation]) -> dict[int, Operation]:
    """Return the last request of each flow, by the flow's `id`."""
    return {id(flow): request for request, flow in with_flows(operations)}


def _empty_until(operations: Sequence[Operation]) -> float:
    """Return the time until which a register without a key may have no value."""
    changes = [o for o in operations if _is_keyless_change(o)]
    if not changes:
        return -inf
    if any(_kind(o) == "delete" for o in changes):
        return inf
    found = (o.completed for o in operations if not o.args and o.succeeded and _kind(o) == "read")
    return min((at for at in found if at is not None), default=inf)


def _is_keyless_change(operation: Operation) -> bool:
    if (verb := _kind(operation)) not in PERSISTENT_VERBS:
        return False
    if operation.means is not None:
        return operation.means.key is None
    return len(operation.args) < len(VERBS[verb].roles) - (verb in ("increment", "decrement"))


def is_assumed_absent(operation: Operation) -> bool:
    """Return whether `with_absences` has turned the 404 or 410 of this read into the value none."""
    own = operation.own
    return operation.outcome is Outcome.OK and own is not None and _is_not_found(own)


def name_statuses(errors: Iterable[str | None]) -> str:
    """Return the statuses of some "not found" responses for a message, such as "404 or 410".

    The history has a status only at the start of the error, so no verdict may depend on this.
    """
    beginnings = {(error or "").partition(":")[0] for error in errors}
    return join_words([each for each in _STATUSES if each in beginnings], "or") or '"not found"'


def absence_declaration(status: object) -> str:
    """Return the line by which a client declares that a status of HTTP or gRPC means "absent"."""
    word = str(status).partition(":")[0]
    return f"absent on {word}" if word.isdigit() else 'absent when code == "NOT_FOUND"'


class _Routes:
    """Tracks for each node whether the latest write that it answered got 404."""

    def __init__(self, operations: list[Operation]) -> None:
        self._writes: dict[tuple[str, str | None], list[tuple[float, bool]]] = {}
        for o in operations:
            answered = o.outcome is Outcome.OK or _is_not_found(o)
            if answered and o.completed is not None and _kind(o) == "write":
                seen = self._writes.setdefault((o.workload, o.display_node), [])
                seen.append((o.completed, o.outcome is Outcome.OK))
        for seen in self._writes.values():
            seen.sort()

    def exist(self, operation: Operation) -> bool:
        seen = self._writes.get((operation.workload, operation.display_node), [])
        earlier = bisect_right(seen, (operation.completed or operation.invoked, True))
        return not earlier or seen[earlier - 1][1]


def _is_not_found(operation: Operation, as_data: bool = False) -> bool:
    found = operation.reply_class
    return found in KEY_MISSING if as_data else found is ReplyClass.NOT_FOUND


def _kind(operation: Operation) -> str:
    means = operation.means
    verb = canonical_verb(operation.f) if means is None else means.verb
    return "read" if verb in READS else verb


def _interpreted(operation: Operation) -> Operation:
    own = operation.own or operation
    if _kind(operation) == "read":
        return replace(
            operation, outcome=Outcome.OK, value=None, error=None, error_class=None, own=own
        )
    return replace(operation, error=None, error_class=ReplyClass.ABSENT, own=own)
