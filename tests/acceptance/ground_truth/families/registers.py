"""Key-value stores: on one node that crashes, with lagging reads, and replicated."""

from ..model import Behaviour, Family
from .plans import CRASH, LOOPS, PAUSE, READ_WRITE_MIXES, REGISTER, plan

_OUTAGE = Behaviour(breaks="availability time recovery latency throughput")
# Which share of the operations a partial outage affects depends on the mix.
_PARTIAL = Behaviour(breaks="availability recovery", undefined="time latency throughput")
_WRONG_DATA = "consistency staleness"
_FORGOTTEN = "availability time recovery latency throughput"
"""A 404 for an acknowledged key is an error. How many there are depends on the keys and the mix."""

CRASHES = Family(
    "register",
    plan("register", REGISTER + "timeout $timeout", "$loop\n mix $mix\n keys $keys uniform", CRASH),
    expectations={
        "durability": ["no acknowledged write is lost"],
        "consistency": ["history is linearizable"],
        "staleness": ["max staleness < 500ms"],
        "availability": ["availability after heal >= 97%", "error rate after heal < 3%"],
        "time": ["downtime < 2500ms", "availability over time >= 75%"],
        "recovery": ["recovery after each fault < 2500ms"],
        "latency": [
            "p90 latency after heal < 200ms",
            "mean latency after heal < 100ms",
            "max latency after heal < 250ms",
        ],
        "throughput": [
            "throughput after heal >= 30/s",
            "goodput after heal >= 25/s",
            "throughput in bytes after heal >= 20B/s",
        ],
    },
    behaviours={
        "healthy": Behaviour(),
        "missing_404": Behaviour(),
        "accepts_202": Behaviour(
            undefined="throughput", unprovable="durability consistency staleness"
        ),
        "not_modified_304": Behaviour(undefined="throughput"),
        "expires": Behaviour(undefined=f"durability {_WRONG_DATA} {_FORGOTTEN}"),
        "starts_slowly": Behaviour(undefined="availability latency"),
        "warms_up": Behaviour(undefined="availability latency"),
        "loses_data": Behaviour(breaks="durability consistency", undefined="staleness throughput"),
        "loses_data_404": Behaviour("durability consistency", undefined=f"staleness {_FORGOTTEN}"),
        "loses_recent_writes": Behaviour(breaks="durability", undefined=_WRONG_DATA),
        "loses_old_writes": Behaviour(breaks="durability", undefined=f"{_WRONG_DATA} throughput"),
        "drops_writes": Behaviour(breaks=f"durability {_WRONG_DATA}", undefined="throughput"),
        "stale_reads": Behaviour(breaks=_WRONG_DATA, undefined="durability throughput"),
        "errors": _OUTAGE,
        "hangs": _OUTAGE,
        "resets": _OUTAGE,
        "throttles": _OUTAGE,
        "stays_down": _OUTAGE,
        # A read that is answered with 404 has found nothing, and is served.
        "not_found": Behaviour(
            breaks="availability recovery durability consistency",
            undefined="time latency throughput staleness",
        ),
        "writes_not_found": _PARTIAL,
        "writes_fail": _PARTIAL,
        "reads_fail": _PARTIAL,
        "some_errors": Behaviour(breaks="availability", undefined="latency throughput recovery"),
        "some_hang": Behaviour("availability latency", undefined="time recovery throughput"),
        "slow": Behaviour(breaks="latency", undefined="throughput recovery"),
    },
    shapes={
        "at": ("2s", "5s"),
        "keys": (3, 100),
        "timeout": ("1s", "3s"),
        "mix": READ_WRITE_MIXES,
        "loop": LOOPS,
    },
)

_SESSIONS = ("read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads")
SESSIONS = Family(
    "sessions",
    plan("sessions", REGISTER, "clients 3\n $pace\n mix $mix\n keys $keys uniform", PAUSE),
    expectations={name: [f"history is {name}"] for name in (*_SESSIONS, "linearizable")},
    behaviours={
        "healthy": Behaviour(),
        "lagging_snapshot": Behaviour(breaks="read-your-writes linearizable"),
        "one_key_lags": Behaviour(
            breaks="read-your-writes monotonic-writes linearizable", undefined="writes-follow-reads"
        ),
        "some_reads_lag": Behaviour(breaks=" ".join((*_SESSIONS, "linearizable"))),
    },
    shapes={
        "at": ("1s", "3s"),
        "keys": (2, 4),
        "mix": ("read 70%, write 30%", "read 40%, write 60%"),
        "pace": ("think 30ms", "rate 100/s"),
    },
)

