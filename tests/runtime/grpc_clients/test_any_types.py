"""The types inside an `Any`, from a `.proto` file and from the reflection service of grpclib."""

import asyncio
import socket
from pathlib import Path
from typing import Any

import pytest
from google.protobuf import message_factory
from google.rpc.error_details_pb2 import ErrorInfo
from grpclib import GRPCError, Status
from grpclib.const import Cardinality, Handler
from grpclib.reflection.service import ServerReflection
from grpclib.server import Server

from planc.analysis.protobuf import loader
from planc.analysis.protobuf.embedding import embed
from planc_runtime.clients import ClientSpec
from planc_runtime.clients.spec import OperationSpec, ProtocolRequest
from planc_runtime.errors import CannotRun
from planc_runtime.interfaces.client import Reply
from support.web import connected

pytestmark = [pytest.mark.process, pytest.mark.realtime]
FILES = {
    "all.proto": 'import "box.proto"; import "own.proto"; import "google/type/money.proto";',
    "own.proto": "package shop; message Own { string reason = 1; }",
    "box.proto": """package shop; import "google/protobuf/any.proto";
        message Box { google.protobuf.Any item = 1; string order = 2; }
        service Boxes { rpc Get(Box) returns (Box); }""",
}
URL = "type.googleapis.com/"
OWN = {"@type": f"{URL}shop.Own", "reason": "mine"}
QUOTA = {"@type": f"{URL}google.rpc.ErrorInfo", "reason": "QUOTA"}
ITEMS = [
    OWN,
    QUOTA,
    {"@type": f"{URL}google.type.Money", "currency_code": "EUR"},
    {"@type": f"{URL}google.protobuf.StringValue", "value": "text"},
    {"@type": f"{URL}google.protobuf.Struct", "value": {"a": ["b"]}},
]


@pytest.fixture(scope="module")
def proto(tmp_path_factory: pytest.TempPathFactory) -> loader.ProtoFiles:
    folder: Path = tmp_path_factory.mktemp("proto")
    for name, text in FILES.items():
        (folder / name).write_text(f'syntax = "proto3"; {text}')
    return loader.load(folder, "all.proto", set())


def call(
    proto: loader.ProtoFiles, *requests: Any, reflect: bool = True, name: str = "shop.Boxes.Get"
) -> list[Reply]:
    """Call a server whose reflection lists no service."""
    method = proto.services[0].methods[0]
    box = message_factory.GetMessageClass(method.input_type)

    class Boxes:
        async def get(self, stream: Any) -> None:
            message = await stream.recv_message()
            if message.order == "refuse":
                raise GRPCError(Status.INVALID_ARGUMENT, "no", [ErrorInfo(reason="QUOTA")])
            if message.order:
                message.item.type_url, message.item.value = URL + message.order, b"\n\4mine"
            await stream.send_message(message)

        def __mapping__(self) -> dict[str, Handler]:
            return {"/shop.Boxes/Get": Handler(self.get, Cardinality.UNARY_UNARY, box, box)}

    source = [] if reflect else embed(method, proto)
    get = OperationSpec(
        "get",
        ("given",),
        lambda names: ProtocolRequest("grpc", (name, names["given"], {}, source)),
        returns=lambda names: names["message"]["item"],
    )

    async def run() -> list[Reply]:
        server = Server(
            [Boxes(), ServerReflection(_service_names=[], _pool=box.DESCRIPTOR.file.pool)]
        )
        listener = socket.create_server(("127.0.0.1", 0))
        await server.start(sock=listener)
        spec = ClientSpec("c", "grpc", {"get": get}, timeout=30.0)
        try:
            async with connected(spec, listener.getsockname()[1]) as connection:
                return [await connection.invoke("get", [each]) for each in requests]
        finally:
            server.close()

    return asyncio.run(run())


@pytest.mark.parametrize("reflect", [False, True])
def test_an_any_holds_every_type_that_can_be_known(proto: loader.ProtoFiles, reflect: bool) -> None:
    replies = call(proto, *({"item": each} for each in ITEMS), reflect=reflect)

    assert [each.error or each.value for each in replies] == ITEMS


def test_the_server_is_asked_for_the_types_of_a_response(proto: loader.ProtoFiles) -> None:
    unknown, own = call(proto, {"order": "shop.Nothing"}, {"order": "shop.Own"})

    assert unknown.value == {"@type": f"{URL}shop.Nothing", "value": "\n\4mine"}
    assert own.value == OWN


def test_the_details_of_a_status_are_decoded(proto: loader.ProtoFiles) -> None:
    replies = call(proto, {"order": "refuse"}, {}, reflect=False)

    assert [each.fields["error_details"] for each in replies] == [[QUOTA], []]


def test_a_service_that_the_server_cannot_describe_is_an_error(proto: loader.ProtoFiles) -> None:
    with pytest.raises(CannotRun, match="there is no service"):
        call(proto, {}, name="shop.Crates.Get")
