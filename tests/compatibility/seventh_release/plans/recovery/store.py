"""A durable store over HTTP. Its variants go wrong when they find the lock file of a crash."""

import asyncio
import json
import os


async def listen(node, after_crash=None):
    lock, file = node.data / "lock", node.data / "values.json"
    defect = after_crash if lock.exists() else None
    lock.write_text("")
    values = json.loads(file.read_text()) if file.exists() and defect != "forgets" else {}

    async def respond(method, path, body):
        if path == "/health":
            return 200, None
        if defect == "errs":
            return 500, None
        if defect == "hangs":
            await asyncio.Event().wait()
        if method == "put":
            values[path] = json.loads(body)["value"]
            with file.with_suffix(".new").open("w") as out:
                json.dump(values, out)
                out.flush()
                os.fsync(out.fileno())
            os.replace(out.name, file)
        return 200, values.get(path)

    async def serve(reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
                method, path, _ = head.split(" ", 2)
                length = head.partition("content-length:")[2].partition("\r")[0]
                body = await reader.readexactly(int(length or 0))
                status, value = await respond(method, path, body)
                text = json.dumps({"value": value})
                head = f"HTTP/1.1 {status} -\r\nContent-Length: {len(text)}\r\n\r\n"
                writer.write((head + text).encode())
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    server = await asyncio.start_server(serve, node.ip, node.ports["http"])
    print("started with", len(values), "values")
    await server.serve_forever()


async def healthy(node):
    await listen(node)


async def errs(node):
    await listen(node, "errs")


async def hangs(node):
    await listen(node, "hangs")


async def forgets(node):
    await listen(node, "forgets")