# The search for a sequential order is exponential, so this history is short.
SEQUENTIAL = Family(
    "sequential",
    plan(
        "sessions", REGISTER, "clients $clients\n rate 30/s\n keys 1 uniform", "run traffic for 2s"
    ),
    expectations={"order": ["history is sequential"]},
    behaviours={"healthy": Behaviour(), "lagging_snapshot": Behaviour(breaks="order")},
    shapes={"clients": (1, 3)},
)

DELETES = Family(
    "deletes",
    plan(
        "sessions",
        REGISTER + 'delete(k) DELETE "/delete/{k}"',
        "$loop\n mix read 70%, write 15%, delete 15%\n keys $keys uniform",
        PAUSE,
    ),
    expectations={
        "staleness": ["max staleness < 200ms"],
        "consistency": ["history is linearizable"],
        "durability": ["no acknowledged write is lost"],
    },
    behaviours={
        "healthy": Behaviour(),
        "late_deletes": Behaviour(breaks="staleness consistency", undefined="durability"),
    },
    shapes={"at": ("1s", "3s"), "keys": (3, 10), "loop": LOOPS},
)

# With few keys, each node soon overwrites its stale values by itself.
_DIVERGES = Behaviour(breaks="convergence", undefined="durability staleness")
REPLICATED = Family(
    "replicated",
    plan(
        "replicated",
        REGISTER + "route any",
        "$loop\n mix $mix\n keys $keys uniform",
        "run traffic for 10s { at $at partition n1 | others for 1s }",
        nodes=3,
    ),
    expectations={
        "convergence": ["history is replicas-equal"],
        "durability": ["no acknowledged write is lost"],
        "staleness": ["max staleness < 4s"],
        "availability": ["availability during faults >= 99%"],
        "balance": ["share of requests per node < 50%"],
    },
    behaviours={
        "healthy": Behaviour(),
        "gossips_slowly": Behaviour(),
        "missing_404": Behaviour(),
        "never_replicates": _DIVERGES,
        "stops_replicating": _DIVERGES,
        "one_deaf_node": _DIVERGES,
        "redirects_to_one": Behaviour(breaks="balance"),
    },
    shapes={"at": ("1s", "8s"), "keys": (10, 25), "mix": READ_WRITE_MIXES, "loop": LOOPS},
)

# Faults at the end of a load, between two loads, and one after another.
SCHEDULES = Family(
    "schedules",
    plan("register", REGISTER, "$loop\n mix $mix\n keys $keys uniform", "$body"),
    expectations={"durability": ["no acknowledged write is lost"]},
    behaviours={
        "healthy": Behaviour(),
        "missing_404": Behaviour(),
        "starts_slowly": Behaviour(),
        **dict.fromkeys(
            ("loses_data", "loses_data_404", "loses_recent_writes", "loses_old_writes"),
            Behaviour(breaks="durability"),
        ),
    },
    shapes={
        "body": (
            "run traffic for 4s { at 3s crash n1 }",
            "run traffic for 3s\n crash n1 for 1s",
            "run traffic for 3s\n restart n1\n wait 1s\n run traffic for 3s",
            "run traffic for 7s {\n at 2s crash n1 for 1s\n at 5s crash n1 for 1s\n }",
        ),
        "keys": (1, 1000),
        "mix": READ_WRITE_MIXES,
        "loop": LOOPS,
    },
)

# Two clients cannot send 20 requests a second to a service that takes 300 ms for each.
BACKLOG = Family(
    "backlog",
    plan(
        "register",
        REGISTER + "timeout $timeout",
        "clients 2\n rate 20/s",
        "restart n1\n wait 1s\n run traffic for 6s",
    ),
    expectations={
        "punctuality": ["send lag < 50ms"],
        "latency": ["p50 latency < 400ms"],
        "throughput": ["throughput within 10% of 20/s"],
    },
    behaviours={"healthy": Behaviour(), "slow": Behaviour("punctuality latency throughput")},
    shapes={"timeout": ("1s", "5s")},
)

FAMILIES = (CRASHES, SCHEDULES, BACKLOG, SESSIONS, SEQUENTIAL, DELETES, REPLICATED)
