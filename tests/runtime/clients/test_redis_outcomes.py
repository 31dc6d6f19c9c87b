"""Redis outcomes and values on a real server, read back through redis-py."""

import asyncio
import random
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any

import pytest
import redis
from tests.support.stores import HOST, redis_servers

from planc_runtime.clients import ClientSpec, Endpoint, OperationSpec, RedisCommand, connect
from planc_runtime.clients.redis.protocol import RedisReply, encode_command
from planc_runtime.clients.redis.slots import key_of
from planc_runtime.clients.redis.transport import RedisTransport
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome

pytestmark = [pytest.mark.process, pytest.mark.realtime]

ANY = OperationSpec(
    "any", ("words",), lambda s: RedisCommand(tuple(s["words"])), lambda s: s["reply"]
)
KEYS = ["text", "number", "list", "set", "hash", "sorted", "missing"]
VALUES = ["1", "-1", "x", "1.5", "9223372036854775807", "nan", "", "NX"]
PLAIN = [
    "SET k v", "SET k v EX v", "SET k v v v", "INCR k", "INCRBY k v", "DECRBY k v", "APPEND k v",
    "INCRBYFLOAT k v", "LPUSH k v", "LSET k v v", "LPOP k v", "LMOVE k k LEFT RIGHT", "SADD k v",
    "SMOVE k k v", "HSET k v v", "HSET k v v v", "HINCRBY k v v", "HINCRBYFLOAT k v v",
    "ZADD k v v v v", "ZINCRBY k v v", "RENAME k k", "MSET k v k", "SINTERSTORE k k k",
    "EXPIRE k x", "RESTORE k 0 v", "XADD k 0-0 v v", "SETBIT k x v", "NOSUCH k", "GET",
]  # fmt: skip
WRITE = "redis.call('INCR', 'number'); "
SCRIPT_ENDS = [
    "return redis.call('LPUSH', 'text', 1)",
    "return redis.pcall('LPUSH', 'text', 1)",
    "return redis.pcall('RENAME', 'nothing', 'other')",
    "return redis.pcall('INCR', 'text')",
    "return redis.pcall('NOSUCH')",
    "return nothing.here",
    *(
        f"return redis.error_reply('{error}')"
        for error in (
            "BUSY lock",
            "TRYAGAIN later",
            "MOVED away",
            "READONLY key",
            "ERR syntax error",
        )
    ),
]


@pytest.fixture(scope="module")
def port() -> Iterator[int]:
    with redis_servers(1) as servers:
        yield next(iter(servers))


@pytest.fixture
def reference(port: int) -> Iterator[Any]:
    with redis.Redis(HOST, port, protocol=2) as client:
        fill(client)
        yield client


def fill(client: Any) -> None:
    pipeline = client.pipeline().flushall().mset({"text": "x", "number": 5}).rpush("list", 1)
    pipeline.sadd("set", 1).hset("hash", "x", "x").zadd("sorted", {"x": 1}).execute()


def state(client: Any) -> list[Any]:
    pipeline = client.pipeline(transaction=False).dbsize()
    for key in KEYS:
        pipeline.dump(key)
    return list(pipeline.execute())


def sent(port: int, *commands: Sequence[Any], **settings: Any) -> list[Reply]:
    async def run() -> list[Reply]:
        spec = ClientSpec("kv", "redis", {"any": ANY}, timeout=30, **settings)
        nodes = [Endpoint("n1", HOST, port)]
        connection = connect(spec, nodes, clock=time.monotonic, rng=random.Random(1))
        try:
            return [await connection.invoke("any", (words,)) for words in commands]
        finally:
            await connection.close()

    return asyncio.run(run())


@pytest.mark.system
def test_errors_of_plain_commands_are_fail_and_change_nothing(port: int, reference: Any) -> None:
    rng, seen = random.Random(23), Counter[Outcome]()
    for template in PLAIN * 12:
        choices = {"k": KEYS, "v": VALUES}
        words = [rng.choice(choices.get(each, [each])) for each in template.split()]
        fill(reference)
        before = state(reference)
        [reply] = sent(port, words)
        seen[reply.outcome] += 1
        if reply.outcome is not Outcome.OK:
            assert (reply.outcome, state(reference)) == (Outcome.FAIL, before), (words, reply.error)
    assert min(seen[Outcome.OK], seen[Outcome.FAIL]) > 50


@pytest.mark.parametrize("end", SCRIPT_ENDS)
def test_a_script_that_wrote_before_its_error_is_unknown(
    port: int, reference: Any, end: str
) -> None:
    script = WRITE + end
    library = f"#!lua name=tests\nredis.register_function('f', function() {script} end)"
    reference.function_load(library, replace=True)
    calls = [("EVAL", script, 0), ("evalsha", reference.script_load(script), 0), ("FCALL", "f", 0)]
    assert [reply.outcome for reply in sent(port, *calls)] == [Outcome.UNKNOWN] * 3
    assert reference.get("number") == b"8"


