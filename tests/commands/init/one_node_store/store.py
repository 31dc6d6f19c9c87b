"""A store with every kind of data, over TCP lines or gRPC. Usage: PROTOCOL ADDRESS PORT SYNCS."""

import json
import os
import socketserver
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PARAMETERS = ("k", "lock", "owner", "v", "old", "new", "steps")
REFUSED = {"refused": True, "value": None}


def apply(state, operation, *arguments):
    value = None
    match operation, arguments:
        case "state", []:
            value = "leader"
        case "read", [key]:
            value = state.get(key)
        case "read", []:
            value = state.get("set", [])
        case "write", [key, new]:
            state[key] = new
        case "delete", [key]:
            state.pop(key, None)
        case "cas", [key, old, new] if state.get(key) == old:
            state[key] = new
        case "append" | "enqueue", [key, element]:
            state[key] = [*state.get(key, []), element]
        case "add", [element]:
            return apply(state, "append", "set", element)
        case "issue", [_]:
            value = state["ids"] = state.get("ids", 0) + 1
        case "dequeue", [key]:
            value = state[key].pop(0) if state.get(key) else None
        case "acquire", [lock, owner] if lock not in state:
            state[lock] = owner
        case "release", [lock, owner] if state.get(lock) == owner:
            del state[lock]
        case "txn", [steps]:
            value = [transact(state, *step) for step in steps]
        case _:
            return REFUSED
    return {"refused": False, "value": value}


def transact(state, verb, key, element):
    if verb == "append":
        apply(state, verb, key, element)
    return [verb, key, element if verb == "append" else state.get(key)]


class Store:
    def __init__(self, *, syncs):
        self.syncs, self.state, self.lock = syncs, {}, threading.Lock()
        self.journal = Path("journal").open("a+", buffering=1)  # noqa: SIM115
        self.journal.seek(0)
        for line in self.journal:
            apply(self.state, *json.loads(line))

    def call(self, *command):
        with self.lock:
            self.journal.write(json.dumps(command) + "\n")
            if self.syncs:
                os.fsync(self.journal.fileno())
            return apply(self.state, *command)


def serve_lines(store, address, port):
    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            for line in self.rfile:
                operation, _, rest = line.decode().strip().partition(" ")
                arguments = [json.loads(rest)] if operation == "txn" else rest.split()
                self.wfile.write(json.dumps(store.call(operation, *arguments)).encode() + b"\n")

    class Server(socketserver.ThreadingTCPServer):
        allow_reuse_address, request_queue_size = True, 64

    Server((address, int(port)), Handler).serve_forever()


def serve_grpc(store, address, port):
    # Only some of the tests serve gRPC.
    import grpc  # noqa: PLC0415
    from google.protobuf.json_format import MessageToDict, ParseDict  # noqa: PLC0415
    from google.protobuf.struct_pb2 import Struct  # noqa: PLC0415

    def call(request, _context):
        fields = MessageToDict(Struct.FromString(request))
        arguments = (fields[name] for name in PARAMETERS if name in fields)
        return ParseDict(store.call(fields["todo"], *arguments), Struct()).SerializeToString()

    methods = {"Call": grpc.unary_unary_rpc_method_handler(call)}
    handler = grpc.method_handlers_generic_handler("Store", methods)
    server = grpc.server(ThreadPoolExecutor(), [handler])
    server.add_insecure_port(f"{address}:{port}")
    server.start()
    server.wait_for_termination()


if __name__ == "__main__":
    serve = serve_grpc if sys.argv[1] == "grpc" else serve_lines
    serve(Store(syncs=sys.argv[4] == "on"), *sys.argv[2:4])
