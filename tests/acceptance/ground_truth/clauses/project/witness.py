"""A service that logs every request and reports what it can observe of its host."""

import asyncio
import errno
import json
import os
import signal
import socket
import ssl
import sys
import time
from pathlib import Path

DATAGRAMS = 40


class Datagrams(asyncio.DatagramProtocol):
    def __init__(self, echo):
        self.echo, self.received = echo, []

    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, sender):
        self.received.append(data)
        if self.echo:
            print("got a datagram")
            self.transport.sendto(data, sender)


class Witness:
    """A handler that responds to `/NAME/ARGUMENT` with the result of the method `NAME`."""

    def __init__(self, node):
        self.node, self.data = node, Path(node.data)
        self.values, self.state, self.kept, self.ballast = {}, "idle", None, []
        self.seen = {"requests": 0, "writes": 0, "longest": 0, "keys": []}
        self.scrapes, self.began = 0, time.monotonic()
        self.dead = asyncio.Event()
        self.append("starts", "x")
        if not (self.data / "wal").exists():
            self.append("wal", "0123456789" * 10)

    def append(self, name, text, sync=True):
        with open(self.data / name, "a") as file:
            file.write(text)
            file.flush()
            if sync:
                os.fsync(file.fileno())

    def address_of(self, name):
        return next(peer.address for peer in self.node.peers if peer.name == name)

    async def kv(self, key, method, body):
        self.seen["requests"] += 1
        self.seen["keys"] = sorted({*self.seen["keys"], key})
        if method == "PUT":
            self.seen["writes"] += 1
            self.seen["longest"] = max(self.seen["longest"], len(body))
            self.values[key] = json.loads(body)["value"]
            # Every tenth write is slow, so that percentiles differ from each other.
            await asyncio.sleep(
                0.3 if "tail" in os.environ and self.seen["writes"] % 10 == 0 else 0
            )
        if (
            "stale" in os.environ
            and method == "GET"
            and self.seen["requests"] % 10 == 5
            and self.seen["requests"] < 100
        ):
            return self.values.setdefault(("first", key), self.values.get(key))
        return self.values.get(key)

    async def written(self, *_):
        return list(self.values.values())

    async def stats(self, *_):
        return self.seen

    async def status(self, *_):
        return {"role": "leader" if self.node.index == 1 else "other", "state": self.state}

    async def move(self, state, *_):
        if state == self.state and "lax" not in os.environ:
            return 409, ""
        self.state = state
        return None

    async def lock(self, *_):
        """Grant the lock, which expires after half a second."""
        if time.monotonic() < self.values.get("locked until", 0):
            return 409, ""
        self.values["locked until"] = time.monotonic() + 0.5
        return None

    async def code(self, code, *_):
        return int(code[:3]), ""

    async def slow(self, seconds, *_):
        await asyncio.sleep(float(seconds))

    async def warm(self, *_):
        return time.monotonic() - self.began > 1

    async def metrics(self, *_):
        self.scrapes += 1
        lines = [
            f'requests_total{{kind="{kind}"}} {self.seen[kind]}' for kind in ("requests", "writes")
        ]
        return 200, "\n".join([*lines, f"level {self.seen['requests']}", ""])

    async def scraped(self, *_):
        return self.scrapes

    async def die(self, *_):
        asyncio.get_running_loop().call_later(0.1, self.dead.set)

    async def clock(self, *_):
        return time.time()

    async def hoard(self, *_):
        self.ballast.append(b"x" * (200 << 20 if "big" in os.environ else 2 << 20))

    async def leak(self, *_):
        self.ballast += [open(self.data / "wal") for _ in range(30)]  # noqa: ASYNC230, SIM115

    async def burn(self, *_):
        for _ in range(20):
            sum(range(50_000))
            await asyncio.sleep(0.001)

    async def unsynced(self, *_):
        self.append("wal", "unsynced", sync=False)

    async def sync(self, *_):
        self.append("synced", "x" * 10_000)

    async def stored(self, *_):
        return (self.data / "wal").read_text()

    async def resolve(self, name, *_):
        found = await asyncio.get_running_loop().getaddrinfo(name, 8000, family=socket.AF_INET)
        return found[0][4][0]

    async def peer(self, name, method, body):
        """Send a line to a peer, over a new connection or, with POST, over one that is kept."""
        async with asyncio.timeout(5 if method == "POST" else 1):
            kept = self.kept if method == "POST" else None
            self.kept = kept or await asyncio.open_connection(self.address_of(name), 8001)
            reader, writer = self.kept
            writer.write(b"x" * 4000 + b"\n")
            await reader.readuntil(b"\n")

    async def datagrams(self, name, *_):
        there = (self.address_of(name), 8002)
        loop = asyncio.get_running_loop()
        transport, sink = await loop.create_datagram_endpoint(
            lambda: Datagrams(echo=False), remote_addr=there
        )
        sent = [b"%04d" % number * 8 for number in range(DATAGRAMS)]
        for each in sent:
            transport.sendto(each)
            await asyncio.sleep(0.004)
        await asyncio.sleep(0.5)
        transport.close()
        got = sink.received
        return {
            "missing": len(set(sent) - set(got)),
            "doubled": len(got) - len(set(got)),
            "ordered": got == sorted(got),
        }

    async def respond(self, method, path, body):
        name, _, argument = path[1:].partition("/")
        try:
            result = await getattr(self, name, self.stats)(argument, method, body)
        except (OSError, EOFError, MemoryError) as error:
            number = getattr(error, "errno", None)
            result = 500, errno.errorcode.get(number, type(error).__name__)
        return result if isinstance(result, tuple) else (200, json.dumps({"value": result}))

    async def http(self, reader, writer):
        print("certificate", (writer.get_extra_info("peercert") or {}).get("subject"))
        while True:
            head = (await reader.readuntil(b"\r\n\r\n")).decode()
            method, path, _ = head.split(" ", 2)
            size = head.lower().partition("content-length:")[2].split("\r")[0]
            body = (await reader.readexactly(int(size or 0))).decode()
            if path != "/status":
                print(
                    " ".join(head.split()), body[:200], "from", writer.get_extra_info("peername")[0]
                )
            code, text = await self.respond(method, path, body)
            writer.write(f"HTTP/1.1 {code} X\r\ncontent-length: {len(text)}\r\n\r\n{text}".encode())

    async def lines(self, reader, writer):
        """Echo each line; a line that begins an array of RESP gets Redis's `+OK`."""
        while line := await reader.readline():
            print("line", line[:40].decode(errors="replace").strip())
            if not line.endswith(b"\r\n"):
                writer.write(line)
            elif line.startswith(b"*"):
                writer.write(b"+OK\r\n")


def serving(handler):
    async def serve(reader, writer):
        try:
            await handler(reader, writer)
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    return serve


async def main(node):
    witness, loop = Witness(node), asyncio.get_running_loop()
    print("params", json.dumps(dict(node.params)), "env", os.environ.get("WORD"), flush=True)
    loop.add_signal_handler(signal.SIGHUP, print, "got HUP")
    loop.add_signal_handler(signal.SIGINT, print, "got INT")
    loop.add_signal_handler(signal.SIGTERM, lambda: (print("got TERM"), witness.dead.set()))
    await asyncio.start_server(serving(witness.http), node.address, 8000)
    await asyncio.start_server(serving(witness.lines), node.address, 8001)
    if node.tls:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=node.tls["ca"])
        context.load_cert_chain(node.tls["cert"], node.tls["key"])
        context.verify_mode = ssl.CERT_OPTIONAL
        await asyncio.start_server(serving(witness.http), node.address, 8443, ssl=context)
    await loop.create_datagram_endpoint(lambda: Datagrams(echo=True), (node.address, 8002))
    loop.call_later(1, print, "warmed up")
    await witness.dead.wait()
    sys.exit(0)
