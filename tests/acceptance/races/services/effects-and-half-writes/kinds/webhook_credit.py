"""A webhook that is delivered twice credits a top-up twice.

In series, the second gets 200 and does nothing. The healthy twin: FOR UPDATE.
"""

from web import BUGGY, listing, route

TABLES = {
    "topups": "amount int, state text",
    "credits": "topup_id int references topups, amount int",
}


@route("POST /topups")
def create(db, amount):
    return {
        "id": db.one(
            "insert into topups (amount, state) values (?, 'pending') returning id", amount
        )
    }


@route("POST /topups/#/paid")
def paid(db, topup):
    with db.tx():
        amount, state = db.one(
            "select amount, state from topups where id = ?" + ("" if BUGGY else " for update"),
            topup,
        )
        if state == "pending":
            db("update topups set state = 'paid' where id = ?", topup)
            db("insert into credits (topup_id, amount) values (?, ?)", topup, amount)


listing("GET /balance", "select coalesce(sum(amount), 0) from credits")
