"""The systems under test: the reference services of the ground truth, with what they promise."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field

_OPERATION = re.compile(r'^(\w+)\(.*?\) [A-Z]+ "/(\w+)')


@dataclass(frozen=True)
class System:
    service: str
    """The class, as `MODULE:NAME`."""
    client: tuple[str, ...]
    mix: tuple[str, ...]
    """The operations of the load, which get equal shares."""
    call: str
    """A single request that leaves the keys of the load alone."""
    promises: tuple[str, ...]
    """The expectations about data that the healthy system meets."""
    bugs: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    """The promises that each behaviour of the reference service breaks."""
    damage: Mapping[tuple[str, str], tuple[str, ...]] = field(default_factory=dict)
    """The promises that an effect on an operation breaks, at any node, key and time."""
    keys: int = 3
    rate: int = 20
    nodes: int = 1
    durable: bool = True
    """Whether the healthy service keeps its data across a crash."""
    keyed: bool = True
    """Whether each operation of the load has a key in its path."""

    def path_of(self, operation: str) -> str:
        """Return the name by which the service knows an operation of the client."""
        paths = dict(found.groups() for line in self.client if (found := _OPERATION.match(line)))
        return paths.get(operation, operation)


def _history(properties: str) -> tuple[str, ...]:
    return tuple(f"history is {name}" for name in properties.split())


def _appears(times: str) -> str:
    return (
        f"every acknowledged api.place appears {times} in call api.shipments() on store within 2s"
    )


NOT_LOST = "no acknowledged write is lost"
_READ = 'read(k) GET "/read/{k}" returns json.value'
_WRITE = 'write(k, v) PUT "/write/{k}" json { value: v }'
_SESSIONS = _history("read-your-writes monotonic-reads monotonic-writes writes-follow-reads")
_LINEARIZABLE = _history("linearizable")

REGISTER = System(
    "register:Register",
    (_READ, _WRITE),
    mix=("read", "write"),
    call='api.write("own", 1)',
    promises=(NOT_LOST, *_LINEARIZABLE, *_SESSIONS, "max staleness < 500ms"),
    bugs={"loses_data": (NOT_LOST, *_LINEARIZABLE)},
    damage={("ignores", "write"): _LINEARIZABLE, ("ignores", "read"): _LINEARIZABLE},
    keys=2,
)
SESSIONS = System(
    "sessions:Sessions",
    (_READ, _WRITE, 'delete(k) DELETE "/delete/{k}"'),
    mix=("read", "write", "delete"),
    call='api.write("own", 1)',
    promises=(NOT_LOST, *_LINEARIZABLE, *_SESSIONS),
    bugs={
        "lagging_snapshot": (*_history("read-your-writes linearizable"), "max staleness < 200ms"),
        "some_reads_lag": _SESSIONS,
    },
    keys=2,
    rate=40,
    durable=False,
)
ONE_KEY = System(
    "sessions:Sessions",
    (_READ, _WRITE),
    mix=("read", "write"),
    call='api.read("own")',
    promises=_history("sequential"),
    bugs={"lagging_snapshot": _history("sequential")},
    keys=1,
    rate=12,
    durable=False,
)
REPLICAS = System(
    "defective:GossipingReplica",
    (_READ, _WRITE),
    mix=("read", "write"),
    call='api.write("own", 1)',
    promises=(*_history("replicas-equal"), "max staleness < 4s"),
    bugs=dict.fromkeys(
        ("never_replicates", "one_deaf_node"), (*_history("replicas-equal"), NOT_LOST)
    ),
    nodes=3,
)
_WHOLE_SET = (NOT_LOST, *_history("set-total linearizable"))
SET = System(
    "collection:Collection",
    (
        'add(k, v) POST "/add/{k}" json { value: v }',
        'read(k) GET "/elements/{k}" returns json.value',
    ),
    mix=("add", "read"),
    call='api.read("own")',
    promises=_WHOLE_SET,
    bugs={"loses_data": _WHOLE_SET},
    damage={("ignores", "add"): _WHOLE_SET},
    keys=2,
)
_TOTAL = _history("counter-total")
COUNTER = System(
    "collection:Collection",
    (
        'increment(k, n) POST "/add/{k}" json { value: n }',
        'read(k) GET "/sum/{k}" returns json.value',
    ),
    mix=("increment", "read"),
    call='api.increment("own", 1)',
    promises=_TOTAL,
    bugs={"loses_data": _TOTAL},
    damage={("ignores", "increment"): _TOTAL, ("repeats", "increment"): _TOTAL},
    keys=2,
)
_ONCE = _history("exactly-once queue-total")
_DELIVERED = (*_history("at-least-once"), *_ONCE)
QUEUE = System(
    "collection:Collection",
    (
        'enqueue(k, v) POST "/add/{k}" json { value: v }',
        'dequeue(k) POST "/dequeue/{k}" returns json.value',
    ),
    mix=("enqueue", "dequeue"),
    call='api.dequeue("own")',
    promises=(*_DELIVERED, *_history("ordered-per-sender")),
    damage={("ignores", "enqueue"): _DELIVERED, ("repeats", "enqueue"): _ONCE},
    keys=2,
)
_UNIQUE = _history("unique-ids")
IDS = System(
    "collection:Collection",
    ('issue() POST "/issue" returns json.value',),
    mix=("issue",),
    call="api.issue()",
    promises=_UNIQUE,
    bugs={"loses_data": _UNIQUE},
    damage={("caches", "issue"): _UNIQUE},
    keyed=False,
)
LOCKS = System(
    "lock:Locks",
    (
        'acquire(k, owner, n) POST "/acquire/{k}" json { owner: owner, ttl: n } returns json.value',
        'release(k, owner) POST "/release/{k}" json { owner: owner }',
        'write(k, v, token) PUT "/write/{k}" json { value: v, token: token }',
    ),
    mix=("acquire", "release", "write"),
    call='api.acquire("own", "me", 1)',
    promises=_history("mutually-exclusive fenced"),
    bugs={"grants_twice": _history("mutually-exclusive"), "constant_token": _history("fenced")},
    keys=2,
    rate=30,
)
_SERIAL = _history("repeatable-read serializable session-serializable strict-serializable")
_ATOMIC = (*_history("read-atomic snapshot-isolated strong-snapshot-isolated"), *_SERIAL)
_LEVELS = (*_history("read-uncommitted read-committed"), *_ATOMIC)
TRANSACTIONS = System(
    "transactions:Database",
    ('txn(steps) POST "/txn" json { steps: steps } returns json.value',),
    mix=("txn",),
    call='api.txn([["r", "own", none]])',
    promises=_LEVELS,
    bugs={"read_committed": _ATOMIC, "dirty_writes": _LEVELS},
    rate=40,
    durable=False,
    keyed=False,
)
BANK = System(
    "transactions:Database",
    (
        'transfer(k, target t, n) POST "/transfer/{k}" json { target: t, amount: n }',
        'read_all() GET "/balances" returns json.value',
    ),
    mix=("transfer", "read_all"),
    call="api.read_all()",
    promises=_history("bank-total"),
    bugs={"forgets_credits": _history("bank-total")},
    keys=5,
    durable=False,
    keyed=False,
)
_SHIPPED = _appears("exactly once"), _appears("at least once")
_LISTED = "call api.listing() on store agrees with call api.shipments() on store within 2s"
ORDERS = System(
    "orders:Orders",
    (
        'place(v) POST "/place" json { value: v } returns json.value',
        'shipments() GET "/shipments" returns json.value',
        'listing() GET "/listing" returns without(json.value, "link")',
    ),
    mix=("place",),
    call="api.shipments()",
    promises=(*_SHIPPED, _appears("at most once"), _LISTED),
    bugs={"drops_writes": _SHIPPED, "omits_rows": (_LISTED,)},
    damage={("repeats", "place"): (_appears("exactly once"), _appears("at most once"))},
    rate=10,
    keyed=False,
)
_COMPLETE = (
    *_history("at-least-once exactly-once watch-complete"),
    "max delivery latency < 3s",
)
_NO_REPEAT = _history("exactly-once watch-ordered watch-complete")
STREAMS = System(
    "stream:Topics",
    ('publish(k, v) POST "/publish/{k}" json { value: v }',),
    mix=("publish",),
    call='api.publish("own", 1)',
    promises=(*_COMPLETE, *_history("ordered-per-sender watch-ordered")),
    bugs={"reverses": _history("ordered-per-sender watch-ordered")},
    damage={("ignores", "publish"): _COMPLETE, ("repeats", "publish"): _NO_REPEAT},
    keys=2,
    rate=15,
)
JOBS = System(
    "jobs:Jobs",
    (
        'submit(k, v) POST "/submit/{k}" json { value: v } returns json.value',
        'job(id) GET "/job/{id}"',
        "convert(k, v) flow {",
        "  let id = call submit(k, v)",
        "  call job(id) until code == 200 every 100ms within 500ms",
        "}",
    ),
    mix=("convert",),
    call='api.submit("own", "1")',
    promises=(),
    keys=1000,
    rate=5,
    durable=False,
)
RESOURCES = System(
    "resources:Resources",
    ('visit() GET "/visit"',),
    mix=("visit",),
    call="api.visit()",
    promises=("open files of store < 40", 'max of metric "backlog" of store < 20'),
    bugs={
        "leaks_files": ("open files of store < 40", "open files growth of store < 20"),
        "counts_errors": (
            'increase of metric "responses_total" with { code: "500" } of store < 5',
            'rate of metric "responses_total" with { code: "500" } of store < 1/s',
        ),
        "backlog_grows": (
            'max of metric "backlog" of store < 20',
            'mean of metric "backlog" of store < 10',
            'min of metric "free_slots" of store > 10',
        ),
    },
    keyed=False,
)

FAULTLESS = (REGISTER, SESSIONS, REPLICAS, SET, COUNTER, QUEUE, IDS, TRANSACTIONS, BANK, STREAMS)
"""The systems that accept every request when they are healthy."""
OF_SINGLE_KEYS = (REGISTER, SET, COUNTER)
"""The durable systems whose keys are independent, so that nodes can divide them."""
ALL = (*FAULTLESS, ONE_KEY, LOCKS, ORDERS, RESOURCES)
"""The systems whose operations are single requests."""
