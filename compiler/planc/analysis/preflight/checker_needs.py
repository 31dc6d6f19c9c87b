"""Check that the clients of a scenario have the operations that its checkers examine.

Without them, the run would be inconclusive. It can still run, so these findings are warnings.
"""

from collections.abc import Iterable, Sequence

from planc import model as m
from planc.analysis.diagnostic_sink import DiagnosticSink
from planc.analysis.names.operation_meaning import meaning_of
from planc.diagnostics import Severity
from planc_vocabulary.operation_verbs import PERSISTENT_VERBS, VERBS
from planc_vocabulary.parameter_roles import CERTAIN_KEYS
lazy from planc.analysis.preflight.read_back_advice import read_back_advice

_DURABILITY = "no-lost-writes"
_ADDS, _MESSAGES = (
    ("add", "append"),
    (("enqueue", "add", "append", "push"), ("dequeue", "read", "pop")),
)
_SESSIONS = (("read", "cas"),)
_NEEDS: dict[str, tuple[tuple[str, ...], ...]] = {
    **dict.fromkeys(("linearizable", "sequential"), (("write", *VERBS),)),
    **dict.fromkeys(("read-your-writes", "monotonic-reads"), _SESSIONS),
    **dict.fromkeys(("monotonic-writes", "writes-follow-reads"), _SESSIONS),
    **dict.fromkeys(
        (
            "read-uncommitted", "read-committed", "read-atomic", "snapshot-isolated",
            "strong-snapshot-isolated", "repeatable-read", "serializable", "session-serializable",
            "strict-serializable",
        ),
        (("txn", *VERBS),),
    ),
    **dict.fromkeys(("at-least-once", "exactly-once", "ordered-per-sender"), _MESSAGES),
    "queue-total": _MESSAGES,
    "set-total": (_ADDS, ("read",)),
    "counter-total": (("increment", "decrement", "add", "read"),),
    "bank-total": (("read_all", "txn"),),
    "mutually-exclusive": (("acquire",),),
    "fenced": (("acquire",),),
    "watch-ordered": (("watch",),),
    "watch-complete": (("watch",),),
    "replicas-equal": (("read",),),
}  # fmt: skip
"""For each property, sets of verbs. Some client must have a verb of each; the first is typical."""


def check_needs(problems: DiagnosticSink, plan: m.Plan, scenario: m.Scenario) -> None:
    """Warn about each expectation of a scenario that its clients cannot decide."""
    parts = list(m.walk_scenario(plan, scenario))
    clients = [each for each in plan.declarations if isinstance(each, m.Client)]
    # Python code may send anything, and so may a client that does not declare its operations.
    if any(isinstance(each, m.PythonCall | m.Explore) for each in parts):
        return
    loads: list[m.Workload] = []
    sent: list[tuple[m.Client, m.Operation]] = []
    for part in parts:
        client, names = None, list[str]()
        if isinstance(part, m.ClientCall):
            client, names = plan.find(part.client.key), [part.operation]
        elif isinstance(part, m.Reference) and isinstance(load := plan.find(part.key), m.Workload):
            client, names = plan.find(load.client.key), [name for name, _ in load.mix]
            loads.append(load)
        if isinstance(client, m.Client):
            if not client.operations:
                return
            sent += [(client, each) for each in _with_steps(client, names)]
    if sent:
        for part in parts:
            if not isinstance(part, m.ExpectHistory) or part.span.path != plan.path or part.model:
                continue
            if part.property == _DURABILITY:
                found = _undecided_durability(plan, loads, sent)
            elif any(each.subscribers for each in loads):
                continue
            else:
                found = _lacking_verb(part.property, clients)
            if found is not None:
                message = f"this check will be inconclusive: {found[0]}"
                problems.report(
                    "missing-operation",
                    part.span,
                    message,
                    help=found[1],
                    severity=Severity.WARNING,
                )


def _with_steps(client: m.Client, names: Sequence[str]) -> list[m.Operation]:
    """Return some operations, or all, and those that their flows call."""
    wanted = list(names or (each.name for each in client.operations))
    for name in wanted:
        if operation := client.operation(name):
            wanted += [each for each in operation.calls if each not in wanted]
    return [each for each in client.operations if each.name in wanted]


def _verbs(operations: Iterable[m.Operation]) -> set[str]:
    return {meaning_of(each).verb for each in operations}


def _lacking_verb(prop: str, clients: Sequence[m.Client]) -> tuple[str, str] | None:
    verbs = _verbs(each for client in clients for each in client.operations)
    for needed in _NEEDS.get(prop, ()):
        if verbs.isdisjoint(needed):
            verb = VERBS[needed[0]]
            return (
                f"`{prop}` examines operations such as `{verb.name}`, and no client has one",
                f"write `as {verb.name}` after the parameters of an operation that {verb.meaning}",
            )
    return None


def _undecided_durability(
    plan: m.Plan, loads: Sequence[m.Workload], sent: Sequence[tuple[m.Client, m.Operation]]
) -> tuple[str, str] | None:
    """Return why no write can be read back, and what to write instead."""
    workloads = [each for each in plan.declarations if isinstance(each, m.Workload)]
    clients = {client.key: client for client, _ in sent}
    for load in loads:
        client = clients[load.client.key]
        shared = load.keys and load.keys.name
        others = (e for e in workloads if shared and e.keys and e.keys.name == shared)
        if any(each.client.key != client.key for each in others):
            continue
        own = [each for owner, each in sent if owner is client]
        if "txn" in _verbs(own):
            continue  # A transaction names its keys, and can read them back.
        reads = [each for each in client.operations if meaning_of(each).verb == "read"]
        read = next((each for each in reads if each.name == "read"), reads[0] if reads else None)
        writes = [each for each in own if meaning_of(each).verb in PERSISTENT_VERBS]
        if read is None:
            reason = f"the client `{client.name}` has no `read`"
        elif len(read.parameters) > 1:
            reason = f"`{read.name}` takes more than a key"
        elif read.parameters and writes and all(_lacks_key(each, read) for each in writes):
            reason = f"`{read.name}` takes a key that no write chooses"
        else:
            continue
        return f"{reason}, so nothing can be read back", read_back_advice(client, own)
    if _verbs(each for _, each in sent).isdisjoint(PERSISTENT_VERBS):
        for client in clients.values():
            own = [each for owner, each in sent if owner is client]
            if not _verbs(own) <= VERBS.keys():
                reason = "no operation of the scenario is a `write` or an `add` to the checkers"
                return reason, read_back_advice(client, own)
    return None


def _lacks_key(write: m.Operation, read: m.Operation) -> bool:
    """Return whether a write has no key, or returns the one that the read takes."""
    if meaning_of(write).key is None:
        return bool(write.parameters)
    [key] = read.parameters
    is_returned = isinstance(write.returns, m.Member) and write.returns.field == key
    return is_returned and {key, *CERTAIN_KEYS}.isdisjoint(write.parameters)
