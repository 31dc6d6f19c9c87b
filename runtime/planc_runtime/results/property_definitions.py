"""One-sentence definitions of the history properties, for readers who do not know their names."""

MEANING = {
    "linearizable": "each operation takes effect atomically between its call and its response",
    "sequential": "all operations fit one total order that respects each client's own order",
    "read-uncommitted": "transactions never overwrite each other's uncommitted writes",
    "read-committed": "transactions read only committed writes",
    "read-atomic": "a transaction observes either all or none of another transaction's writes",
    "snapshot-isolated": "each transaction reads from one snapshot, and no update is lost",
    "strong-snapshot-isolated": "each transaction's snapshot includes all earlier commits",
    "repeatable-read": "what a transaction has read does not change until it ends",
    "serializable": "transactions are equivalent to some serial order",
    "session-serializable": "transactions fit a serial order that respects each client's order",
    "strict-serializable": "transactions fit a serial order that respects real time",
    "read-your-writes": "a client observes its own earlier writes",
    "monotonic-reads": "a client never reads an older value after a newer one",
    "monotonic-writes": "a client's writes are observed in the order in which it made them",
    "writes-follow-reads": "a client that observes a write also observes what its writer had read",
    "at-least-once": "every acknowledged message is delivered",
    "exactly-once": "every acknowledged message is delivered exactly once",
    "ordered-per-sender": "each sender's messages are delivered in the order of sending",
    "unique-ids": "no id is issued twice",
    "set-total": "the set contains every element that was added, and no other",
    "counter-total": "the counter equals the sum of its changes",
    "queue-total": "every enqueued message is dequeued, and no other",
    "bank-total": "transfers preserve the total balance",
    "mutually-exclusive": "at most one client holds a lock at a time",
    "fenced": "tokens increase, and a write with a stale token is refused",
    "watch-ordered": "watchers receive only written values, in the order of the writes",
    "watch-complete": "watchers receive every write, in the order of the writes",
    "replicas-equal": "all replicas hold the same data at the end",
}


def meaning(text: str) -> str:
    """Return the definition for `expect history is NAME`, or an empty string for other
    expectations.
    """
    words = text.partition(" as ")[0].split()
    if words[:2] != ["expect", "history"] or "not" in words:
        return ""
    return next((MEANING[word] for word in reversed(words) if word in MEANING), "")
