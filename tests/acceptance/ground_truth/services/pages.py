"""A service that stores an order as three lines, and lists them one on each page."""

from reference import Service


class Pages(Service):
    def __init__(self, node):
        super().__init__(node)
        self.orders = set() if self.has("forgets") else {value for (value,) in self.recorded()}
        self.cursors = {}

    async def on_place(self, _, value):
        self.record(str(value))
        self.orders.add(str(value))

    async def on_page(self, cursor):
        """The first cursor is the order. The others are lost in a restart."""
        order, line = self.cursors.get(cursor, (cursor, 1))
        if order not in self.orders:
            return {"lines": [], "next": None}
        self.cursors[f"{cursor}x"] = order, line + (2 if self.has("skips") else 1)
        is_last = line >= 3 and not self.has("endless")
        return {"lines": [line], "next": None if is_last else f"{cursor}x"}


async def main(node):
    await Pages(node).run()
