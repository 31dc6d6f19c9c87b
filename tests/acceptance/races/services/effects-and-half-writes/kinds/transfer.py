"""Debit and credit are two commits, so a crash destroys money.

The healthy twin: one transaction, then an audit row.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {"accounts": "balance int", "audit": "note text"}


@route("POST /accounts")
def create(db, amount):
    return {"id": db.one("insert into accounts (balance) values (?) returning id", amount)}


@route("POST /accounts/#/send")
def send(db, source, target, amount):
    with db.tx(when=not BUGGY):
        db("select id from accounts where id in (?, ?) order by id for update", source, target)
        if not db(
            "update accounts set balance = balance - ? where id = ? and balance >= ? returning id",
            amount,
            source,
            amount,
        ):
            raise Refuse(422, "no funds")
        db("update accounts set balance = balance + ? where id = ?", amount, target)
    db("insert into audit (note) values (?)", f"{source} sent {amount} to {target}")


listing("GET /accounts", "select id, balance from accounts order by id")
