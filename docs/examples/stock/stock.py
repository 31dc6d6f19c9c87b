"""How many pieces of an item are in stock. The numbers are kept in a file."""

# ruff: noqa: ASYNC240 - blocking on the file keeps each request atomic

import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from fastapi import FastAPI, HTTPException
from pydantic import BaseModel


class Count(BaseModel):
    pieces: int


class Swap(BaseModel):
    old: int
    new: int


def create_app(file: Path) -> FastAPI:
    stock: dict[str, int] = {}

    @asynccontextmanager
    async def lifespan(app: FastAPI) -> AsyncIterator[None]:
        if file.exists():
            stock.update(json.loads(file.read_text()))
        yield

    app = FastAPI(lifespan=lifespan)

    @app.get("/health")
    async def health() -> dict[str, bool]:
        return {"ok": True}

    @app.get("/items/{item}")
    async def read(item: str) -> dict[str, int | None]:
        return {"pieces": stock.get(item)}

    @app.put("/items/{item}")
    async def write(item: str, count: Count) -> Count:
        stock[item] = count.pieces
        file.write_text(json.dumps(stock))
        return count

    @app.post("/items/{item}/swap")
    async def swap(item: str, wanted: Swap) -> Count:
        if stock.get(item) != wanted.old:
            raise HTTPException(409, "somebody was faster")
        return await write(item, Count(pieces=wanted.new))

    return app
