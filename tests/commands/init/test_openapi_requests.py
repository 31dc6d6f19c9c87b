"""The example requests for a FastAPI application pass that application's own validation."""

import asyncio
import datetime
import uuid
from enum import Enum
from typing import Annotated, Literal

import httpx
from fastapi import Cookie, FastAPI, Header, Path, Query
from pydantic import BaseModel, Field, HttpUrl

from planc.init.recording.survey.openapi_requests import read_api
from planc_formats.json_schema import Document

app = FastAPI()


class Size(Enum):
    SMALL = "s"
    LARGE = "l"


class Card(BaseModel):
    kind: Literal["card"]
    number: str = Field(pattern=r"^\d{4}( \d{4}){3}$")


class Invoice(BaseModel):
    kind: Literal["invoice"]


class Order(BaseModel):
    id: uuid.UUID
    due: datetime.datetime
    link: HttpUrl
    price: float = Field(gt=1, lt=2)
    sizes: set[Size] = Field(min_length=2)
    payment: Card | Invoice = Field(discriminator="kind")
    parent: Order | None


@app.post("/orders")
def create_order(order: Order, token: Annotated[str, Header(min_length=12)]) -> None: ...


@app.get("/orders/{number}/lines/{day}")
def list_lines(
    number: Annotated[int, Path(ge=100)],
    day: datetime.date,
    sizes: Annotated[list[Size], Query(min_length=2)],
    late: bool,
    session: Annotated[uuid.UUID, Cookie()],
) -> None: ...


@app.put("/stock")
def write(amounts: dict[str, int]) -> None: ...


def test_the_application_accepts_every_request() -> None:
    api = read_api(Document(app.openapi()), "")
    client = httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://app")

    assert [each.name for each in api.requests] == ["create_order", "list_lines", "put_write"]
    for each in api.requests:
        body = each.json[0] if each.json else None
        response = asyncio.run(
            client.request(each.method, each.path, headers=each.headers, json=body)
        )
        assert response.status_code == 200, response.text
