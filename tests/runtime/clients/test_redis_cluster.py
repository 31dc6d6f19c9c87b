"""The Redis client on a real cluster of three primaries and three replicas."""

import asyncio
import itertools
import random
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from contextvars import copy_context
from functools import partial
from typing import Any

import pytest
import redis
from redis.crc import key_slot
from tests.support.stores import HOST, redis_servers

import planc_runtime.api as planc
from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, RedisCommand, connect
from planc_runtime.clients.errors import NoResponse
from planc_runtime.clients.redis.slots import SLOTS, slot_of
from planc_runtime.clients.redis.transport import RedisTransport
from planc_runtime.engine.clients import factory
from planc_runtime.history.history import History
from planc_runtime.history.operation_kinds import ATTEMPTS, REFERRED
from planc_runtime.interfaces.client import Connection
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_runtime.plan.declarations.entities import Operation
from planc_runtime.plan.values.scope import Scope
from planc_runtime.workloads import KeySpace, LoadSpec, OperationShape, drive
from support import loop_clock

pytestmark = [pytest.mark.process, pytest.mark.realtime]

ANY = OperationSpec(
    "any", ("words",), lambda s: RedisCommand(tuple(s["words"])), lambda s: s["reply"]
)
TAGS = ["b", "c", "a"]
"""Hash tags of slots that the first, the second and the third primary own."""


def until(condition: Callable[[], Any]) -> None:
    """Poll, because a cluster announces no event when its gossip has converged."""
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


