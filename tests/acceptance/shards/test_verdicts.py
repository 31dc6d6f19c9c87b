"""Each check fails a sharded store with a mistake, and passes its healthy twin."""

import pytest

from .settings import (
    ANYWHERE,
    BEHIND_ROUTERS,
    DECLARED,
    FAILS_OVER,
    FORWARDS,
    IN_MEMORY,
    LOCAL_READ,
    MANY_KEYS,
    REPLICATED,
    ROLES,
)

pytestmark = pytest.mark.process

COPIES = REPLICATED | LOCAL_READ
PROXIED = FORWARDS | DECLARED
LEADERS = REPLICATED | ROLES | FAILS_OVER
BY_OWNER = LEADERS | DECLARED | {"others": "refuse", "route": "route leader"}
OUTAGE = "run traffic for 6s { at 1s crash n1 for 4s }\n"
RECOVERY = f"{OUTAGE}expect recovery after each fault < 2s"
DOWNTIME = f"{OUTAGE}expect downtime < 2s"
MAJORITY = f"always majority_serves(store, 2s)\n{OUTAGE}"
HEALED = """always majority_serves(store, 2s)
run traffic for 8s { at 1s { stop n1; wait 1200ms; heal } }""".replace("; ", "\n")
NOTHING_LOST, LINEARIZABLE = (
    "expect no acknowledged write is lost",
    "expect history is linearizable",
)
LOAD = f"run traffic for 1s\n{NOTHING_LOST}"
EQUAL = "run traffic for 1s\nexpect history is replicas-equal"
EARLY_CRASH = f"run traffic for 2s {{ at 1s crash n3 for 200ms }}\n{NOTHING_LOST}"
FAILOVER = """
expect count(leaders(store)) == 2
expect leader_changes(store) == 0
call kv.write("key-0", 1)
crash n1 for good
wait until n3.role == "leader" within 5s
expect leader_changes(store) == 1
expect leader_changes(owners(store, "key-1")) == 0
expect call kv.read("key-0") has value == 1
"""


def after(fault, check=NOTHING_LOST):
    return f'call kv.write("key-0", 1)\n{fault} for 1s\ncall kv.read("key-0")\n{check}'


OUTAGES = {
    "a dead shard": ({}, RECOVERY, "failed", " on n1"),
    "a limit that it meets": ({}, OUTAGE + "expect recovery after each fault < 6s", "passed", ""),
    "others serve its keys": (ANYWHERE, DOWNTIME, "passed", ""),
    "many keys": (MANY_KEYS, DOWNTIME, "failed", "for the shard on n1"),
    "many keys behind a proxy": (MANY_KEYS | FORWARDS, RECOVERY, "inconclusive", "a dead shard"),
    "many keys with owners": (MANY_KEYS | PROXIED, RECOVERY, "failed", "for the shard on n1"),
    "many keys and a failover": (MANY_KEYS | LEADERS | FORWARDS, RECOVERY, "passed", ""),
    "a majority without a shard": (MANY_KEYS, MAJORITY, "failed", "was acknowledged for"),
    "a majority behind a proxy": (MANY_KEYS | FORWARDS, MAJORITY, "inconclusive", "a dead shard"),
    "a paused shard that no node names": (
        {"others": "disown", "keys": 3}, MAJORITY.replace("crash", "pause"), "failed", "",
    ),
    "a heal waits for the shard": (PROXIED, HEALED, "failed", "was acknowledged for"),
    "a heal after its failover": (PROXIED | LEADERS, HEALED, "passed", ""),
    "shards that only disown its keys": (
        {"others": "disown"}, OUTAGE + "expect availability on [n2, n3] >= 99%", "passed", "",
    ),
    "the shard that they disown": (
        {"others": "disown"}, OUTAGE + "expect availability on n1 >= 90%", "failed", "",
    ),
    "a majority with all keys": (ANYWHERE, MAJORITY, "passed", ""),
    "the other shards": ({}, OUTAGE + "expect availability on [n2, n3] >= 99%", "passed", ""),
    "a node that its clients leave": (
        ANYWHERE, OUTAGE + "expect error rate on n1 == 0%", "failed", "",
    ),
}  # fmt: skip
REPLICAS = {
    "replicas": (COPIES, LOAD, "passed", ""),
    "the replicas of one key": (COPIES, after("crash n3"), "passed", ""),
    "empty replicas": (COPIES | {"copies": "false"}, LOAD, "failed", ""),
    "a key without a copy": (COPIES | {"disowns": "n1 n2 n3 n4"}, LOAD, "inconclusive", ""),
    "a replica that disowns some keys": (
        COPIES | {"disowns": "n3:0"}, LOAD, "inconclusive", "n3 answered some final reads",
    ),
    "an owner that disowns all keys": (
        COPIES | PROXIED | {"disowns": "n3"}, LOAD, "inconclusive", "n3 failed final reads",
    ),
    "replicas behind routers": (COPIES | PROXIED | BEHIND_ROUTERS, LOAD, "passed", ""),
    "empty replicas behind routers": (
        COPIES | PROXIED | BEHIND_ROUTERS | {"copies": "false"}, LOAD, "failed", "store.n",
    ),
    "no local read behind routers": (
        REPLICATED | PROXIED | BEHIND_ROUTERS, LOAD, "passed", "nodes of store was not checked",
    ),
    "equal replicas": (COPIES, EQUAL, "passed", ""),
    "unequal replicas": (COPIES | PROXIED | {"copies": "false"}, EQUAL, "failed", ""),
}  # fmt: skip
EVIDENCE = {
    "the crash of the owner": ({}, after("crash n1"), "passed", ""),
    "an owner without a disk": (IN_MEMORY, after("crash n1"), "failed", ""),
    "the crash of another shard": (IN_MEMORY, after("crash n2"), "inconclusive", "nothing to lose"),
    "a property of the owner": ({}, after("crash n1", LINEARIZABLE), "passed", ""),
    "a property of another shard": (
        IN_MEMORY, after("crash n2", LINEARIZABLE), "inconclusive", "nothing to lose",
    ),
    "the pause of another shard": (PROXIED, after("pause n2"), "inconclusive", "nothing to lose"),
    "a load with one key": (IN_MEMORY | PROXIED | {"keys": 1}, EARLY_CRASH, "failed", ""),
    "its healthy twin": (PROXIED | {"keys": 1}, EARLY_CRASH, "passed", ""),
}  # fmt: skip
OF_ROLES = {
    "the changes of each shard's leader": (LEADERS | LOCAL_READ, FAILOVER, "passed", ""),
    "a call to the leader of a key": (BY_OWNER, FAILOVER, "passed", ""),
    "a load to the leader of a key": (BY_OWNER, f"{LOAD}\nexpect error rate == 0%", "passed", ""),
}
CASES = OUTAGES | REPLICAS | EVIDENCE | OF_ROLES


@pytest.mark.parametrize(("settings", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict(assert_verdict, settings, body, verdict, words):
    assert_verdict(settings, body, verdict, words)
