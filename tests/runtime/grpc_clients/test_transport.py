"""The gRPC transport against servers on grpc-go and on the C core, and against scripted faults."""

import asyncio
import gzip
import json
import random
import time
import zlib
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from google.protobuf.wrappers_pb2 import FloatValue
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.errors import ErrorCodes
from h2.events import RequestReceived, SettingsAcknowledged, StreamEnded
from h2.settings import SettingCodes

from planc.analysis.protobuf.embedding import embed
from planc_formats.grpc import messages
from planc_formats.grpc.schema import find_method
from planc_runtime.clients import ClientSpec, Endpoint, connect
from planc_runtime.clients.grpc import call as calls
from planc_runtime.clients.grpc.fast_path import FastPath
from planc_runtime.clients.spec import OperationSpec, ProtocolRequest
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from planc_runtime.interfaces.operation_outcome import Outcome
from planc_runtime.interfaces.reply_class import ReplyClass
from planc_vocabulary.grpc_statuses import STATUSES
from support.grpc_servers import CODES, core_server, go_server, probe_proto

pytestmark = [pytest.mark.process, pytest.mark.realtime]
OK, FAIL, UNKNOWN = Outcome.OK, Outcome.FAIL, Outcome.UNKNOWN
ON_GO = [pytest.mark.system, pytest.mark.nightly]


@pytest.fixture(scope="module", params=["core", pytest.param("go", marks=ON_GO)])
def port(request: pytest.FixtureRequest) -> Iterator[int]:
    on_go = request.param == "go"
    with go_server(request.getfixturevalue("go_program")) if on_go else core_server() as number:
        yield number


def operation(
    method: str, name: str = "act", *, source: Any = None, metadata: Any = None, until: Any = None
) -> OperationSpec:
    proto = probe_proto()
    if source is None:
        source = embed(find_method(method, proto.services), proto)
    return OperationSpec(
        name,
        ("given",),
        lambda names: ProtocolRequest(
            "grpc", (method, names["given"], metadata or {}, source), until
        ),
        returns=lambda names: names.get("message"),
    )


async def invoke(port: int, spec: OperationSpec, *requests: Any, **settings: Any) -> list[Reply]:
    client = ClientSpec("c", "grpc", {spec.name: spec}, **{"timeout": 30.0, **settings})
    nodes = [Endpoint("n1", "127.0.0.1", port)]
    connection = connect(client, nodes, clock=time.monotonic, rng=random.Random(0))
    try:
        return [await connection.invoke(spec.name, [each]) for each in requests]
    finally:
        await connection.close()


def call(port: int, spec: OperationSpec, *requests: Any, **settings: Any) -> list[Reply]:
    return asyncio.run(invoke(port, spec, *requests, **settings))


EVERYTHING = {
    "text": "grün", "data": "a\udcffb", "large": -(2**63), "unsigned": 2**64 - 1, "small": -5,
    "ratio": 0.25, "flag": True, "colour": "GREEN", "numbers": [1, 2**53 + 1],
    "entries": [{"key": "k", "value": "v"}], "by_number": {"7": "x"}, "left": None,
    "right": {"key": "r", "value": ""}, "maybe": 0, "at": "2024-02-29T12:00:00Z", "lease": 1.5,
    "extra": {"a": [1, None, "b"]}, "wrapped": "w",
}  # fmt: skip


def test_the_server_decodes_what_the_plan_wrote(port: int) -> None:
    [reply] = call(port, operation("Probe.Describe"), EVERYTHING)

    assert json.loads(reply.value) == {
        "text": "grün", "data": "Yf9i", "large": "-9223372036854775808",
        "unsigned": "18446744073709551615", "small": -5, "ratio": 0.25, "flag": True,
        "colour": "GREEN", "numbers": ["1", "9007199254740993"],
        "entries": [{"key": "k", "value": "v"}], "byNumber": {"7": "eA=="}, "right": {"key": "r"},
        "maybe": 0, "at": "2024-02-29T12:00:00Z", "lease": "1.500s",
        "extra": {"a": [1, None, "b"]}, "wrapped": "dw==",
    }  # fmt: skip


