"""A service of notes and its store, which exchange lines. `param.bug` names a defect."""

import asyncio
import json
import os
from functools import partial


async def serve_lines(answer, reader, writer):
    try:
        while line := await reader.readline():
            writer.write(json.dumps(await answer(*line.decode().split())).encode() + b"\n")
    except (OSError, EOFError):
        pass
    finally:
        writer.close()


async def store(node):
    file = node.data / "notes.json"
    notes = json.loads(file.read_text()) if file.exists() else {}

    async def answer(verb, *words):
        if verb == "get":
            return notes.get(words[0])
        if verb != "all":
            notes[words[0] if verb == "set" else f"row{len(notes)}"] = int(words[1])
            file.write_text(json.dumps(notes))
        return list(notes.values()) if verb == "all" else True

    server = await asyncio.start_server(partial(serve_lines, answer), node.address, 7000)
    await server.serve_forever()


class Api:
    def __init__(self, bug):
        self.bug, self.is_broken, self.later = bug, False, set()

    async def ask(self, line):
        if self.is_broken:
            raise ConnectionResetError
        async with asyncio.timeout(1):
            reader, writer = await asyncio.open_connection("db", 7000)
            try:
                writer.write(f"{line}\n".encode())
                if self.bug == "skips_confirmation":
                    self.later.add(writer)
                    return True
                return json.loads(await reader.readuntil())
            finally:
                if writer not in self.later:
                    writer.close()

    async def commit_later(self, line, seconds):
        await asyncio.sleep(seconds)
        await self.ask(line)

    async def answer(self, verb, *words):
        line = " ".join((verb, *words))
        if self.bug == "answers_early" and verb == "set":
            self.later.add(asyncio.create_task(self.commit_later(line, 0.1)))
            return True
        is_update = verb == "set" and words[0] != words[1]
        if self.bug == "saves_updates_late" and is_update:
            await self.ask("all")
            self.later.add(asyncio.create_task(self.commit_later(line, 0.005)))
            return True
        try:
            return await self.ask(line)
        except ConnectionRefusedError:
            if self.bug == "exits":
                raise SystemExit(os.EX_UNAVAILABLE) from None
            self.is_broken |= self.bug == "never_reconnects"
            if self.bug == "drops_updates" and is_update:
                return True
            raise


async def api(node):
    answer = Api(node.params["bug"]).answer
    server = await asyncio.start_server(partial(serve_lines, answer), node.address, 7000)
    await server.serve_forever()
