"""A service with one bug for each variant of a fault, a load or a mock. `BUG` switches one on."""

import asyncio
import contextlib
import ctypes
import errno
import os
import sqlite3
from pathlib import Path
from urllib.parse import urlsplit

_IO_URING_SETUP = 425


class Store:
    def __init__(self, bug):
        self.bug, self.busy, self.retries = bug, 0, 1
        self.log = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
        Path("file").write_bytes(b"x")
        self.file = os.open("file", os.O_RDWR)
        self.sparse = os.open("sparse", os.O_RDWR | os.O_CREAT)
        os.ftruncate(self.sparse, 4 << 20)
        os.pwrite(self.sparse, b"x" * 65536, 0)
        self.reserved = os.open("reserved", os.O_RDWR | os.O_CREAT)
        os.ftruncate(self.reserved, 4 << 20)
        os.posix_fallocate(self.reserved, 1 << 20, 65536)
        Path("folder").mkdir(exist_ok=True)
        self.database = sqlite3.connect("database", isolation_level=None)
        self.database.execute("create table if not exists items (name)")

    async def put(self, _):
        disk = os.statvfs(".")
        if disk.f_bavail <= disk.f_blocks * 0.02 and self.bug != "ignores its threshold":
            return 507, "low on space"
        try:
            os.write(self.log, b"x")
            os.fsync(self.log)
        except OSError as error:
            if error.errno == errno.ENOSPC or self.bug != "knows only ENOSPC":
                return 507, errno.errorcode[error.errno]
        return 200, "stored"

    async def read(self, _):
        with open("file", "rb", buffering=0) as file:  # noqa: ASYNC230
            return await self._beside_requests(lambda: file.read(1))

    async def write(self, _):
        return await self._beside_requests(lambda: os.write(self.log, b"x"))

    async def _beside_requests(self, call):
        self.busy += 1
        call() if self.bug == "blocks its loop" else await asyncio.to_thread(call)
        self.busy -= 1
        return 200, "done"

    async def state(self, _):
        return 200, "busy" if self.busy else "idle"

    async def work(self, _):
        if self.busy >= 4 and self.bug == "has a small pool":
            return 500, "no connection"
        self.busy += 1
        await asyncio.sleep(0.05)
        self.busy -= 1
        return 200, "done"

    async def pay(self, name):
        self.retries = self.retries if self.bug == "retries only once" else 1
        while (code := await _provider(f"/pay/{name}")) == 503 and self.retries:
            self.retries -= 1
        return code, "paid"

    async def search(self, term):
        quoted = term if self.bug == "does not quote" else term.replace("&", "%26")
        return await _provider(f"/search?page=1&q={quoted}"), "found"

    async def refused(self, _):
        """Return the calls that fail, and their errors."""
        calls = {
            "read": lambda: os.pread(self.file, 1, 0),
            "open": lambda: os.close(os.open("file", os.O_RDONLY | os.O_CREAT)),
            "outside": lambda: Path(os.devnull).write_bytes(b"x"),
            "patch": lambda: os.pwrite(self.sparse, b"y", 100),
            "reserved": lambda: os.pwrite(self.reserved, b"y", 1 << 20),
            "hole": lambda: os.pwrite(self.sparse, b"y", 2 << 20),
            "edge": lambda: os.pwrite(self.sparse, b"yy", 65535),
            "allocate": lambda: os.posix_fallocate(self.sparse, 3 << 20, 1),
            "writable": lambda: os.close(os.open("file", os.O_WRONLY)),
            "create": lambda: Path("folder/new").touch(),
            "truncate": lambda: os.ftruncate(self.file, 1),
            "rename": lambda: os.rename("log", "log"),
            "sync": lambda: os.fsync(self.file),
        }
        found = ["flag"] if os.statvfs(".").f_flag & os.ST_RDONLY else []
        for name, call in calls.items():
            try:
                call()
            except OSError as error:
                found.append(f"{name}:{errno.errorcode[error.errno]}")
        return 200, " ".join(found)

    async def insert(self, _):
        with contextlib.suppress(sqlite3.OperationalError):
            self.database.execute("insert into items values ('a')")
            return 200, "inserted"
        return 507, "refused"

    async def used(self, _):
        disk = os.statvfs(".")
        return 200, f"{1 - disk.f_bavail / disk.f_blocks:.0%}"

    async def serve(self, reader, writer):
        with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
            while True:
                path = (await reader.readuntil(b"\r\n\r\n")).split()[1].decode()
                name, _, argument = path[1:].partition("/")
                code, text = await getattr(self, name)(argument)
                head = f"HTTP/1.1 {code} X\r\nContent-Length: {len(text)}\r\n\r\n"
                writer.write((head + text).encode())


async def _provider(target):
    address = urlsplit(os.environ["PROVIDER"])
    reader, writer = await asyncio.open_connection(address.hostname, address.port)
    with contextlib.closing(writer):
        writer.write(f"GET {target} HTTP/1.1\r\nHost: provider\r\n\r\n".encode())
        return int((await reader.readuntil(b"\r\n\r\n")).split()[1])


async def main(node):
    bug = os.environ["BUG"]
    if "io_uring" in bug:
        ctypes.CDLL(None).syscall(_IO_URING_SETUP, 0, None)
        if bug == "needs io_uring":
            raise SystemExit(1)
    server = await asyncio.start_server(Store(bug).serve, node.ip, node.ports["http"])
    await server.serve_forever()