def test_a_response_has_the_values_of_the_request_and_the_defaults(port: int) -> None:
    full, sparse = call(port, operation("Probe.Echo"), EVERYTHING, {"data": 17, "large": "3"})

    assert full.value == EVERYTHING
    assert [sparse.value[name] for name in ("data", "large", "flag", "colour", "numbers")] == [
        "17", 3, False, "RED", [],
    ]  # fmt: skip
    assert [sparse.value[name] for name in ("left", "right", "maybe", "at")] == [None] * 4


@pytest.mark.parametrize(
    "given", [{"small": 2**31}, {"large": 1.5}, {"colour": "BLUE"}, {"left": "a", "right": {}},
              {"text": "\udcff"}, {"numbers": 1}, {"nothing": 1}, {"at": "noon"}, 7],
)  # fmt: skip
def test_a_value_that_does_not_fit_is_never_sent(given: Any) -> None:
    [reply] = call(0, operation("Probe.Echo"), given)

    assert reply.outcome is FAIL
    assert (reply.error or "").startswith("cannot be sent: ")


def test_only_rejections_fail_and_no_status_is_retried(port: int) -> None:
    orders = [{"code": number} for number in range(1, 17)]
    first, *replies, last = call(port, operation("Probe.Act"), {}, *orders, {})

    assert list(STATUSES) == [CODES[number].name for number in range(17)]
    assert [each.error for each in replies] == [f"{n}: as ordered: 100% é" for n in STATUSES[1:]]
    assert {each.fields["code"] for each in replies if each.outcome is not FAIL} == {
        "CANCELLED", "UNKNOWN", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED", "ABORTED", "INTERNAL",
        "UNAVAILABLE", "DATA_LOSS", "OUT_OF_RANGE",
    }  # fmt: skip
    assert OK not in {each.outcome for each in replies}
    assert last.value - first.value == 17


def test_the_plan_overrides_outcomes_and_a_missing_key_is_not_found(port: int) -> None:
    read = operation("Probe.Act", "read")
    [absent] = call(port, read, {"code": 5})
    declared = {"fail_on": {"ABORTED", "NOT_FOUND"}, "unknown_on": {"OUT_OF_RANGE"}}
    replies = call(port, read, {"code": 5}, {"code": 10}, {"code": 11}, **declared)

    assert (absent.outcome, absent.reply_class) == (FAIL, "not_found")
    assert [each.outcome for each in replies] == [FAIL, FAIL, UNKNOWN]
    assert call(port, read, {"code": 11})[0].outcome is FAIL
    assert call(port, operation("Probe.Act", "dequeue"), {"code": 11})[0].outcome is UNKNOWN


def test_metadata_and_the_deadline_reach_the_server(port: int) -> None:
    spec = operation("Probe.Act", metadata={"x-note-bin": "\udcff\n"})
    [reply] = call(port, spec, {}, headers={"X-Note": "hello"})
    [remaining] = call(port, operation("Probe.Deadline"), {}, timeout=3600.0)
    [injected] = call(port, spec, {}, headers={"x-note": "a\r\nb"})

    assert reply.fields["metadata"]["x-seen"] == "hello"
    assert reply.fields["metadata"]["x-seen-bin"] == "\udcff\n"
    assert 3500 < remaining.value < 3700
    assert injected.outcome is FAIL


