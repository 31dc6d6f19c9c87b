"""A double click charges the card twice at the provider.

The healthy twin: FOR UPDATE and a key for the provider.
"""

from web import BUGGY, Refuse, listing, provider, route

TABLES = {"orders": "total int, status text"}


@route("POST /orders")
def create(db, total):
    return {
        "id": db.one("insert into orders (total, status) values (?, 'open') returning id", total)
    }


@route("POST /orders/#/pay")
def pay(db, order):
    with db.tx():
        total, status = db.one(
            "select total, status from orders where id = ?" + ("" if BUGGY else " for update"),
            order,
        )
        if status != "open":
            raise Refuse(409, "already paid")
        provider(
            "/charges",
            {"order": order, "amount": total},
            **({} if BUGGY else {"Idempotency-Key": f"order-{order}"}),
        )
        db("update orders set status = 'paid' where id = ?", order)


listing("GET /orders", "select id, status from orders order by id")
