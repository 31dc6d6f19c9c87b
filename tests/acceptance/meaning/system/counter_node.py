"""A node of the tested system. The reference calls `Counter` directly, and planc over HTTP."""

import asyncio
import json

DEFECTS = ("forgets", "drops", "doubles", "overflows", "loops")
PAGES = ([1, 2], [3, 4], [5])


class Counter:
    """The state of one process."""

    def __init__(self, index, defects, stored=0):
        self.index, self.defects = index, defects
        self.count = 0 if "forgets" in defects else stored
        self.is_sick = False
        self.additions = self.flaky_requests = 0

    def status(self):
        overflows = "overflows" in self.defects and self.count > 3
        # Each node claims to lead, so the running node with the highest count is `leader(store)`.
        # That is a failover without any delay.
        term = 10 * (self.count + 1) - self.index
        return 200, {"count": self.count, "healthy": not (self.is_sick or overflows), "term": term}

    def add(self, amount):
        self.additions += 1
        if "doubles" in self.defects and self.index == 2:
            amount *= 2
        if "drops" not in self.defects or self.additions % 2:
            self.count += amount
        return 200, self.count

    def total(self):
        return 200, self.count

    def account(self):
        owner = {"name": "ann", "admin": True}
        return 200, {"balance": self.count, "owner": owner, "flags": [False], "open": "false"}

    def page(self, cursor):
        following = (cursor + 1) % len(PAGES)
        is_last = following == 0 and "loops" not in self.defects
        return 200, {"items": PAGES[cursor], "next": None if is_last else following}

    def sicken(self):
        self.is_sick = True
        return 200, "ok"

    def cure(self):
        self.is_sick = False
        return 200, "ok"

    def busy(self):
        return 503, "busy"

    def flaky(self):
        self.flaky_requests += 1
        return (503, "busy") if self.flaky_requests % 2 else (200, "ok")


async def main(node):
    file = node.data / "count"
    counter = Counter(node.index, node.planted, int(file.read_text()) if file.exists() else 0)

    class Connection(asyncio.Protocol):
        def connection_made(self, transport):
            self.transport, self.received = transport, b""

        def data_received(self, data):
            *requests, self.received = (self.received + data).split(b"\r\n\r\n")
            for request in requests:
                _, operation, *arguments = request.split()[1].decode().split("/")
                code, value = getattr(counter, operation)(*map(int, arguments))
                if operation == "add":
                    file.write_text(str(counter.count))
                body = json.dumps(value)
                response = f"HTTP/1.1 {code} -\r\nContent-Length: {len(body)}\r\n\r\n{body}"
                self.transport.write(response.encode())

    server = await asyncio.get_running_loop().create_server(Connection, node.ip, node.ports["http"])
    await server.serve_forever()
