"""Servers through which a reference service answers in other protocols, on its port `rpc`.

A request is the JSON `{op, key, body}`. A protocol with statuses of its own gets the one that
matches the HTTP status. The others send the status in an envelope, `{status, value}`.
"""

import asyncio
import contextlib
import json

ENDED = (EOFError, ConnectionError)


async def ask(service, text):
    """Return the status and the value of a request."""
    request = json.loads(text)
    key = str(request["key"]).lower()
    result = await service.handle(request["op"], key, request["body"])
    if hasattr(result, "code"):
        return result.code, json.loads(result.text or "{}").get("value")
    return 200, result


async def envelope(service, text):
    status, value = await ask(service, text)
    return json.dumps({"status": status, "value": value})


async def follow(service, text):
    """Yield the messages of the service's own event stream, from a position on."""
    request, node = json.loads(text), service.node
    reader, writer = await asyncio.open_connection(node.address, node.ports["gossip"])
    position = "" if request["after"] is None else f"last-event-id:{request['after']}\r\n"
    writer.write(f"GET /{request['key']} HTTP/1.1\r\n{position}\r\n".encode())
    with contextlib.closing(writer), contextlib.suppress(*ENDED):
        await reader.readuntil(b"\r\n\r\n")
        while True:
            lines = (await reader.readuntil(b"\n\n")).decode().strip().split("\n")
            yield json.dumps({"data": None, **dict(line.split(": ", 1) for line in lines)})


def plain(exchange):
    """Turn a function that serves one request of a TCP connection into a server."""

    async def start(service, address, port):
        async def serve(reader, writer):
            with contextlib.closing(writer), contextlib.suppress(*ENDED):
                while True:
                    writer.write(await exchange(service, reader))

        return await asyncio.start_server(serve, address, port)

    return start


@plain
async def lines(service, reader):
    return f"{await envelope(service, await reader.readuntil())}\n".encode()


async def posted(service, reader, form, kind):
    head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
    size = int(head.partition("content-length:")[2].split("\r")[0])
    body = form.format(await envelope(service, await reader.readexactly(size)))
    head = f"HTTP/1.1 200 X\r\ncontent-type: {kind}\r\ncontent-length: {len(body)}"
    return f"{head}\r\n\r\n{body}".encode()


@plain
async def events(service, reader):
    return await posted(service, reader, "data: {}\n\n", "text/event-stream")


@plain
async def documents(service, reader):
    return await posted(service, reader, "{}", "application/json")


REDIS_ERRORS = {404: "NOGROUP", 409: "BUSYKEY", 429: "BUSY"}


@plain
async def redis(service, reader):
    words = []
    for _ in range(int((await reader.readuntil())[1:])):
        words.append(await reader.readexactly(int((await reader.readuntil())[1:]) + 2))
    status, value = await ask(service, words[1])
    if status == 404 and words[0].startswith(b"GET"):
        return b"$-1\r\n"
    if status >= 400:
        return f"-{REDIS_ERRORS.get(status, 'ERR')} status {status}\r\n".encode()
    text = json.dumps(value)
    return f"${len(text)}\r\n{text}\r\n".encode()


async def websocket(service, address, port):
    # A node loads only the library of its own protocol.
    from websockets.asyncio.server import serve  # noqa: PLC0415
    from websockets.exceptions import ConnectionClosed  # noqa: PLC0415

    async def handle(socket):
        with contextlib.suppress(ConnectionClosed, *ENDED):
            async for text in socket:
                if socket.request.path != "/follow":
                    await socket.send(await envelope(service, text))
                    continue
                async for message in follow(service, text):
                    await socket.send(message)
                return

    return await serve(handle, address, port)


GRPC_STATUSES = {404: "NOT_FOUND", 409: "FAILED_PRECONDITION", 429: "RESOURCE_EXHAUSTED"}


async def grpc(service, address, port):
    # A node loads only the library of its own protocol.
    from google.protobuf.wrappers_pb2 import StringValue  # noqa: PLC0415
    from grpclib.const import Cardinality, Handler, Status  # noqa: PLC0415
    from grpclib.exceptions import GRPCError  # noqa: PLC0415
    from grpclib.server import Server  # noqa: PLC0415

    async def unary(stream):
        try:
            status, value = await ask(service, (await stream.recv_message()).value)
        except ENDED:
            await stream.cancel()
            return
        if status >= 400:
            raise GRPCError(Status[GRPC_STATUSES.get(status, "UNAVAILABLE")])
        await stream.send_message(StringValue(value=json.dumps(value)))

    async def streaming(stream):
        async for message in follow(service, (await stream.recv_message()).value):
            await stream.send_message(StringValue(value=message))

    class Methods:
        def __mapping__(self):
            types = StringValue, StringValue
            return {
                "/Reference/Ask": Handler(unary, Cardinality.UNARY_UNARY, *types),
                "/Reference/Follow": Handler(streaming, Cardinality.UNARY_STREAM, *types),
            }

    server = Server([Methods()])
    await server.start(address, port)
    return server


SERVERS = {
    "tcp": lines,
    "python": lines,
    "sql": lines,
    "sse": events,
    "exec": documents,
    "redis": redis,
    "websocket": websocket,
    "grpc": grpc,
}
