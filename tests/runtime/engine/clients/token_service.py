"""A test service that requires a token, and can be made to revoke all tokens."""

from __future__ import annotations

import asyncio
import json
from typing import Any


async def main(node: Any) -> None:
    tokens: set[str] = set()
    given = 0

    def answer(path: str, token: str, body: str) -> tuple[int, Any]:
        nonlocal given
        if path == "/health":
            return 200, "ready"
        if path == "/enter":
            if json.loads(body)["password"] != "open sesame":
                return 403, {"error": "wrong password"}
            given += 1
            tokens.add(f"token {given}")
            return 200, {"token": f"token {given}"}
        if path == "/forget":
            tokens.clear()
            return 200, "forgotten"
        return (200, {"value": token}) if token in tokens else (401, "who are you?")

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            while True:
                first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().split("\r\n")
                headers = dict(line.lower().split(": ", 1) for line in lines if line)
                body = await reader.readexactly(int(headers.get("content-length", "0")))
                token = headers.get("x-session", headers.get("authorization", ""))
                status, said = answer(
                    first.split()[1], token.removeprefix("bearer "), body.decode()
                )
                text = json.dumps(said)
                writer.write(
                    f"HTTP/1.1 {status} X\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()
                )
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    server = await asyncio.start_server(serve, node.address, node.ports["http"])
    await server.serve_forever()
