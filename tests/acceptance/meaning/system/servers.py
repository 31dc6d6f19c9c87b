"""The programs that planc starts. The path of a request names a method and its arguments."""

import asyncio
import json
import time

from counter_node import Counter
from shop_node import Shop


async def counter(node):
    file = node.data / "count"
    text = file.read_text() if file.exists() else ""  # A power cut can leave it empty.
    stored = int(text) if text else node.params["first"]
    process = Counter(node.index, node.planted, stored)

    def answer(operation, *arguments):
        code, value = getattr(process, operation)(*map(int, arguments))
        if operation == "add":
            file.write_text(str(process.count))
        return code, json.dumps(value), 0

    await serve(node, answer)


async def shop(node):
    file = node.data / "disk"
    disk = json.loads(file.read_text()) if file.exists() else None
    process = Shop(lambda: 1000 * time.time(), node.planted, disk)
    file.write_text(json.dumps(process.disk))
    last_ran = time.time()

    def notice_a_stall():
        nonlocal last_ran
        if time.time() - last_ran > 0.15 and "lags" in node.planted:
            process.wake()
        last_ran = time.time()

    async def tick():
        while "lags" in node.planted:
            notice_a_stall()
            await asyncio.sleep(0.1)

    def answer(operation, *arguments):
        notice_a_stall()
        code, value = getattr(process, operation)(*arguments)
        if operation in ("write", "save", "erase", "submit", "pay"):
            file.write_text(json.dumps(process.disk))
        body = value if operation == "metrics" else json.dumps(value)
        return code, body, process.duration(operation) / 1000

    await asyncio.gather(serve(node, answer), tick())


async def worker(node):
    """Pay once, so that the shop's charges show whether this node has started."""
    _, writer = await asyncio.open_connection("site", 8000)
    writer.write(b"POST /pay HTTP/1.1\r\n\r\n")
    await asyncio.Event().wait()


async def serve(node, answer):
    loop = asyncio.get_running_loop()

    class Connection(asyncio.Protocol):
        def connection_made(self, transport):
            self.transport, self.received = transport, b""

        def data_received(self, data):
            *requests, self.received = (self.received + data).split(b"\r\n\r\n")
            for request in requests:
                code, body, seconds = answer(*request.split()[1].decode().split("/")[1:])
                response = f"HTTP/1.1 {code} -\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                loop.call_later(seconds, self.transport.write, response.encode())

    server = await loop.create_server(Connection, node.ip, node.ports["http"])
    await server.serve_forever()