class Cluster:
    def __init__(self, servers: dict[int, Any]) -> None:
        self.ports, self.processes = list(servers), list(servers.values())
        self.nodes: list[Any] = [redis.Redis(HOST, port, protocol=2) for port in self.ports]
        self.ids = [self.admin(n, "MYID").decode() for n in range(6)]
        for n in range(3):
            self.admin(n, "ADDSLOTS", *range(n * SLOTS // 3, (n + 1) * SLOTS // 3))
            self.admin(n, "SET-CONFIG-EPOCH", n + 1)
        for n, other in itertools.combinations(range(6), 2):
            self.admin(n, "MEET", HOST, self.ports[other])
        for n in range(3, 6):
            until(partial(self.knows, n, self.ids[n - 3]))
            self.admin(n, "REPLICATE", self.ids[n - 3])
        until(lambda: all(b"cluster_state:ok" in self.admin(n, "INFO") for n in range(6)))
        until(lambda: all(self.admin(n, "NODES").count(b"slave") == 3 for n in range(6)))

    def admin(self, node: int, *words: Any) -> Any:
        return self.nodes[node].execute_command("CLUSTER", *words)

    def knows(self, node: int, other: str) -> bool:
        return other.encode() in self.admin(node, "NODES")

    def errors(self, code: str) -> int:
        counts = (node.info("errorstats").get(f"errorstat_{code}", {}) for node in self.nodes)
        return sum(each.get("count", 0) for each in counts)

    def client(self, start: int = 0, *operations: OperationSpec, **settings: Any) -> Connection:
        named = {each.name: each for each in (ANY, *operations)}
        spec = ClientSpec("kv", "redis", named, **{"timeout": 30.0, **settings})
        nodes = [Endpoint(f"n{n}", HOST, port) for n, port in enumerate(self.ports)]
        return connect(spec, nodes, clock=loop_clock.now, rng=random.Random(1), start=start)

    def migration(self, slot: int, source: int, target: int) -> Iterator[None]:
        """Move a slot key by key, and yield after each step."""
        self.admin(target, "SETSLOT", slot, "IMPORTING", self.ids[source])
        self.admin(source, "SETSLOT", slot, "MIGRATING", self.ids[target])
        yield
        while keys := self.admin(source, "GETKEYSINSLOT", slot, 1):
            self.nodes[source].migrate(HOST, self.ports[target], keys, 0, 30_000)
            yield
        for node in dict.fromkeys((target, source, 0, 1, 2)):
            self.admin(node, "SETSLOT", slot, "NODE", self.ids[target])
        yield

    @contextmanager
    def paused(self, node: int) -> Iterator[None]:
        self.processes[node].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.processes[node].send_signal(signal.SIGCONT)


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    options = ["--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", "--hz", "50"]
    with redis_servers(6, *options) as servers:
        made = Cluster(servers)
        yield made
        for node in made.nodes:
            node.close()


def test_slots_are_those_of_redis_py() -> None:
    rng = random.Random(3)
    keys = [bytes(rng.choices(b"{}{}ab\xff\r\n", k=rng.randrange(9))) for _ in range(3000)]
    assert [slot_of(key) for key in keys] == [key_slot(key) for key in keys]


@pytest.mark.system
def test_generated_commands_agree_with_redis_py_while_a_slot_migrates(cluster: Cluster) -> None:
    """Both clients get the same commands, each on keys of its own in the same slots."""
    rng, moving = random.Random(23), "moving"
    slot = slot_of(moving.encode())
    source = slot * 3 // SLOTS
    templates = [("GET",), ("INCR",), ("INCR",), ("APPEND", "0"), ("GETSET", "7"), ("GETDEL",)]

    async def run() -> None:
        client = cluster.client(4)
        with redis.RedisCluster(HOST, cluster.ports[0], decode_responses=True) as reference:
            steps = cluster.migration(slot, source, (source + 1) % 3)
            for _ in itertools.chain(range(5), steps, range(2)):
                for _ in range(20):
                    key = f"{{{rng.choice([*TAGS, moving, moving, moving])}}}{rng.randrange(5)}"
                    name, *rest = rng.choice(templates)
                    reply = await client.invoke("any", ((name, key + "ours", *rest),))
                    try:
                        expected = reference.execute_command(name, key + "theirs", *rest)
                    except redis.ResponseError:
                        assert reply.outcome is Outcome.FAIL
                    else:
                        assert (reply.outcome, reply.value) == (Outcome.OK, expected), reply.error
        await client.close()

    asyncio.run(run())
    assert cluster.errors("ASK") > 10


@pytest.mark.parametrize(
    ("subscribe", "publish"),
    [("SUBSCRIBE", "PUBLISH"), ("PSUBSCRIBE", "PUBLISH"), ("SSUBSCRIBE", "SPUBLISH")],
)
def test_a_subscription_at_any_node_gets_the_messages(
    cluster: Cluster, subscribe: str, publish: str
) -> None:
    channel = f"{{b}}{subscribe}"

    async def run() -> list[str]:
        publisher = cluster.client(1)
        waits = [
            asyncio.create_task(cluster.client(n).invoke("any", ((subscribe, channel),)))
            for n in range(6)
        ]
        while not all(each.done() for each in waits):
            await publisher.invoke("any", ((publish, channel, "hello"),))
            await asyncio.wait(waits, timeout=0.05)
        await publisher.close()
        assert [each.result().value for each in waits] == ["hello"] * 6
        return [each.result().node or "" for each in waits]

    served_by = asyncio.run(run())
    if subscribe == "SSUBSCRIBE":
        assert set(served_by) <= {"n0", "n3"}
    else:
        assert served_by == [f"n{n}" for n in range(6)]


def test_a_subscription_ends_when_its_slot_moves_and_the_next_one_follows(cluster: Cluster) -> None:
    slot = slot_of(b"wandering")
    source = slot * 3 // SLOTS
    target = (source + 1) % 3
    nodes = [Endpoint(f"n{n}", HOST, port) for n, port in enumerate(cluster.ports)]
    transport = RedisTransport(ClientSpec("kv", "redis", {}, timeout=30.0))
    transport.meet(nodes)
    scope = {"words": ("SSUBSCRIBE", "wandering")}

    async def run() -> None:
        stream = await transport.subscribe(nodes[source], ANY, scope)
        list(cluster.migration(slot, source, target))
        with closing(stream), pytest.raises(NoResponse, match="ended the subscription"):
            await stream.receive()
        with closing(await transport.subscribe(nodes[source], ANY, scope)) as stream:
            cluster.nodes[target].spublish("wandering", "here")
            assert await stream.receive() == {"reply": "here", "channel": "wandering"}

    asyncio.run(run())
    assert transport.asked is nodes[target]


def test_keys_on_both_sides_of_a_migration_are_tried_again(cluster: Cluster) -> None:
    slot = slot_of(b"split")
    source = slot * 3 // SLOTS
    cluster.nodes[source].mset({"{split}1": 1, "{split}2": 2})
    steps = cluster.migration(slot, source, (source + 1) % 3)
    next(steps), next(steps)

    async def run() -> Any:
        client = cluster.client()
        reply = asyncio.ensure_future(client.invoke("any", (("MGET", "{split}1", "{split}2"),)))
        await asyncio.to_thread(until, lambda: reply.done() or cluster.errors("TRYAGAIN"))
        list(steps)
        value = (await reply).value
        await client.close()
        return value

    assert asyncio.run(run()) == ["1", "2"]


def test_a_load_is_redirected_once_and_counts_every_increment(cluster: Cluster) -> None:
    key = planc.text("load:", planc.var("k"))
    operation = Operation("write", ("k", "v"), planc.redis("INCR", key), returns=planc.var("reply"))

    async def run() -> History:
        client, history = cluster.client(5, factory._operation(operation, Scope())), History()
        shapes = {"write": OperationShape("write", ("k", "v"))}
        await drive(
            LoadSpec("w", shapes, {"write": 1.0}, limit=300, keys=KeySpace(20)),
            [client], [copy_context()],
            history=history, clock=time.monotonic, rng=random.Random(2),
            values=itertools.count(1), processes=itertools.count(), seconds=None,
        )  # fmt: skip
        await client.close()
        return history

    before, history = cluster.errors("MOVED"), asyncio.run(run())
    assert cluster.errors("MOVED") == before + 1
    assert len({each.node for each in history}) > 1
    for name in {each.args[0] for each in history}:
        counts = [each.value for each in history if each.args[0] == name]
        assert counts == list(range(1, len(counts) + 1))


@pytest.mark.parametrize("route", ["sticky", "any"])
@pytest.mark.parametrize("fresh", [False, True])
def test_healthy_shards_are_served_while_a_primary_is_silent(
    cluster: Cluster, route: str, fresh: bool
) -> None:
    async def run() -> list[tuple[Outcome, str | None]]:
        loop_clock.ignore_stalls()
        transport = partial(RedisTransport, cluster=fresh)
        client = cluster.client(0 if fresh else 3, timeout=1.0, route=route, transport=transport)
        for tag in () if fresh else reversed(TAGS):
            await client.invoke("any", (("SET", tag, 1),))
        with cluster.paused(0):
            tags = ["c", "a", "b", "c", "a", "c"]
            replies = [await client.invoke("any", (("SET", tag, 1),)) for tag in tags]
        replies.append(await client.invoke("any", (("SET", "b", 1),)))
        await client.close()
        return [(reply.outcome, reply.node) for reply in replies]

    c, a = (Outcome.OK, "n1"), (Outcome.OK, "n2")
    assert asyncio.run(run()) == [c, a, (Outcome.UNKNOWN, "n0"), c, a, c, (Outcome.OK, "n0")]


def test_many_slow_slot_maps_leave_time_for_the_command() -> None:
    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with closing(writer):
            while request := await reader.read(4096):
                if b"SLOTS" not in request:
                    writer.write(b"+OK\r\n")

    async def run() -> Outcome:
        loop_clock.ignore_stalls()
        async with await asyncio.start_server(serve, HOST, 0) as server:
            nodes = [Endpoint(f"n{n}", HOST, server.sockets[0].getsockname()[1]) for n in range(12)]
            transport = partial(RedisTransport, cluster=True)
            spec = ClientSpec("kv", "redis", {"any": ANY}, timeout=3.0, transport=transport)
            client = connect(spec, nodes, clock=loop_clock.now, rng=random.Random(1))
            reply = await client.invoke("any", (("SET", "a", 1),))
            await client.close()
            return reply.outcome

    assert asyncio.run(run()) is Outcome.OK


def test_a_node_that_reports_clusterdown_is_avoided_and_keeps_its_error(cluster: Cluster) -> None:
    async def run(ports: list[int]) -> Any:
        nodes = [Endpoint(f"n{n}", HOST, port) for n, port in enumerate(ports)]
        spec = ClientSpec("kv", "redis", {"any": ANY}, timeout=30.0)
        client = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1), start=6)
        reply = await client.invoke("any", (("SET", "c", 1),))
        await client.close()
        return reply

    with redis_servers(1, "--cluster-enabled", "yes") as alone:
        reply = asyncio.run(run([*cluster.ports, *alone]))

    assert (reply.outcome, reply.node) == (Outcome.OK, "n1")
    errors = [
        (each["node"], each["reply_class"], REFERRED in each) for each in reply.extra[ATTEMPTS]
    ]
    assert errors == [("n6", ReplyClass.ERROR, False)]


def test_the_map_follows_a_failover(cluster: Cluster) -> None:
    """This test comes last: it kills a primary."""

    async def run() -> list[tuple[Outcome, str | None]]:
        client = cluster.client()
        replies = [await client.invoke("any", (("SET", "a", 1),))]
        cluster.processes[2].kill()
        cluster.processes[2].wait()
        await client.invoke("any", (("GET", "a"),))  # This command may hit the broken connection.
        replies += [await client.invoke("any", (("SET", tag, 2),)) for tag in "ab"]
        cluster.admin(5, "FAILOVER", "TAKEOVER")
        promoted = f":{cluster.ports[5]}@{cluster.ports[5] + 10000} master".encode()
        until(lambda: all(promoted in cluster.admin(n, "NODES") for n in (0, 1, 3, 4)))
        replies.append(await client.invoke("any", (("SET", "a", 3),)))
        await client.close()
        return [(reply.outcome, reply.node) for reply in replies]

    ok, fail = Outcome.OK, Outcome.FAIL
    assert asyncio.run(run()) == [(ok, "n2"), (fail, "n2"), (ok, "n0"), (ok, "n5")]
