"""A service whose status shows the effect of a request at once."""

import asyncio
import contextlib
import json


async def main(node):
    status = {"count": 0, "healthy": True, "leads": node.index == 1, "delay": 0}

    async def answer(path):
        match path.strip("/").split("/"):
            case ["set", name, value]:
                status[name] = json.loads(value)
            case ["status"]:
                # The response is out of date by the time that it is sent.
                text = json.dumps(status)
                await asyncio.sleep(status["delay"])
                return 200, text
            case ["work"] if not status["healthy"]:
                return 503, "null"
            case ["work"]:
                status["count"] += 1
            case ["metrics"]:
                return 200, f"work_total {status['count']}\n"
        return 200, json.dumps(node.name)

    async def serve(reader, writer):
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                code, text = await answer(head.decode().split()[1])
                headers = f"content-type: application/json\r\ncontent-length: {len(text)}"
                writer.write(f"HTTP/1.1 {code} -\r\n{headers}\r\n\r\n{text}".encode())

    server = await asyncio.start_server(serve, node.ip, node.ports["http"])
    await server.serve_forever()
