"""A real Redis tells when the answer to a read expires, but only if it is seen to keep it."""

import asyncio
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from redis import Redis
from tests.runtime.clients.test_redis import HOST, server  # noqa: F401 (a fixture)

from planc_runtime.races.judge.discrepancies import Discrepancy
from planc_runtime.races.judge.stale_reads import _expires_within, with_lifetime
from planc_runtime.races.study import cache_entries
from planc_vocabulary.products import REDIS
from support.scripted_trials import judged

WEEK, KEY = 7 * 86_400, b'price:"tea" \xff\n'


def cached(seconds):
    return lambda redis: redis.get(KEY) or redis.set(KEY, 1, ex=seconds)


def with_session(read):
    return lambda redis: (redis.get("session"), read(redis))


def behind_short_entry(redis):
    if not redis.get("page"):
        cached(WEEK)(redis)
        redis.set("page", 1, ex=60)


def rate_limited(redis):
    if redis.incr("requests") == 1:
        redis.expire("requests", 60)


@pytest.mark.parametrize(
    ("read", "expires"),
    [
        pytest.param(cached(WEEK), False, id="a week"),
        pytest.param(cached(None), False, id="for good"),
        pytest.param(cached(60), True, id="a minute"),
        pytest.param(with_session(cached(60)), True, id="beside a session"),
        pytest.param(with_session(lambda _: None), None, id="a cache in memory"),
        pytest.param(rate_limited, None, id="a counter"),
        pytest.param(behind_short_entry, None, id="two levels"),
        pytest.param(
            lambda redis: cached(60)(redis) and redis.expire(KEY, 60), None, id="renewed by reads"
        ),
        pytest.param(
            lambda redis: redis.config_set("requirepass", "other"), None, id="without a login"
        ),
    ],
)
def test_the_expiry_of_an_answer(server, read, expires, monkeypatch):  # noqa: F811
    _, port = server
    monkeypatch.setattr(cache_entries, "REDIS", replace(REDIS, port=port))
    node = Mock(machine="cache", external=False, launch=None)
    node.placement = Mock(address=HOST, ports={"redis": port})
    services = Mock(stores=["cache"], **{"topology.nodes": lambda: [node]})

    async def ask():
        runner = Mock(**{"sender.send": AsyncMock(side_effect=lambda _: read(redis))})
        entries = cache_entries.CacheEntries(runner, services)
        await entries.learn(Mock(), ["read"])
        uses = await entries.uses_of(Mock(), "read")
        assert judged(_expires_within(None, "read", 90), lambda _: uses) is bool(expires)
        stale = Discrepancy("read", None, (), [], [])
        left = judged(with_lifetime(None, stale), lambda _: uses).seconds_left
        return None if left is None else left <= 90

    with Redis(HOST, port, db=3, protocol=2) as redis:
        redis.set("session", 1, ex=WEEK)
        assert asyncio.run(ask()) is expires
