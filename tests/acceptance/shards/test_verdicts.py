"""Each check fails a sharded store with a mistake, and passes its healthy twin."""

import pytest

from .settings import ANYWHERE, IN_MEMORY, LOCAL_READ, REPLICATED

pytestmark = pytest.mark.process

COPIES = REPLICATED | LOCAL_READ
OUTAGE = "run traffic for 8s { at 1s crash n1 for 5s }\n"
MAJORITY = f"always majority_serves(store, 2s)\n{OUTAGE}"
NOTHING_LOST = "expect no acknowledged write is lost"
LOAD = f"run traffic for 1s\n{NOTHING_LOST}"


def crash_of(node):
    return f'call kv.write("key-0", 1)\ncrash {node} for 1s\n{NOTHING_LOST}'


CASES = {
    "a dead shard": ({}, OUTAGE + "expect recovery after each fault < 2s", "failed", " on n1"),
    "its downtime": ({}, OUTAGE + "expect downtime < 2s", "failed", "traffic-"),
    "a limit that it meets": ({}, OUTAGE + "expect recovery after each fault < 7s", "passed", ""),
    "others serve its keys": (ANYWHERE, OUTAGE + "expect downtime < 2s", "passed", ""),
    "a majority without a shard": ({}, MAJORITY, "failed", "was acknowledged for"),
    "a majority with all keys": (ANYWHERE, MAJORITY, "passed", ""),
    "the other shards": ({}, OUTAGE + "expect availability on [n2, n3] >= 99%", "passed", ""),
    "a node that its clients leave": (
        ANYWHERE, OUTAGE + "expect error rate on n1 == 0%", "failed", "",
    ),
    "replicas": (COPIES, LOAD, "passed", ""),
    "the replicas of one key": (COPIES, crash_of("n3"), "passed", ""),
    "empty replicas": (COPIES | {"copies": "false"}, LOAD, "failed", ""),
    "a key without a copy": (COPIES | {"disowns": "n1 n2 n3 n4"}, LOAD, "inconclusive", ""),
    "the crash of the owner": ({}, crash_of("n1"), "passed", ""),
    "an owner without a disk": (IN_MEMORY, crash_of("n1"), "failed", ""),
    "the crash of another shard": (IN_MEMORY, crash_of("n2"), "inconclusive", "nothing to lose"),
}  # fmt: skip


@pytest.mark.parametrize(("settings", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict(assert_verdict, settings, body, verdict, words):
    assert_verdict(settings, body, verdict, words)
