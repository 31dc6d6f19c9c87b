"""Leaderless registers on majorities, after Attiya, Bar-Noy and Dolev."""

import asyncio
import json
import random
import time

from wire import LOST, Journal, ask, compact, serve


async def main(node):
    journal, bugs = Journal(node), node.planted
    cells = dict(journal.entries)

    async def attempt(peer, words):
        try:
            return await ask(peer, *words)
        except LOST:
            return True if "timeout_is_ack" in bugs and words[0] == "STORE" else None

    async def majority(*words):
        replies = []
        for each in asyncio.as_completed([attempt(peer, words) for peer in node.peers]):
            if (reply := await each) is not None:
                replies.append(reply)
            if len(replies) > len(node.peers) // 2:
                return replies
        raise TimeoutError

    async def handle(verb, key, value=None):
        cell = cells.get(key, [0, 0, ""])
        if verb == "LOAD":
            return compact(cell)
        if verb == "STORE":
            if (new := json.loads(value)) > cell:
                if "memory_only" not in bugs:
                    journal.append([key, new])
                cells[key] = new
            return "true"
        latest = max(await majority("LOAD", key))
        if verb == "PUT":
            version = time.time() if "clock_versions" in bugs else latest[0] + 1
            latest = [version, random.getrandbits(48), value]
        if verb == "PUT" or "no_write_back" not in bugs:
            await majority("STORE", key, compact(latest))
        return latest[2] or "NONE"

    await serve(node, handle)
