"""Wallets on SQLite.

Bug: a confirmation writes back a balance that it read before its transaction.
"""

import contextlib
import os
import sqlite3

from web import BUG, Refuse, route, serve


def db():
    conn = sqlite3.connect(os.environ.get("DB_PATH", "wallet.db"), timeout=10, isolation_level=None)
    conn.row_factory = sqlite3.Row
    return contextlib.closing(conn)


def one(c, table, id):
    row = c.execute(f"select * from {table} where id = ?", (int(id),)).fetchone()
    if not row:
        raise Refuse(404, "not found")
    return dict(row)


@route("POST", "/wallets")
def create(body):
    with db() as c:
        return 201, one(
            c,
            "wallets",
            c.execute(
                "insert into wallets(owner, balance) values (?, 0)", (body["owner"],)
            ).lastrowid,
        )


@route("GET", "/wallets/{id}")
def show(body, id):
    with db() as c:
        return 200, one(c, "wallets", id)


@route("POST", "/wallets/{id}/deposits")
def deposit(body, id):
    with db() as c:
        c.execute("begin immediate")
        c.execute(
            "update wallets set balance = balance + ? where id = ?", (int(body["amount"]), int(id))
        )
        wallet = one(c, "wallets", id)
        c.execute("commit")
        return 200, wallet


@route("POST", "/transfers")
def submit(body):
    with db() as c:
        one(c, "wallets", body["target"])
        if one(c, "wallets", body["source"])["balance"] < body["amount"]:
            raise Refuse(422, "not enough money")
        id = c.execute(
            "insert into transfers(source, target, amount, state) values (?, ?, ?, 'pending')",
            (body["source"], body["target"], body["amount"]),
        ).lastrowid
        return 201, one(c, "transfers", id)


@route("GET", "/transfers/{id}")
def transfer(body, id):
    with db() as c:
        return 200, one(c, "transfers", id)


@route("POST", "/transfers/{id}/confirm")
def confirm(body, id):
    with db() as c:
        t = one(c, "transfers", id)
        if not BUG:
            c.execute("begin immediate")
        balance = one(c, "wallets", t["source"])["balance"]
        if BUG:
            c.execute("begin immediate")
        if not c.execute(
            "update transfers set state = 'confirmed' where id = ? and state = 'pending'",
            (t["id"],),
        ).rowcount:
            raise Refuse(409, "not pending")
        if balance < t["amount"]:
            raise Refuse(422, "not enough money")
        c.execute(
            "update wallets set balance = ? where id = ?", (balance - t["amount"], t["source"])
        )
        c.execute(
            "update wallets set balance = balance + ? where id = ?", (t["amount"], t["target"])
        )
        c.execute("commit")
        return 200, one(c, "transfers", id)


with db() as c:
    c.executescript("""pragma journal_mode = wal;
      create table if not exists wallets(id integer primary key, owner text, balance integer);
      create table if not exists transfers(id integer primary key, source integer, target integer,
        amount integer, state text)""")
serve()
