"""A linearizable store of three nodes, whose leader copies its whole state to one other node.

A leader that is cut off never steps down, and its requests hang.
"""

import asyncio
import json

from reference import Service, Status


class Member(Service, asyncio.DatagramProtocol):
    def __init__(self, node):
        super().__init__(node)
        self.promised = self.leads = self.copied = self.silence = self.candidacy = 0
        self.state, self.committed = [0, 0, {}], {}
        self.progress = asyncio.Event()
        self.transport = None
        self.copies = {}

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
            self.copies[address] = state[1]
            if not self.has("needs_all_nodes") or min(self.copies.values()) == state[1]:
                self.copied, self.committed = state[1:]
        self.progress.set()

    async def tick(self):
        rank = (self.node.index - int(self.node.params["first"])) % 3
        while True:
            await asyncio.sleep(0.1)
            self.silence += 1
            if self.leads:
                self.send("copy")
            elif self.silence > 5 + 3 * rank and not (rank and self.has("has_no_failover")):
                self.candidacy = self.promised = (self.promised // 3 + 1) * 3 + rank
                self.silence = 0
                self.send("ask")

    async def commit(self, changes, answer):
        if not (term := self.leads):
            return Status(500 if self.has("refuses_with_500") else 421)
        number = self.state[1] + 1
        self.state = [term, number, self.state[2] | changes]
        self.send("copy")
        if changes and self.has("writes_alone") and self.silence > 3:
            return answer
        while self.leads == term and self.copied < number:
            self.progress.clear()
            await self.progress.wait()
        return answer if self.leads == term else Status(503)

    async def on_write(self, key, value):
        return await self.commit({key: value}, None)

    async def on_increment(self, key):
        return await self.on_write(key, self.state[2].get(key, 0) + 1)

    async def on_read(self, key):
        if self.has("cannot_read_odd_keys") and key[-1] in "13579":
            return Status(500)
        if not self.leads and self.has("has_a_follower_with_unreadable_keys"):
            is_unreadable = self.node.index == 3 and key[-1] in "13579"
            return Status(500) if is_unreadable else self.state[2].get(key)
        if not self.leads and self.has("has_an_unreadable_follower"):
            return Status(500) if self.node.index == 3 else self.state[2].get(key)
        if not self.leads and self.has("has_a_late_follower"):
            is_late = self.node.index == 3 and self.elapsed() < 12
            return Status(500) if is_late else self.state[2].get(key)
        if not self.leads and self.has("has_an_empty_follower"):
            return None if self.node.index == 3 else self.state[2].get(key)
        has_lease = self.has("counts_its_lease_in_ticks") and self.silence < 3
        if self.leads and (has_lease or self.has("reads_alone")):
            return self.committed.get(key)
        if not self.leads and self.has("has_stale_followers"):
            return self.state[2].get(key)
        return await self.commit({}, self.state[2].get(key))

    async def on_status(self, key):
        return bool(self.leads)


async def main(node):
    member = Member(node)
    member.transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(
        lambda: member, local_addr=(node.address, node.ports["peer"])
    )
    await asyncio.gather(member.tick(), member.run())
