"""Harmless: A transfer has two commits, but a sweeper finishes each pending one after 2 s."""

import time

from web import Db, Refuse, borrow, listing, psycopg, route

TABLES = {
    "accounts": "balance int",
    "transfers": "target int references accounts, amount int, state text",
}


@route("POST /accounts")
def create(db, amount):
    return {"id": db.one("insert into accounts (balance) values (?) returning id", amount)}


def finish(db, transfer):
    with db.tx():
        for amount, target in db(
            "update transfers set state = 'done' where id = ? and state = 'pending' "
            "returning amount, target",
            transfer,
        ):
            db("update accounts set balance = balance + ? where id = ?", amount, target)


@route("POST /accounts/#/send")
def send(db, source, target, amount):
    with db.tx():
        if not db(
            "update accounts set balance = balance - ? where id = ? and balance >= ? returning id",
            amount,
            source,
            amount,
        ):
            raise Refuse(422, "no funds")
        transfer = db.one(
            "insert into transfers (target, amount, state) values (?, ?, 'pending') returning id",
            target,
            amount,
        )
    try:
        finish(db, transfer)
    except psycopg.OperationalError:
        db.link = Db().link  # The transfer is stored, and the sweeper will finish it.


def work():
    time.sleep(1)
    with borrow() as db:
        for (transfer,) in db(
            "select id from transfers where state = 'pending' and created_at < now() - "
            "interval '2 s'"
        ):
            finish(db, transfer)


listing("GET /accounts", "select id, balance from accounts order by id")
