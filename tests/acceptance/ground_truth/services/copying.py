"""A store whose first node makes all writes, and copies them to the others.

BEHAVIOUR has any of these words:

- `forwards`: a follower passes `/read` to the first node. It answers `/local` itself.
- `empty`: the second node keeps nothing.
- `lags`: a follower applies each copy 3 s late.
- `slow`: a node needs 40 s for a restart.
- `refuses`, `misdirects`: a follower answers clients with 503 or 421.
- `locked`: a follower answers `/write` with 500 after a restart.
- `dead`: a follower answers clients with 503 after a restart.
- `loads`: a node answers clients with 503 for 40 s after a restart.
- `shards`: each key is at one node only, to which the others redirect.
"""

import asyncio
import json
import os
import time


async def main(node):
    traits, values, tasks = os.environ["BEHAVIOUR"].split(), {}, set()
    first = node.peers[0]
    is_restart, started = (node.data / "started").exists(), time.monotonic()

    async def request(peer, path):
        reader, writer = await asyncio.open_connection(peer.ip, 8000)
        writer.write(f"GET {path} HTTP/1.1\r\n\r\n".encode())
        reply = await reader.read()
        writer.close()
        return reply.decode().partition("\r\n\r\n")[2]

    async def copy(peer, key):
        await asyncio.sleep(3 if "lags" in traits else 0)
        while True:
            try:
                if await request(peer, f"/copy/{key}/{values[key]}"):
                    return
            except OSError:
                pass
            await asyncio.sleep(0.5)

    def refusal(verb):
        if is_restart and "loads" in traits and time.monotonic() < started + 40:
            return 503
        if node.ip == first.ip:
            return None
        if "refuses" in traits or (is_restart and "dead" in traits):
            return 503
        if is_restart and "locked" in traits and verb == "write":
            return 500
        return 421 if "misdirects" in traits else None

    async def answer(path):
        verb, key, value = [*path[1:].split("/"), ""][:3]
        if verb == "role":
            return "200 -", "first" if node.ip == first.ip else "other"
        if verb in ("read", "write") and (status := refusal(verb)):
            return f"{status} -", ""
        owner = node.peers[sum(key.encode()) % len(node.peers)] if "shards" in traits else first
        if owner.ip != node.ip and "shards" in traits:
            return f"307 -\r\nLocation: http://{owner.ip}:8000{path}", ""
        if owner.ip != node.ip and (verb == "write" or (verb == "read" and "forwards" in traits)):
            text = await request(owner, path)
            return "200 -" if text else "404 -", text
        if verb in ("write", "copy") and not ("empty" in traits and node.index == 2):
            values[key] = value
            (node.data / "values").write_text(json.dumps(values))
        if verb == "write" and "shards" not in traits:
            tasks.update(asyncio.create_task(copy(peer, key)) for peer in node.peers[1:])
        if verb in ("write", "copy"):
            return "200 -", "done"
        if verb == "all":
            return "200 -", " ".join(map("/".join, values.items()))
        is_found = verb in ("read", "local") and key in values
        return ("200 -", values[key]) if is_found else ("404 -", "")

    async def serve(reader, writer):
        try:
            head = await reader.readuntil(b"\r\n\r\n")
            status, text = await answer(head.decode().split()[1])
            fields = f"Connection: close\r\nContent-Length: {len(text)}"
            writer.write(f"HTTP/1.1 {status}\r\n{fields}\r\n\r\n{text}".encode())
        except (OSError, asyncio.IncompleteReadError):
            pass
        writer.close()

    if is_restart and node.ip == first.ip:
        values.update(json.loads((node.data / "values").read_text()))
    elif is_restart:
        await asyncio.sleep(40 if "slow" in traits else 0)
        for pair in (await request(first, "/all/keys")).split():
            await answer(f"/copy/{pair}")
    (node.data / "started").touch()
    await (await asyncio.start_server(serve, node.ip, 8000)).serve_forever()
