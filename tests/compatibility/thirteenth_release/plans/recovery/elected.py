"""A linearizable store of three nodes, whose leader copies its whole state to one other node.

A leader that is cut off never steps down, and its requests hang. With the parameter `reads_alone`,
it answers reads from its own state instead, which may be stale.
"""

import asyncio
import json


class Member(asyncio.DatagramProtocol):
    def __init__(self, node):
        self.node = node
        self.promised = self.leads = self.copied = self.silence = self.candidacy = 0
        self.state, self.committed = [0, 0, {}], {}
        self.progress = asyncio.Event()
        self.transport = None

    def send(self, kind, address=None):
        others = (e for e in self.node.peers if e.name != self.node.name)
        for each in [address] if address else [(e.address, e.ports["peer"]) for e in others]:
            self.transport.sendto(json.dumps([kind, self.promised, self.state]).encode(), each)

    def datagram_received(self, data, address):
        asyncio.get_running_loop().call_later(0.01, self.receive, *json.loads(data), address)

    def receive(self, kind, term, state, address):
        if term < self.promised:
            return
        if term > self.promised:
            self.promised, self.leads = term, 0
        self.silence = 0
        self.state = max(self.state, state, key=lambda each: each[:2])
        if kind in ("ask", "copy"):
            self.send("vote" if kind == "ask" else "copied", address)
        elif kind == "vote" and term == self.candidacy and not self.leads:
            self.leads, self.copied, self.committed = term, 0, self.state[2]
            self.state = [term, 0, self.state[2]]
        elif kind == "copied" and state[0] == self.leads and state[1] > self.copied:
            self.copied, self.committed = state[1:]
        self.progress.set()

    async def tick(self):
        rank = (self.node.index - 1) % 3
        while True:
            await asyncio.sleep(0.1)
            self.silence += 1
            if self.leads:
                self.send("copy")
            elif self.silence > 5 + 3 * rank:
                self.candidacy = self.promised = (self.promised // 3 + 1) * 3 + rank
                self.silence = 0
                self.send("ask")

    async def commit(self, changes, answer):
        if not (term := self.leads):
            return 421, None
        number = self.state[1] + 1
        self.state = [term, number, self.state[2] | changes]
        self.send("copy")
        while self.leads == term and self.copied < number:
            self.progress.clear()
            await self.progress.wait()
        return (200, answer) if self.leads == term else (503, None)

    async def on_write(self, key, value):
        return await self.commit({key: value}, None)

    async def on_read(self, key):
        if self.leads and int(self.node.params["reads_alone"]):
            return 200, self.committed.get(key)
        return await self.commit({}, self.state[2].get(key))

    async def on_status(self, key):
        return 200, bool(self.leads)

    async def serve(self, reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
                size = head.partition("content-length:")[2].split("\r")[0]
                fields = json.loads(await reader.readexactly(int(size or 0)) or "{}")
                operation, _, key = head.split()[1][1:].partition("/")
                code, value = await getattr(self, f"on_{operation}")(key, **fields)
                body = json.dumps({"value": value}).encode()
                writer.write(b"HTTP/1.1 %d X\r\ncontent-length: %d\r\n\r\n%s" % (code, len(body), body))
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()


async def main(node):
    member = Member(node)
    member.transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(
        lambda: member, local_addr=(node.address, node.ports["peer"])
    )
    server = await asyncio.start_server(member.serve, node.address, node.ports["http"])
    await asyncio.gather(member.tick(), server.serve_forever())
