"""`owners` is an ordinary set of nodes, wherever planc has learned it from."""

import pytest

from .settings import DECLARED, FAILS_OVER, FORWARDS, LOCAL_READ, REPLICATED, ROLES

pytestmark = pytest.mark.process

SETS = """
expect owners(store, "key-1").name == ["n2", "n4"]
expect leader(owners(store, "key-1")) == n2
expect followers(owners(store, "key-0")).name == ["n3"]
expect (store - owners(store, "key-0")).name == ["n2", "n4"]
call kv.write("key-1", 1) on leader(owners(store, "key-1"))
"""
FAILOVER = """
call kv.write("key-0", 1)
crash leader(owners(store, "key-0")) for good
wait until leader(owners(store, "key-0")) == n3 within 5s
expect call kv.read("key-0") has value == 1
"""
BYSTANDERS = """
run traffic for 3s { at 1s crash owners(store, "key-0") for 1s }
expect availability on (store - owners(store, "key-0")) >= 99%
expect no log line of owners(store, "key-1") matches "error"
"""
FIRST = 'expect owners(store, "key-0").name == ["n1"]'
SHARDS = REPLICATED | ROLES
ADDRESSES = {"owners": 'owners(k) GET "/owners/{k}" returns "{n1.ip}:8000"'}
NO_NODE = {"owners": 'owners(k) GET "/role/" returns json.value'}

CASES = {
    "declared": (SHARDS | FORWARDS | DECLARED, SETS, "passed", ""),
    "redirects": (SHARDS | LOCAL_READ, SETS, "passed", ""),
    "redirects without a place": ({"others": "disown"}, FIRST, "passed", ""),
    "an address": (FORWARDS | ADDRESSES, FIRST, "passed", ""),
    "one shard": ({"shards": 1}, 'expect count(owners(store, "a")) == 3', "passed", ""),
    "a failover": (SHARDS | FAILS_OVER, FAILOVER, "passed", ""),
    "no failover": (SHARDS | DECLARED, FAILOVER, "failed", ""),
    "a fault and a measure": ({}, BYSTANDERS, "passed", ""),
    "no way to know": (FORWARDS, FIRST, "error", "give the client an operation `owners(k)`"),
    "no node": (NO_NODE, FIRST, "error", "neither the name nor the address"),
}


@pytest.mark.parametrize(("settings", "body", "verdict", "words"), CASES.values(), ids=CASES)
def test_the_verdict(assert_verdict, settings, body, verdict, words):
    assert_verdict(settings, body, verdict, words)
