"""A service that charges payments, and keeps an index. Its worker does nothing."""

import asyncio

from reference import Service


class Paying(Service):
    def __init__(self, node):
        super().__init__(node)
        self.charges = []

    async def on_login(self, key):
        return "token"

    async def on_pay(self, key):
        if key not in self.charges or self.has("charges_twice"):
            self.charges.append(key)

    async def on_charges(self, key):
        return len(self.charges)

    async def on_status(self, key):
        self.record("asked")
        return {"indexing": not self.after_restart("stops_indexing")}


async def main(node):
    await Paying(node).run()


async def worker(node):
    await asyncio.Future()
