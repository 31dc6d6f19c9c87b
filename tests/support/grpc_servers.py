"""Two gRPC servers for the tests' probe.proto, on grpc-go and on gRPC's C core."""

import itertools
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import grpc
from google.protobuf import descriptor_pb2, json_format, message_factory, wrappers_pb2

from planc.analysis.protobuf import loader

SOURCE = Path(__file__).parents[1] / "runtime/grpc_clients/server"
CODES = {code.value[0]: code for code in grpc.StatusCode}


def probe_proto() -> loader.ProtoFiles:
    return loader.load(SOURCE, "probe.proto", set())


def build_go_server(folder: Path) -> list[str]:
    """Build the Go server. Return its program and the argument that follows the address."""
    subprocess.run(["go", "build", "-o", folder / "server", "."], cwd=SOURCE, check=True)
    descriptors = descriptor_pb2.FileDescriptorSet(file=probe_proto().files[-1:])
    (folder / "probe.binpb").write_bytes(descriptors.SerializeToString())
    return [str(folder / "server"), str(folder / "probe.binpb")]


@contextmanager
def go_server(built: list[str]) -> Iterator[int]:
    """Run the Go server on loopback, and yield its port."""
    with subprocess.Popen([built[0], "127.0.0.1:0", built[1]], stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout is not None
            yield int(process.stdout.readline().rpartition(b":")[2])
        finally:
            process.kill()


class _Probe:
    def __init__(self) -> None:
        self._calls = itertools.count(1)

    def Echo(self, request: Any, context: Any) -> Any:
        return request

    def Put(self, entry: Any, context: Any) -> Any:
        if entry.key == "repeat":
            entry.value = "x" * int(entry.value)
        elif entry.key in ("Gzip", "Deflate"):
            context.set_compression(grpc.Compression[entry.key])
        return entry

    def Describe(self, request: Any, context: Any) -> Any:
        return wrappers_pb2.StringValue(value=json_format.MessageToJson(request))

    def Act(self, order: Any, context: Any) -> Any:
        number, incoming = next(self._calls), dict(context.invocation_metadata())
        if "x-note" in incoming:
            context.send_initial_metadata([("x-seen", incoming["x-note"])])
            context.set_trailing_metadata([("x-seen-bin", incoming["x-note-bin"])])
        time.sleep(order.wait_ms / 1000)
        if order.code:
            context.abort(CODES[order.code], "as ordered: 100% é")
        return wrappers_pb2.Int64Value(value=number)

    def Deadline(self, order: Any, context: Any) -> Any:
        return wrappers_pb2.DoubleValue(value=context.time_remaining())

    def Count(self, order: Any, context: Any) -> Iterator[Any]:
        yield from (wrappers_pb2.Int64Value(value=n) for n in range(order.count))
        deadline = time.monotonic() + order.wait_ms / 1000
        while context.is_active() and time.monotonic() < deadline:
            time.sleep(0.01)
        if order.code:
            context.abort(CODES[order.code], "as ordered")

    def Sum(self, requests: Any, context: Any) -> Any:
        return wrappers_pb2.Int64Value(value=sum(each.value for each in requests))


@contextmanager
def core_server() -> Iterator[int]:
    """Run the service on grpcio, which has no reflection, and yield its port.

    It gets its own process, because the threads of the C core do not survive a fork.
    """
    pipe = subprocess.PIPE
    with subprocess.Popen([sys.executable, "-P", __file__], stdin=pipe, stdout=pipe) as process:
        try:
            assert process.stdout is not None
            yield int(process.stdout.readline())
        finally:
            process.kill()


def _serve() -> None:
    probe, handlers = _Probe(), {}
    for method in probe_proto().services[0].methods:
        sides = (method.client_streaming, method.server_streaming)
        kind = "_".join("stream" if side else "unary" for side in sides)
        handlers[method.name] = getattr(grpc, f"{kind}_rpc_method_handler")(
            getattr(probe, method.name),
            message_factory.GetMessageClass(method.input_type).FromString,
            lambda response: response.SerializeToString(),
        )
    service = grpc.method_handlers_generic_handler("probe.Probe", handlers)
    server = grpc.server(ThreadPoolExecutor(4), [service])
    port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    print(port, flush=True)
    sys.stdin.read()


if __name__ == "__main__":
    _serve()