@pytest.mark.parametrize(
    ("words", "setting"),
    [
        (("EVAL", "not lua", 0), None),
        (("EVALSHA", "0" * 40, 0), None),
        (("FCALL", "nobody", 0), None),
        (("EVAL_RO", WRITE, 0), None),
        (("EVAL", WRITE, 0), "maxmemory"),
        (("EVAL", WRITE, 0), "min-replicas-to-write"),
    ],
)
def test_a_script_that_was_stopped_before_it_wrote_is_fail(
    port: int, reference: Any, words: tuple[Any, ...], setting: str | None
) -> None:
    before = state(reference)
    reference.config_set(setting or "maxmemory", int(bool(setting)))
    [reply] = sent(port, words)
    reference.config_set(setting or "maxmemory", 0)
    assert (reply.outcome, state(reference)) == (Outcome.FAIL, before), reply.error


def test_overrides_name_the_first_word_of_an_error(port: int, reference: Any) -> None:
    calls = [("LPUSH", "text", 1), ("EVAL", "return redis.error_reply('TAKEN already')", 0)]
    overridden = sent(
        port, *calls, unknown_on=frozenset({"WRONGTYPE"}), fail_on=frozenset({"TAKEN"})
    )
    assert [reply.outcome for reply in sent(port, *calls)] == [Outcome.FAIL, Outcome.UNKNOWN]
    assert [reply.outcome for reply in overridden] == [Outcome.UNKNOWN, Outcome.FAIL]


def test_any_bytes_survive_a_read_and_a_write(port: int, reference: Any) -> None:
    rng = random.Random(5)
    blobs = [rng.randbytes(rng.choice((0, 1, 3, 40, 70_000))) for _ in range(30)] + [b"\r\n$-1\r\n"]
    reference.mset({f"from{n}": blob for n, blob in enumerate(blobs)})
    read = sent(port, *(("GET", f"from{n}") for n in range(len(blobs))))
    sent(port, *(("SET", "to" + reply.value, reply.value) for reply in read))
    assert [reference.get(b"to" + blob) for blob in blobs] == blobs


def test_an_unencodable_string_is_not_sent(port: int) -> None:
    [reply] = sent(port, ("SET", "k", "\ud800"))
    assert (reply.outcome, str(reply.error)[:14]) == (Outcome.FAIL, "cannot be sent")


def test_records_and_truth_values_are_written_as_json(port: int, reference: Any) -> None:
    sent(port, ("MSET", "a", True, "b", {"n": None}))
    assert reference.mget("a", "b") == [b"true", b'{"n": null}']


def test_replies_of_resp3(port: int, reference: Any) -> None:
    calls = [("HELLO", 3), ("HGETALL", "hash"), ("GET", "missing"), ("ZSCORE", "sorted", "x")]
    replies = sent(port, *calls, ("SMEMBERS", "set"))
    assert [reply.value for reply in replies[1:]] == [{"x": "x"}, None, 1.0, ["1"]]


@pytest.mark.parametrize(
    "text",
    [
        "GET a", "mset a 1 b 2", "EVAL s 1 a b", "EVAL s 0 a", "FCALL f 2 a b", "BITOP AND a b",
        "OBJECT ENCODING a", "MEMORY USAGE a", "XINFO STREAM a", "XGROUP CREATE a g 0",
        "XREAD COUNT 1 STREAMS a 0", "XREADGROUP GROUP g c STREAMS a >", "ZUNION 2 a b",
        "BLMPOP 0 1 a LEFT", "SINTERCARD 1 a", "ZUNIONSTORE a 1 b", "WAIT 1 0", "CONFIG GET a",
        "PUBLISH a b", "PING",
    ],
)  # fmt: skip
def test_the_key_of_a_command_is_the_one_that_redis_names(port: int, text: str) -> None:
    [keys] = sent(port, ("COMMAND", "GETKEYS", *text.split()))
    assert key_of(encode_command(tuple(text.split()))) == (
        keys.value[0].encode() if keys.value else None
    )


@pytest.mark.parametrize(
    ("condition", "is_absent"),
    [
        (lambda names: "NOKEY" in names["reply"], True),
        (lambda names: "OTHER" in names["reply"], False),
        (lambda names: names["reply"] is None, False),
        (lambda names: names["reply"] != 1, False),
    ],
)
def test_an_error_is_an_absent_key_only_if_the_condition_names_it(port, condition, is_absent):
    read = replace(ANY, absent_when=condition)
    words = ("EVAL", "return redis.error_reply('NOKEY no such entry')", 0)

    async def run() -> list[Reply]:
        transport = RedisTransport(ClientSpec("kv", "redis", {"any": read}, timeout=30))
        slow = await transport.ask(Endpoint("n1", HOST, port), read, {"words": words})
        await transport.close()
        response = RedisReply(value=None, error="NOKEY no such entry")
        return [slow, transport.interpret(response, read, {"words": words})]

    for reply in asyncio.run(run()):
        assert (reply.outcome is Outcome.OK, reply.value) == (is_absent, None)
