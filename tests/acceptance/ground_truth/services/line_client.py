"""Base class of the Python clients, which `protocols.py` of the suite writes for each plan."""

import asyncio
import json

from planc_runtime.clients.python import Conflict, Refused


def without(rows, field):
    return [{name: value for name, value in row.items() if name != field} for row in rows]


class Client:
    def __init__(self, endpoint):
        self.endpoint = endpoint
        self.streams = None

    async def ask(self, request, *, finds):
        if self.streams is None or self.streams[0].at_eof() or self.streams[1].is_closing():
            await self.close()
            address, port = self.endpoint.address, self.endpoint.port
            self.streams = await asyncio.open_connection(address, port)
        reader, writer = self.streams
        writer.write(f"{json.dumps(request)}\n".encode())
        reply = json.loads(await reader.readuntil())
        if (status := reply["status"]) < 400 or (status == 404 and finds):
            return reply["value"]
        raise {404: Refused, 409: Conflict, 429: Refused}.get(status, ConnectionError)(str(status))

    async def close(self):
        if self.streams is not None:
            self.streams[1].close()
