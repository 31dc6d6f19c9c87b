"""A service that echoes its requests, and passes each insert on to a webhook."""

import asyncio
import json
from urllib.parse import urlsplit


async def deliver(node, name):
    hook = urlsplit(node.params["hook"])
    body = json.dumps({"events": [{"name": name}]})
    while True:
        reader, writer = await asyncio.open_connection(hook.hostname, hook.port)
        writer.write(f"POST /cdc HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
        status = (await reader.readline()).split()[1]
        writer.close()
        if status == b"200" or node.params["drops"] == "yes":
            return


async def main(node):
    deliveries = set()

    async def answer(reader, writer):
        if request := (await reader.read(65536)).decode():
            first, *lines = request.partition("\r\n\r\n")[0].split("\r\n")
            target = first.split()[1]
            headers = [[k.lower(), v] for k, _, v in (each.partition(": ") for each in lines)]
            if target == "/slow":
                await asyncio.sleep(1)
            if target.startswith("/insert/"):
                deliveries.add(asyncio.create_task(deliver(node, int(target.split("/")[2]))))
            roles = [value for name, value in headers if name == "x-role"]
            body = json.dumps({"target": target, "node": node.name, "roles": roles})
            head = f"HTTP/1.0 200 OK\r\nContent-Length: {len(body)}\r\n\r\n"
            writer.write((head + body).encode())
        writer.close()

    server = await asyncio.start_server(answer, node.ip, node.ports["http"])
    await server.serve_forever()


def double(number):
    return 2 * number


def divide(number):
    return 1 / number
