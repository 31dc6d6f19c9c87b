"""Issuer of unique numbers, which reserves them in blocks on its disk."""

import time

from wire import Journal, serve

BLOCK = 20


async def main(node):
    journal = Journal(node)
    last = reserved = max(journal.entries, default=0)
    tick = sequence = 0

    async def handle(_verb):
        nonlocal last, reserved, tick, sequence
        if "clock_numbers" in node.planted:
            now = int(time.time() * 10)
            tick, sequence = now, sequence + 1 if now == tick else 0
            return f"{node.index}-{tick}-{sequence}"
        if last == reserved:
            journal.append(reserved if "stores_block_start" in node.planted else reserved + BLOCK)
            reserved += BLOCK
        last += 1
        return f"{node.index}-{last}"

    await serve(node, handle)
