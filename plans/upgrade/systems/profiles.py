"""Two versions of a profile API, and the record store that their nodes share.

Version 1 stores `{"name": NAME}`. Version 2 moves the name to `{"profile": {"name": NAME}}`. While
both versions can run, version 2 must write both forms and read both forms.

All three speak a line protocol: `GET KEY` and `PUT KEY VALUE`, where VALUE is JSON.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
from collections.abc import Awaitable, Callable
from typing import Any

Record = dict[str, Any]
STORE = ("records", 7000)
"""The store is found by the DNS name of its cluster."""


async def serve(node: Any, answer: Callable[[list[str]], Awaitable[str]]) -> None:
    async def connection(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError, asyncio.IncompleteReadError), contextlib.closing(writer):
            while line := await reader.readline():
                reply = await answer(line.decode().strip().split(" ", 2))
                writer.write(f"{reply}\n".encode())

    server = await asyncio.start_server(connection, node.ip, node.ports["line"])
    await server.serve_forever()


async def store(node: Any) -> None:
    journal = (node.data / "journal").open("a+")
    journal.seek(0)
    records = dict(line.rstrip("\n").split(" ", 1) for line in journal)

    async def answer(words: list[str]) -> str:
        if words[0] == "PUT":
            print(words[1], words[2], file=journal, flush=True)
            os.fsync(journal.fileno())
            records[words[1]] = words[2]
        return records.get(words[1], "{}")

    await serve(node, answer)


async def ask_store(request: str) -> Record:
    reader, writer = await asyncio.open_connection(*STORE)
    with contextlib.closing(writer):
        writer.write(f"{request}\n".encode())
        record: Record = json.loads(await reader.readuntil(b"\n"))
        return record


async def api(node: Any, encode: Callable[[Any], Record], decode: Callable[[Record], Any]) -> None:
    async def answer(words: list[str]) -> str:
        if words[0] == "PUT":
            await ask_store(f"PUT {words[1]} {json.dumps(encode(words[2]))}")
            return "OK"
        return str(decode(await ask_store(f"GET {words[1]}")) or "")

    await serve(node, answer)


async def version_1(node: Any) -> None:
    await api(node, lambda name: {"name": name}, lambda record: record.get("name"))


async def version_2(node: Any) -> None:
    def encode(name: Any) -> Record:
        old_form = {} if "drops_old_field" in node.planted else {"name": name}
        return {**old_form, "profile": {"name": name}}

    def decode(record: Record) -> Any:
        old_form = {} if "ignores_old_records" in node.planted else record
        return record.get("profile", old_form).get("name")

    await api(node, encode, decode)