def test_streams(port: int) -> None:
    whole, broken = call(port, operation("Probe.Count"), {"count": 3}, {"count": 1, "code": 3})
    endless = {"count": 50, "wait_ms": 600_000}
    until = operation("Probe.Count", until=lambda names: names["message"] == 1)
    *cut_short, unmet = call(port, until, endless, endless, {"count": 1})
    [total] = call(port, operation("Probe.Sum"), [1, 2, 39])

    assert (whole.outcome, whole.fields["messages"]) == (OK, [0, 1, 2])
    assert (broken.outcome, broken.fields["code"]) == (UNKNOWN, "INVALID_ARGUMENT")
    assert [(each.outcome, each.fields["messages"]) for each in cut_short] == [(OK, [0, 1])] * 2
    assert unmet.outcome is UNKNOWN
    assert total.value == 42


@pytest.mark.nightly
def test_flow_control_holds_across_the_fast_path_and_h2(port: int) -> None:
    """The total exceeds the receive window, and some requests exceed the server's."""
    sizes = random.Random(1).choices([0, 15_000, 17_000, 300_000], [10, 180, 4, 1], k=1500)
    entries = [{"key": str(n), "value": "x" * size} for n, size in enumerate(sizes)]

    assert [each.value for each in call(port, operation("Probe.Put"), *entries)] == entries


def test_a_response_above_the_window_arrives_on_a_used_connection() -> None:
    with core_server() as port:
        sizes = [1, 1, 1, 1, 17 << 20, 1, 1]
        orders = [{"key": "repeat", "value": str(size)} for size in sizes]
        replies = call(port, operation("Probe.Put"), *orders)

    assert [each.error or len(each.value["value"]) for each in replies] == sizes


@pytest.mark.parametrize("coding", ["Gzip", "Deflate"])
def test_a_compressed_response_is_decoded(coding: str) -> None:
    entry = {"key": coding, "value": "x" * 200}
    with core_server() as port:
        assert [each.value for each in call(port, operation("Probe.Put"), *[entry] * 4)] == [
            entry
        ] * 4


class TestOnGo:
    pytestmark = ON_GO

    def test_reflection_gives_the_same_results(self, go_program: list[str]) -> None:
        with go_server(go_program) as port:
            [reply] = call(port, operation("Probe.Echo", source=[]), EVERYTHING)
            for spec, given, help in (
                (operation("Probe.Eco", source=[]), {}, "`Echo`"),
                (operation("Prob.Echo", source=[]), {}, "`Probe`"),
                (operation("Probe.Echo", source=[]), {"txet": ""}, "`text`"),
                (operation("Probe.Echo", source=[["entries", None, "kye"]]), {}, "`key`"),
            ):
                with pytest.raises(CannotRun) as raised:
                    call(port, spec, given)
                assert raised.value.help == f"did you mean {help}?"

        assert reply.value == EVERYTHING

    def test_a_graceful_stop_lets_the_call_finish(self, go_program: list[str]) -> None:
        with go_server(go_program) as port:
            stop = {"stop_server": True, "wait_ms": 1000}
            replies = call(port, operation("Probe.Act"), {}, {}, stop, {})

        assert [each.outcome for each in replies] == [OK, OK, OK, FAIL]


# --- a scripted server ---

Script = Callable[[H2Connection, int], bytes | None]
HEAD = [(":status", "200"), ("content-type", "application/grpc")]
EMPTY = bytes(5)


def respond(
    data: bytes | None, trailers: Any = (("grpc-status", "0"),), head: Any = HEAD
) -> Script:
    def script(http2: H2Connection, stream: int) -> None:
        http2.send_headers(stream, head)
        if data is not None:
            http2.send_data(stream, data, end_stream=not trailers)
        if trailers:
            http2.send_headers(stream, trailers, end_stream=True)

    return script


def go_away(offset: int, code: int = 0) -> Script:
    return lambda http2, stream: http2.close_connection(code, last_stream_id=stream + offset)


def refuse_late(http2: H2Connection, stream: int) -> None:
    http2.send_headers(stream, HEAD)
    http2.reset_stream(stream, ErrorCodes.REFUSED_STREAM)


