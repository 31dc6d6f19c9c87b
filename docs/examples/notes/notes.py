"""A service for private notes, with accounts. It does not use planc, and `like_note` has a race."""

import hashlib
import os
import secrets
from typing import Annotated, Any

import psycopg
from fastapi import Depends, FastAPI, HTTPException
from fastapi.security import HTTPAuthorizationCredentials, HTTPBearer
from psycopg.rows import dict_row
from pydantic import BaseModel

app = FastAPI()
Row = dict[str, Any]


class Account(BaseModel):
    name: str
    password: str

    def hash(self) -> bytes:
        return hashlib.scrypt(self.password.encode(), salt=self.name.encode(), n=2**12, r=8, p=1)


class Note(BaseModel):
    text: str


def one(query: str, *values: object, otherwise: int = 404) -> Row:
    """Commit a query, and return its row."""
    with psycopg.connect(os.environ["DATABASE_URL"], row_factory=dict_row) as database:
        row = database.execute(query, values).fetchone()
    if row is None:
        raise HTTPException(otherwise)
    return row


def owner(bearer: Annotated[HTTPAuthorizationCredentials, Depends(HTTPBearer())]) -> Any:
    return one("select name from users where token = %s", bearer.credentials, otherwise=401)["name"]


@app.get("/health")
def health() -> Row:
    return one("select true as ok")


@app.post("/signup", status_code=201)
def sign_up(account: Account) -> Row:
    query = "insert into users values (%s, %s, %s) on conflict do nothing returning name"
    return one(query, account.name, account.hash(), secrets.token_hex(), otherwise=409)


@app.post("/login")
def log_in(account: Account) -> Row:
    query = "select token from users where name = %s and hash = %s"
    return one(query, account.name, account.hash(), otherwise=401)


@app.post("/notes", status_code=201)
def create_note(note: Note, name: Annotated[str, Depends(owner)]) -> Row:
    query = "insert into notes (owner, text, likes) values (%s, %s, 0) returning id"
    return one(query, name, note.text)


@app.post("/notes/{number}/like")
def like_note(number: int, name: Annotated[str, Depends(owner)]) -> Row:
    note = one("select likes from notes where id = %s and owner = %s", number, name)
    return one("update notes set likes = %s where id = %s returning id", note["likes"] + 1, number)


@app.get("/notes/{number}")
def read_note(number: int, name: Annotated[str, Depends(owner)]) -> Row:
    return one("select id, text, likes from notes where id = %s and owner = %s", number, name)
