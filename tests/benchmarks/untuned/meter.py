"""A counter on the first node. The others forward requests to it, and retry with a key."""

import asyncio
import uuid

from wire import LOST, Journal, ask, serve


async def main(node):
    journal, bugs = Journal(node), node.planted
    total = sum(amount for _, amount in journal.entries)
    seen = set() if "keys_in_memory" in bugs else {key for key, _ in journal.entries}

    async def handle(verb, amount="0", key=None):
        nonlocal total
        if verb == "TOTAL":
            return total
        if verb == "APPLY":
            if key not in seen:
                journal.append([key, int(amount)])
                total += int(amount)
                seen.add(key)
            await asyncio.sleep(0.02)  # The audit trail is slow.
            return "true"
        if verb == "READ":
            return await ask(node.peers[0], "TOTAL")
        key = uuid.uuid4()
        for _ in range(8):
            try:
                await ask(node.peers[0], "APPLY", amount, key)
                return "OK"
            except LOST:
                key = uuid.uuid4() if "new_key_per_retry" in bugs else key
                await asyncio.sleep(0.2)
        return "OK" if "gives_up_quietly" in bugs else "UNSURE"

    await serve(node, handle)
