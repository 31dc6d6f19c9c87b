"""A store that logs and keeps the values of `values.json`, and issues some of them as tokens."""

import asyncio
import ctypes
import json
from itertools import count
from pathlib import Path

VALUES = json.loads((Path(__file__).parents[2] / "values.json").read_text())


async def main(node):
    stored, issued, fences = {}, iter(VALUES["issued"]), count(998)

    def leak(value):
        print("seen", json.dumps(value))
        (node.data / f"of_{value}").write_text(json.dumps({"kind": value}))
        return value

    def answer(method, path, body):
        match method, path:
            case "POST", "/grant":
                return {"access_token": leak(next(issued))}
            case "POST", "/unlock":
                return {"seen": leak(json.loads(body)["password"])}
            case "POST", "/lease":
                return {"token": next(fences)}
            case "GET", "/settings":
                return {"seen": [*map(leak, VALUES["settings"])]}
            case "GET", "/die":
                ctypes.string_at(1)
            case "PUT", _ if not (VALUES["forgets"] and path in stored):
                stored[path] = json.loads(body)["value"]
        return {"value": stored.get(path)}

    async def serve(reader, writer):
        try:
            while head := (await reader.readuntil(b"\r\n\r\n")).decode():
                method, path, _ = head.split(" ", 2)
                size = head.lower().partition("content-length:")[2].partition("\r")[0]
                text = json.dumps(answer(method, path, await reader.readexactly(int(size or 0))))
                writer.write(
                    f"HTTP/1.1 200 OK\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode()
                )
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    await (await asyncio.start_server(serve, node.ip, node.ports["http"])).serve_forever()
