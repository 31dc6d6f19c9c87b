"""Registers in a TinyDB file, with one document for each key."""

from http_front import require_version, serve
from tinydb import TinyDB, where


async def main(node):
    require_version("tinydb", "4.9.0")
    database = TinyDB("db.json")
    database.all()  # Exit if the file is unreadable, instead of answering every request with 500.

    async def read(k):
        document = database.get(where("k") == k)
        return document and document["v"]

    async def write(k, v):
        database.upsert({"k": k, "v": v}, where("k") == k)

    await serve(node, read=read, write=write)
