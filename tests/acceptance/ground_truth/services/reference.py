"""Base class of the reference services: an HTTP server, a journal and a switchable behaviour.

The services import nothing of planc, so that the truth does not come from the code under test.
"""

import asyncio
import contextvars
import json
import os
import random
import time
from functools import partial
from pathlib import Path

EXPOSED = "the defect was exposed"
"""A service logs this line when its defect first loses data or changes a response."""

FOREVER = 3600
_HOLDS = contextvars.ContextVar("holds", default=False)


class Service:
    """Serves `/OPERATION/KEY` by the method `on_OPERATION(key, **body)`.

    A method returns a value, or a `Status`. `behaviour` is what the plan has switched on, and
    `restarted` says whether an earlier incarnation of the node has run. With the variable
    CONDITION, the behaviour applies only to the requests for which that condition holds.
    """

    def __init__(self, node):
        self.node = node
        self.behaviour = os.environ["BEHAVIOUR"]
        self.condition = self.defect_of_any = None
        if "CONDITION" in os.environ:
            # Most nodes do without it, and each simulated node imports its own copy.
            from conditions import Condition, Defect  # noqa: PLC0415

            self.condition = Condition(os.environ["CONDITION"])
            if ":" in self.behaviour:
                self.defect_of_any = Defect(self.behaviour, Status(409), Status(500))
                self.behaviour = "healthy"
        self.random = random.Random(node.seed)
        self.requests = 0
        self.first_request = None
        self._exposed = False
        self._journal = Path(node.data, "journal")
        self.restarted = self._journal.exists()
        self._journal.touch()

    def has(self, *behaviours):
        return self.behaviour in behaviours and (self.behaviour == "healthy" or self.is_due())

    def is_due(self):
        """Return whether the condition of the defect holds for the current request."""
        return self.condition is None or _HOLDS.get()

    def after_restart(self, *behaviours):
        return self.restarted and self.has(*behaviours)

    def expose(self):
        if not self._exposed:
            self._exposed = True
            print(EXPOSED, flush=True)

    def record(self, *entry):
        with self._journal.open("a") as journal:
            journal.write(json.dumps(entry) + "\n")

    def recorded(self):
        return [json.loads(line) for line in self._journal.read_text().splitlines()]

    def elapsed(self):
        """Return the seconds since the first request, which is when the load began."""
        return time.monotonic() - self.first_request

    async def respond(self, operation, key, body):
        return await getattr(self, f"on_{operation}")(key, **body)

    async def handle(self, operation, key, body):
        """Serve a request of any protocol."""
        respond = partial(self.respond, operation, key, body)
        if operation == "metrics":
            return await respond()
        self.requests += 1
        self.first_request = self.first_request or time.monotonic()
        if self.condition is None:
            return await respond()
        via_restarted = body.pop("via_restarted", False)
        self.condition.count(operation)
        if self.condition.sheds(operation):
            return Status(429)
        async with self.condition.held_by(operation, key, via_restarted) as holds:
            _HOLDS.set(holds)
            if self.defect_of_any is None:
                return await respond()
            if holds:
                self.expose()
            return await self.defect_of_any.respond(operation, key, respond, holds)

    async def run(self):
        if "PROTOCOL" in os.environ:
            # Most nodes do without it, and each simulated node imports its own copy.
            from protocols import SERVERS  # noqa: PLC0415

            start = SERVERS[os.environ["PROTOCOL"]]
            self._other_server = await start(self, self.node.address, self.node.ports["rpc"])
        port = self.node.ports["http"]
        server = await asyncio.start_server(self._serve, self.node.address, port)
        await server.serve_forever()

    async def _serve(self, reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
                size = head.partition("content-length:")[2].split("\r")[0]
                body = json.loads(await reader.readexactly(int(size or 0)) or "{}")
                operation, _, key = head.split()[1][1:].partition("/")
                writer.write(_encoded(await self.handle(operation, key, body)))
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()


class Status:
    """A response other than 200 with a JSON value."""

    def __init__(self, code, text=""):
        self.code, self.text = code, text


def _encoded(result):
    if not isinstance(result, Status):
        result = Status(200, json.dumps({"value": result}))
    body = result.text.encode()
    return b"HTTP/1.1 %d X\r\ncontent-length: %d\r\n\r\n%s" % (result.code, len(body), body)
