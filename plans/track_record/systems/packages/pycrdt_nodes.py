"""pycrdt-websocket's ASGI server behind uvicorn, and editors that share one document through it."""

import asyncio

import uvicorn
import websockets
from http_front import require_version, serve
from pycrdt import Doc, Map, Provider
from pycrdt.websocket import ASGIServer, WebsocketServer, exception_logger


async def server(node):
    require_version("pycrdt-websocket", "0.16.5")
    handler = exception_logger if node.params["handles_errors"] else None
    async with WebsocketServer(exception_handler=handler) as rooms:
        config = uvicorn.Config(
            ASGIServer(rooms), host=node.ip, port=node.ports["ws"], log_level="warning"
        )
        await uvicorn.Server(config).serve()


class Channel:
    path = "room"

    def __init__(self, socket):
        self.send, self.recv = socket.send, socket.recv

    def __aiter__(self):
        return self

    async def __anext__(self):
        return await self.recv()


async def editor(node):
    peer = next(p for p in node.peers if "ws" in p.ports)
    url, doc = f"ws://{peer.ip}:{peer.ports['ws']}/room", Doc()
    elements = doc.get("elements", type=Map)

    async def stay_connected():
        while True:
            try:
                async with (
                    websockets.connect(url, proxy=None) as socket,
                    Provider(doc, Channel(socket)),
                ):
                    await socket.wait_closed()
            except Exception as error:
                print("connection:", repr(error))
            await asyncio.sleep(0.5)

    async def add(element):
        elements[str(element)] = True

    async def status():
        return {"elements": len(elements)}

    await asyncio.gather(stay_connected(), serve(node, add=add, status=status))
