"""Catalog of the negative controls, the defects that planc injects to verify that a test can fail.

Each has advice for a scenario that does not detect it.
"""

from dataclasses import dataclass

READS = frozenset({"read", "read_all", "contains"})
WRITES = frozenset(
    {
        "write", "cas", "delete", "add", "remove", "append", "increment", "decrement", "enqueue",
        "push", "transfer", "txn",
    }
)  # fmt: skip
DELIVERIES = frozenset({"dequeue", "pop", "watch"})
ACCUMULATING = frozenset({"enqueue", "append", "push", "increment", "decrement"})
"""Writes that change the state again when they are repeated."""


@dataclass(frozen=True, slots=True)
class Control:
    name: str
    defect: str
    """What the system appears to do while the control is applied."""
    advice: str
    """How to strengthen a scenario that does not detect the control."""
    verbs: frozenset[str] = frozenset()
    """The kinds of operation that it acts on. It acts on any kind if this is empty."""
    settings: tuple[str, ...] = ()
    """The settings that may follow its name in `--control`."""


_MORE_READS = (
    "read each key soon after it is written: compare the value that a call returns, add reads to "
    "the `mix`, or use fewer `keys`"
)
_ENOUGH_SAMPLES = "run the load for longer, so that the baseline and the rest can be compared"

CONTROLS: dict[str, Control] = {
    control.name: control
    for control in (
        Control(
            "lost-data",
            "all nodes lose their data at each fault",
            "after the fault, read what was written before it: compare the value that a call "
            "returns, add reads to the `mix`, or expect `no acknowledged write is lost`",
        ),
        Control(
            "no-recovery",
            "all nodes stop at a fault and never recover",
            "let the load continue after the fault for longer than the limit, and expect "
            "`recovery after each fault` or a successful call after the fault",
            settings=("fault",),
        ),
        Control(
            "isolated-replicas",
            "the nodes of each cluster cannot reach each other",
            "write through one node and read from the others, or expect "
            "`history is replicas-equal`",
        ),
        Control(
            "dropped-writes",
            "writes are acknowledged and dropped",
            _MORE_READS,
            WRITES,
            settings=("operations",),
        ),
        Control(
            "stale-reads",
            "reads return old values",
            "let each client read a key again after it has changed: use fewer `keys`, mix reads "
            "and writes, and run for longer than any limit on the age of reads",
            READS,
        ),
        Control(
            "duplicated-requests",
            "requests are applied twice",
            "consume or read everything that was written before the scenario ends",
            ACCUMULATING,
            settings=("operations",),
        ),
        Control(
            "duplicated-retries",
            "a request that is repeated with the same id is applied again",
            "send a request twice in a flow, and let the query return one row for each time that "
            "it was applied",
            settings=("operations",),
        ),
        Control(
            "wrong-values",
            "responses carry wrong values",
            "compare the value with what the flow has sent, or with another response",
            settings=("operations",),
        ),
        Control(
            "wrong-status",
            "nodes report wrong states and roles",
            "tighten the invariant so that some state of the nodes violates it",
        ),
        Control(
            "brief-crash",
            "all nodes crash for a moment",
            "tighten the invariant so that it is violated while no node runs",
        ),
        Control(
            "reordered-writes",
            "a client's writes are applied in the wrong order",
            "let each client send several messages to the same queue, and consume them all",
            frozenset({"enqueue", "append"}),
        ),
        Control(
            "false-failures",
            "writes are applied but reported as failed",
            _MORE_READS,
            WRITES,
            settings=("operations",),
        ),
        Control(
            "diverged-reads",
            "two sources of the same data return different results",
            "compare two different sources, such as an API and its table",
        ),
        Control(
            "split-transactions",
            "each step of a transaction is committed separately",
            "make transactions overlap: use more `clients`, fewer `keys` and more `steps`",
            frozenset({"txn"}),
        ),
        Control(
            "torn-reads",
            "a read of all accounts mixes two moments",
            "read all accounts more often, and move money between the reads",
            frozenset({"read", "read_all"}),
        ),
        Control(
            "double-grants",
            "a lock is granted while it is held",
            "make clients contend for a lock: use more `clients` and fewer `keys`",
            frozenset({"acquire"}),
        ),
        Control(
            "ignored-fencing",
            "a write with an outdated token is accepted",
            "write with an old token after a write to the same key with a newer token",
            frozenset({"write", "append", "add"}),
        ),
        Control(
            "repeated-ids",
            "an id or a fencing token is issued twice",
            "make the operation return the id (`returns`), and request several",
        ),
        Control(
            "duplicated-deliveries",
            "messages and events are delivered twice",
            "let each consumer or watcher receive several messages",
            DELIVERIES,
        ),
        Control(
            "missed-deliveries",
            "messages and events are not delivered",
            "let consumers and watchers continue until nothing is left",
            DELIVERIES,
        ),
        Control(
            "late-responses",
            "responses arrive later than the limit",
            "set the client's `timeout` above the latency limit, and send enough requests in the "
            "window",
            settings=("delay", "share"),
        ),
        Control(
            "late-deliveries",
            "subscribers receive their messages later than the limit",
            "give the workload `subscribers`, and send enough messages in the window",
            settings=("delay",),
        ),
        Control(
            "error-responses",
            "responses are errors",
            "tighten the expectation so that a service that only returns errors violates it",
            settings=("load", "lines"),
        ),
        Control(
            "false-successes",
            "requests that should be refused succeed",
            "check that the request was refused, or offer more load than the limit allows",
            settings=("load", "lines"),
        ),
        Control(
            "slowdown",
            "responses become slow after the baseline",
            _ENOUGH_SAMPLES,
            settings=("delay", "from"),
        ),
        Control(
            "brownout",
            "most responses become errors after the baseline",
            _ENOUGH_SAMPLES,
            settings=("from",),
        ),
    )
}