async def scripted(
    script: Script, warm_up: int, spec: Any = None, request: Any = None, times: int = 1
) -> tuple[list[Reply], int]:
    """Serve some ordinary calls, `times` by the script, and the rest. Also count the calls."""
    seen = 0

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        nonlocal seen
        http2 = H2Connection(H2Configuration(client_side=False))
        http2.initiate_connection()
        while http2.state_machine.state.name != "CLOSED" and (data := await reader.read(1 << 16)):
            for event in http2.receive_data(data):
                if isinstance(event, StreamEnded):
                    seen += 1
                    is_scripted = warm_up < seen <= warm_up + times
                    (script if is_scripted else respond(EMPTY))(http2, event.stream_id)
            if not http2.inbound_flow_control_window:
                http2.increment_flow_control_window(65_535)
            writer.write(http2.data_to_send())
        writer.close()

    async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
        port = server.sockets[0].getsockname()[1]
        replies = await invoke(
            port, spec or operation("Probe.Act"), *[request or {}] * (warm_up + 2)
        )
    return replies, seen


@pytest.mark.parametrize("warm_up", [1, 3], ids=["new", "warm"])
@pytest.mark.parametrize(
    ("script", "outcome"),
    [
        (go_away(-2, ErrorCodes.INTERNAL_ERROR), UNKNOWN),
        (go_away(0), UNKNOWN),
        (refuse_late, UNKNOWN),
        (lambda http2, stream: http2.reset_stream(stream, ErrorCodes.CANCEL), UNKNOWN),
        (respond(None), UNKNOWN),
        (respond(EMPTY * 2), UNKNOWN),
        (respond(EMPTY, trailers=()), UNKNOWN),
        (respond(EMPTY + b"\0\0"), UNKNOWN),
        (respond(b"\0\0\0\0\1\xff"), UNKNOWN),
        (respond(b"\0\xff\xff\xff\xff"), UNKNOWN),
        (respond(EMPTY, [("grpc-status", "3")]), UNKNOWN),
        (respond(EMPTY, [("grpc-status", "99")]), UNKNOWN),
        (respond(b"no route", (), [(":status", "404")]), FAIL),
        (respond(b"no upstream", (), [(":status", "503")]), UNKNOWN),
        (respond(EMPTY, [("grpc-status", "0")], [(":status", "403")]), FAIL),
        (respond(EMPTY, [("grpc-status", "0"), ("x-new", "entry")]), OK),
    ],
)
def test_a_call_fails_only_with_proof(script: Script, outcome: Outcome, warm_up: int) -> None:
    replies, seen = asyncio.run(scripted(script, warm_up))

    assert [each.outcome for each in replies] == [OK] * warm_up + [outcome, OK]
    assert seen == warm_up + 2


@pytest.mark.parametrize(("times", "outcome"), [(1, OK), (2, FAIL)])
@pytest.mark.parametrize("goaway", [False, True])
def test_an_unprocessed_call_is_repeated_once(goaway: bool, times: int, outcome: Outcome) -> None:
    def refuse(http2: H2Connection, stream: int) -> None:
        if goaway:
            http2.close_connection(last_stream_id=max(0, stream - 2))
        else:
            http2.reset_stream(stream, ErrorCodes.REFUSED_STREAM)

    replies, seen = asyncio.run(scripted(refuse, 3, times=times))

    assert ([each.outcome for each in replies], seen) == ([OK] * 3 + [outcome, OK], 6)


def test_a_401_of_a_proxy_asks_for_a_new_login() -> None:
    [reply, _], _ = asyncio.run(scripted(respond(b"who?", (), [(":status", "401")]), 0))

    assert (reply.outcome, reply.fields["code"]) == (FAIL, "UNAUTHENTICATED")


