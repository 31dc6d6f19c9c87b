"""A store of three shards for `sim`, with one switch for each bug that a first plan must find.

The nodes of a shard share their state, in place of replicating it. Only their view of each other
goes through the network.
"""

import asyncio
import json
import os
import sys
import zlib
from contextlib import closing

SHARDS = 3
NOTICED_AFTER = 3
"""The failed checks after which a node takes another shard for lost."""


class Node:
    def __init__(self, node):
        # All nodes on `sim` see the same globals of the standard library.
        fresh = {"leaders": list(range(SHARDS)), "homes": {}, "values": {}}
        shared = vars(sys).setdefault("sharded_nodes", fresh)
        self.leaders, self.homes, self.values = shared.values()
        self.peers, self.bug = list(node.peers), os.environ["BUG"]
        self.position = node.index - 1
        self.shard, self.failed_checks = self.position % SHARDS, 0
        if self.bug == "moves_into_memory":
            for key in (key for key, home in self.homes.items() if home == self.shard):
                self.values.pop(key, None)

    @property
    def leads(self):
        return self.leaders[self.shard] == self.position

    def home(self, key):
        return self.homes.get(key, zlib.crc32(key.encode()) % SHARDS)

    def answer(self, method, path, body):
        kind, _, key = path[1:].partition("/")
        home = self.home(key)
        if kind == "status":
            return 200, {"leads": self.leads}
        if kind == "owners":
            return 200, [each.name for each in self.peers[home::SHARDS]]
        if kind == "take":
            return 200, self.take(key)
        if kind == "local":
            return (200, self.values.get(key)) if home == self.shard else (421, None)
        if self.failed_checks >= NOTICED_AFTER:
            return 503, None
        if home != self.shard or not self.leads:
            return 307, f"http://{self.peers[self.leaders[home]].ip}:8000{path}"
        if method == "PUT":
            self.values[key] = body
        return 200, self.values.get(key)

    def take(self, key):
        if self.bug != "moves_nothing":
            self.homes[key] = self.shard
        if self.bug == "leaves_values_behind":
            self.values.pop(key, None)

    async def serve(self, reader, writer):
        with closing(writer):
            try:
                while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                    method, path, _ = head.split(" ", 2)
                    size = head.lower().partition("content-length:")[2].partition("\r")[0]
                    body = await reader.readexactly(int(size or 0))
                    code, value = self.answer(method, path, body.decode())
                    text, moved = json.dumps(value), f"Location: {value}\r\n" * (code == 307)
                    length = f"Content-Length: {len(text)}"
                    writer.write(f"HTTP/1.1 {code} -\r\n{moved}{length}\r\n\r\n{text}".encode())
            except asyncio.IncompleteReadError, OSError:
                return

    async def reaches(self, shard):
        try:
            async with asyncio.timeout(0.5):
                _, writer = await asyncio.open_connection(self.peers[self.leaders[shard]].ip, 8000)
        except OSError:
            return False
        writer.close()
        return True

    async def watch(self):
        while True:
            await asyncio.sleep(0.5)
            if self.bug != "no_failover" and not (self.leads or await self.reaches(self.shard)):
                self.leaders[self.shard] = self.position
            if self.bug == "needs_all_shards":
                is_whole = all([await self.reaches(each) for each in range(SHARDS)])
                self.failed_checks = 0 if is_whole else self.failed_checks + 1


async def main(node):
    member = Node(node)
    async with await asyncio.start_server(member.serve, node.ip, 8000):
        await member.watch()
