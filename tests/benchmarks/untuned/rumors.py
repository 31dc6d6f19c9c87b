"""A growing set. Each node sends its own additions to every peer until the peer confirms them."""

import asyncio
import json

from wire import LOST, Journal, ask, compact, serve


async def main(node):
    journal, bugs = Journal(node), node.planted
    own = [element for element, is_own in journal.entries if is_own]
    elements = {element for element, _ in journal.entries}

    async def spread(peer):
        cursor = len(own) if "starts_at_end" in bugs else 0
        failures = 0
        while failures < 3 or "drops_slow_peer" not in bugs:
            await asyncio.sleep(0.2)
            if batch := own[cursor:]:
                try:
                    await ask(peer, "MERGE", compact(batch))
                    cursor, failures = cursor + len(batch), 0
                except LOST:
                    cursor += len(batch) if "skips_failed_batch" in bugs else 0
                    failures += 1

    async def handle(verb, value=None):
        if verb == "SHOW":
            return compact({"size": len(elements)})
        for element in [value] if verb == "ADD" else json.loads(value):
            if element not in elements:
                journal.append([element, verb == "ADD"])
                elements.add(element)
                own.extend([element] if verb == "ADD" else [])
        return "true"

    async with asyncio.TaskGroup() as tasks:
        for peer in node.peers:
            if peer.name != node.name:
                tasks.create_task(spread(peer))
        await serve(node, handle)


async def size(node):
    """The status probe."""
    return await ask(node.placement, "SHOW")