@pytest.mark.parametrize(
    ("coding", "data", "wanted"),
    [
        ("gzip", gzip.compress(b"\x08") + gzip.compress(b"\x07"), 7),
        ("gzip", gzip.compress(b"\x08\x07")[:-1], ReplyClass.UNDECODABLE),
        ("gzip", b"\x08\x07", ReplyClass.UNDECODABLE),
        ("identity", b"\x08\x07", ReplyClass.UNDECODABLE),
        ("deflate", zlib.compress(b"\x08\x07" * 100), ReplyClass.ERROR),
    ],
    ids=["two members", "truncated", "damaged", "no coding", "too large"],
)
def test_only_an_intact_compressed_message_has_a_value(
    coding: str, data: bytes, wanted: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(calls, "MAX_BUFFERED", 100)
    message = b"\1" + len(data).to_bytes(4, "big") + data
    script = respond(message, head=[*HEAD, ("grpc-encoding", coding)])

    [reply, _], _ = asyncio.run(scripted(script, 0))

    assert (reply.value or reply.error_class) == wanted


def test_repeated_binary_metadata_is_decoded_value_by_value() -> None:
    trailers = [("grpc-status", "0"), ("x-bin", "YWI"), ("x-bin", "Y2Q=")]

    [reply, _], _ = asyncio.run(scripted(respond(EMPTY, trailers), 0))

    assert reply.fields["metadata"]["x-bin"] == "ab,cd"


@pytest.mark.parametrize("name", ["Host", ":authority"])
def test_a_call_names_its_authority_and_waits_for_a_free_stream(name: str) -> None:
    hosts = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        http2, limit = H2Connection(H2Configuration(client_side=False)), 0
        http2.local_settings[SettingCodes.MAX_CONCURRENT_STREAMS] = limit
        http2.local_settings.acknowledge()
        http2.initiate_connection()
        writer.write(http2.data_to_send())
        while data := await reader.read(1 << 16):
            for event in http2.receive_data(data):
                if isinstance(event, SettingsAcknowledged) and not limit:
                    http2.update_settings({SettingCodes.MAX_CONCURRENT_STREAMS: (limit := 1)})
                elif isinstance(event, RequestReceived):
                    hosts.extend(v for k, v in event.headers if k in (b"host", b":authority"))
                elif isinstance(event, StreamEnded):
                    respond(EMPTY)(http2, event.stream_id)
            writer.write(http2.data_to_send())
        writer.close()

    async def run() -> list[Reply]:
        async with await asyncio.start_server(serve, "127.0.0.1", 0) as server:
            spec = operation("Probe.Act", metadata={name: "shop.example"})
            port = server.sockets[0].getsockname()[1]
            return await invoke(port, spec, {}, {}, {}, headers={"host": "other.example"})

    assert [each.error for each in asyncio.run(run())] == [None] * 3
    assert hosts == [b"shop.example"] * 3


@pytest.mark.parametrize("number", [0.1, -3.14159, 1e11, 2**30, 1e-30, 0.33333334, 3.4e38, 0])
def test_a_float_comes_back_as_it_was_written(number: float) -> None:
    single = FloatValue.DESCRIPTOR

    assert messages.decode(single, messages.encode(single, number)) == number


def test_the_fast_path_respects_a_window_that_opens_late() -> None:
    request = {"value": "x" * 15_000}

    replies, _ = asyncio.run(scripted(respond(EMPTY), 12, operation("Probe.Put"), request))

    assert {each.outcome for each in replies} == {OK}


def test_ordinary_calls_take_the_fast_path(monkeypatch: pytest.MonkeyPatch) -> None:
    finished, finish = [], FastPath._finish
    monkeypatch.setattr(FastPath, "_finish", lambda *given: finished.append(finish(*given)))

    asyncio.run(scripted(respond(EMPTY), 5))

    assert len(finished) >= 4


def test_a_server_without_reflection_is_an_error_of_the_plan() -> None:
    with core_server() as port, pytest.raises(CannotRun, match="does not offer gRPC reflection"):
        call(port, operation("Probe.Echo", source=[]), {})
