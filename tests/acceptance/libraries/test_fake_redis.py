"""The stand-in for Redis responds like a real server, and restores its data like one."""

import asyncio
import os
import random
import socket
from contextlib import asynccontextmanager, suppress

import pytest
from redis.asyncio import Redis
from tests.support.stores import HOST, redis_servers

from planc_libraries.fake_redis import main
from planc_libraries.redis_connection import Connection, ErrorReply
from planc_runtime.errors import NotSupported
from planc_runtime.interfaces.node import NodeInfo

SEQUENCES = int(os.environ.get("PLANC_SEQUENCES", "8"))
PARAMS = {"appendonly": "yes", "appendfsync": "no", "min_replicas": 0, "config": ""}
SCRIPT = "redis.call('RPUSH',KEYS[1],ARGV[1])return(redis.call('INCR',KEYS[2]))"
COMMANDS = [
    "SET s# $", "SET s# $ NX EX 5000", "GET s#", "INCR s#", "APPEND s# $", "DEL s# l#", "GET l#",
    "RPUSH l# $ $", "LPOP l#", "LMOVE l# l# LEFT RIGHT", "LREM l# 0 $", "BLPOP l# 0.001",
    "HSET h# $ $", "HDEL h# $", "HINCRBY h# $ 2", "SADD t# $ $", "SREM t# $", "SCARD t#",
    "ZADD z# $ $", "ZPOPMIN z#", "ZRANGEBYSCORE z# 0 $ WITHSCORES", "EXPIRE l# 5000", "PERSIST s#",
    "XADD x# $-1 field $", "XGROUP CREATE x# group 0 MKSTREAM", "XACK x# group $-1", "XLEN x#",
    "XREADGROUP GROUP group c$ COUNT 1 STREAMS x# >", "XTRIM x# MAXLEN 3", "RENAME s# s#",
    f"EVAL {SCRIPT} 2 l# s# $", "MULTI; INCR s#; RPUSH l# $; EXEC", "MULTI; SET s# $; DISCARD",
    "SELECT 1; SET s# $; SELECT 0",
]  # fmt: skip
READS = [
    "GET s#", "LRANGE l# 0 -1", "HLEN h#", "SORT t#", "ZRANGE z# 0 -1 WITHSCORES", "XRANGE x# - +",
    "XREADGROUP GROUP group c1 STREAMS x# 0", "PERSIST l#", "SELECT 1; GET s#; SELECT 0",
]  # fmt: skip


def node(folder, *, index=1, **params):
    with socket.create_server((HOST, 0)) as free:
        ports = {"redis": free.getsockname()[1]}
    return NodeInfo("n1", HOST, ports, folder, "store", index, (), PARAMS | params)


@asynccontextmanager
async def fake(folder):
    """Yield the port of a running stand-in."""
    info = node(folder)
    task = asyncio.create_task(main(info))
    while True:
        with suppress(ConnectionRefusedError):
            (await Connection.open(HOST, info.ports["redis"])).close()
            break
        assert not task.done(), task.result()
    try:
        yield info.ports["redis"]
    finally:
        task.cancel()
        await asyncio.wait([task])


@asynccontextmanager
async def client(port):
    """Yield a function that sends commands, and returns their replies or error codes."""
    connection = await Connection.open(HOST, port)

    async def reply(command):
        try:
            return await connection.command(*command.split())
        except ErrorReply as error:
            return f"-{str(error).split()[0]}"

    async def send(commands):
        return [await reply(each) for each in commands.split(";")]

    try:
        yield send
    finally:
        connection.close()


def generated(seed):
    rng = random.Random(seed)
    for template in rng.choices(COMMANDS, k=150):
        yield "".join(
            str(rng.randint(1, 2 if c == "#" else 9)) if c in "#$" else c for c in template
        )


@pytest.fixture(scope="module")
def real():
    with redis_servers(1, "--hz", "500") as servers:
        yield next(iter(servers))


@pytest.mark.system
@pytest.mark.parametrize("seed", range(SEQUENCES))
def test_replies_and_restored_data_equal_those_of_redis(seed, real, tmp_path):
    async def compare():
        async with client(real) as expected:
            await expected("FLUSHALL")
            async with fake(tmp_path) as port, client(port) as actual:
                for command in generated(seed):
                    assert await actual(command) == await expected(command), command
            async with fake(tmp_path) as port, client(port) as actual:
                for command in (each.replace("#", n) for each in READS for n in "12"):
                    assert await actual(command) == await expected(command), command

    asyncio.run(compare())


async def blocked_clients(port):
    """Return what three blocked clients get, of which the first disconnects."""
    async with client(port) as a, client(port) as b, client(port) as producer:
        async with client(port) as gone:
            abandoned = asyncio.create_task(gone("BLPOP jobs 0"))
            await round_trips(producer)
            abandoned.cancel()
        first = asyncio.create_task(a("BLMOVE jobs active LEFT RIGHT 0"))
        await round_trips(producer)
        second = asyncio.create_task(b("BLPOP jobs 0"))
        await round_trips(producer)
        return [await producer("RPUSH jobs 1 2 3; LRANGE jobs 0 -1"), await first, await second]


async def round_trips(send):
    """Return when the server has read what other clients have already sent."""
    await send("PING; PING; PING")


@pytest.mark.system
def test_blocked_clients_are_served_like_in_redis_and_their_pops_are_stored(real, tmp_path):
    async def compare():
        async with client(real) as expected:
            await expected("FLUSHALL")
        async with fake(tmp_path) as port:
            assert await blocked_clients(port) == await blocked_clients(real)
        async with fake(tmp_path) as port, client(port) as actual, client(real) as expected:
            lists = "LRANGE jobs 0 -1; LRANGE active 0 -1"
            assert await actual(lists) == await expected(lists)

    asyncio.run(compare())


def test_random_members_and_generated_ids_survive_a_restart_and_a_torn_entry(tmp_path):
    async def restart():
        reads = "SORT members; XRANGE events - +"
        async with fake(tmp_path) as port, client(port) as send:
            await send(f"SADD members {' '.join(map(str, range(60)))}; SPOP members 30")
            await send("XADD events * a 1; SPOP members; SPOP none; XADD events * a 2")
            before = await send(reads)
        with (tmp_path / "appendonly.aof").open("ab") as file:
            file.write(b'[[1.0, 0, "del"')
        for _ in range(2):
            async with fake(tmp_path) as port, client(port) as send:
                assert await send(reads) == before
                await send("SET other 1")

    asyncio.run(restart())


@pytest.mark.parametrize("settings", [{"index": 2}, {"min_replicas": 1}, {"config": "maxmemory 1"}])
def test_settings_that_are_not_modelled_skip_the_scenario(settings, tmp_path):
    with pytest.raises(NotSupported, match="Redis"):
        asyncio.run(main(node(tmp_path, **settings)))


async def published(port, protocol):
    async with Redis(host=HOST, port=port, protocol=protocol) as redis, redis.pubsub() as channel:
        await channel.psubscribe("job:*")
        messages = [await channel.get_message(timeout=None)]
        await redis.publish("job:1", "done")
        await redis.hset("job", mapping={"state": "done"})
        return [*messages, await channel.get_message(timeout=None), await redis.hgetall("job")]


@pytest.mark.system
@pytest.mark.parametrize("protocol", [2, 3])
def test_a_client_library_gets_the_same_messages_as_from_redis(protocol, real, tmp_path):
    async def compare():
        async with fake(tmp_path) as port:
            assert await published(port, protocol) == await published(real, protocol)

    asyncio.run(compare())
