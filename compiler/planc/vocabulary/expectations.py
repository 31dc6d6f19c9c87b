"""Tables of the consistency properties, metrics and time windows that an `expect` assertion
accepts.
"""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class HistoryProperty:
    name: str
    meaning: str


HISTORY_PROPERTIES: dict[str, HistoryProperty] = {
    name: HistoryProperty(name, meaning)
    for name, meaning in {
        "linearizable": "every operation takes effect atomically between its invocation and its "
        "completion",
        "sequential": "a total order of all operations preserves each client's order",
        "read-uncommitted": "transactions never overwrite each other's uncommitted writes (no G0)",
        "read-committed": "transactions see only others' final, committed writes (no G1)",
        "read-atomic": "a transaction sees all or none of another transaction's writes",
        "snapshot-isolated": "each transaction reads from one snapshot, and no update is lost",
        "strong-snapshot-isolated": "each snapshot also includes all earlier commits",
        "repeatable-read": "what a transaction read is unchanged until it ends (no G2-item)",
        "serializable": "the transactions have the effect of some serial order",
        "session-serializable": "the serial order also preserves the order of each client",
        "strict-serializable": "the serial order also preserves real-time order",
        "read-your-writes": "a client sees its own writes",
        "monotonic-reads": "a client never sees an older value after a newer one",
        "monotonic-writes": "a client's writes take effect in the order in which it sent them",
        "writes-follow-reads": "a write is ordered after the writes that its client had read",
        "at-least-once": "every acknowledged message was delivered",
        "exactly-once": "every acknowledged message was delivered exactly once",
        "ordered-per-sender": "the messages of one sender arrive in the order of sending",
        "unique-ids": "no id was issued twice",
        "set-total": "the set contains every element that was added, and no other",
        "counter-total": "the counter equals the sum of its increments",
        "queue-total": "every enqueued message was dequeued or is still in the queue",
        "bank-total": "every read of all accounts returns the same total",
        "mutually-exclusive": "no two owners held a lock or a lease at the same time",
        "fenced": "tokens increase, and no write with an older token is accepted after a newer one",
        "watch-ordered": "watchers receive each write once, in the order of the writes",
        "watch-complete": "no watcher misses a write between two writes that it received",
        "replicas-equal": "all nodes hold the same data after all faults are healed",
    }.items()
}
"""The properties by their name after `history is`. `NO_LOST_WRITES` has its own syntax."""

NO_LOST_WRITES = "no-lost-writes"

MODELS = (
    "register", "key-value", "text", "set", "counter", "queue", "stack", "list", "lock", "lease",
)  # fmt: skip
"""The built-in models that may follow `as`. `as python "module:function"` names a custom one."""

WINDOWS = ("during faults", "outside faults", "before faults", "after heal", "between")
