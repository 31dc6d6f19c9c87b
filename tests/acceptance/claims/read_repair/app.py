"""The first node copies each write to the others. A broken one copies a key when it is read."""

import asyncio
import json


async def send(ip, key, value):
    reader, writer = await asyncio.open_connection(ip, 8000)
    body = json.dumps({"value": value}).encode()
    writer.write(b"COPY /%s HTTP/1.1\r\nContent-Length: %d\r\n\r\n%s" % (key, len(body), body))
    await reader.readuntil(b"\r\n\r\n")
    writer.close()


async def main(node):
    values, copying = {}, b"GET" if node.params["broken"] else b"PUT"

    async def serve(reader, writer):
        try:
            while head := await reader.readuntil(b"\r\n\r\n"):
                method, path, _ = head.split(b" ", 2)
                size = (head.lower().partition(b"content-length:")[2].split() or [0])[0]
                body, key = await reader.readexactly(int(size)), path[1:]
                if body:
                    values[key] = json.loads(body)["value"]
                if node.index == 1 and key in values and method == copying:
                    for peer in node.peers[1:]:
                        await send(peer.ip, key, values[key])
                text = json.dumps({"value": values.get(key)}).encode()
                writer.write(b"HTTP/1.1 200 -\r\nContent-Type: application/json\r\n")
                writer.write(b"Content-Length: %d\r\n\r\n%s" % (len(text), text))
        except (asyncio.IncompleteReadError, OSError):
            writer.close()

    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
