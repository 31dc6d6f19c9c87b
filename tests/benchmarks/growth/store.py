"""The service of the generated projects: a store in memory, with a list of orders."""

import asyncio
import json
from random import Random


def orders(count, seed):
    rng = Random(seed)
    return [
        {"id": number, "owner": f"user {rng.randrange(count // 4 + 1)}", "price": number / 4}
        for number in rng.sample(range(count), count)
    ]


async def main(node):
    values, notes = {}, []
    listing = orders(int(node.params["orders"]), node.params["seed"])

    def answer(method, path, body):
        if path == "/orders":
            return listing
        if path == "/notes":
            return notes if method == "GET" else notes.append(body)
        if method == "PUT":
            values[path] = body["value"]
        return {"value": values.get(path)}

    async def serve(reader, writer):
        try:
            while True:
                first, *headers = (await reader.readuntil(b"\r\n\r\n")).decode().splitlines()
                method, path, _ = first.split(" ")
                fields = dict(each.lower().split(": ", 1) for each in headers if each)
                body = await reader.readexactly(int(fields.get("content-length", 0)))
                line = f"INFO store {method} {path}: one more step of the request is done\n"
                print(line * int(node.params["log_lines"]), end="")
                text = json.dumps(answer(method, path, json.loads(body or "null"))).encode()
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n" % len(text) + text)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    server = await asyncio.start_server(serve, node.ip, node.ports["http"])
    await server.serve_forever()
