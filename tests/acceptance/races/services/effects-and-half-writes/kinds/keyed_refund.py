"""Harmless: The provider is called twice, but with one idempotency key."""

from web import Refuse, listing, provider, route

TABLES = {"orders": "status text"}


@route("POST /orders")
def create(db):
    return {"id": db.one("insert into orders (status) values ('paid') returning id")}


@route("POST /orders/#/refund")
def refund(db, order):
    if db.one("select status from orders where id = ?", order) != "paid":
        raise Refuse(409, "already refunded")
    provider("/refunds", {"order": order}, **{"Idempotency-Key": f"refund-{order}"})
    db("update orders set status = 'refunded' where id = ?", order)


listing("GET /orders", "select id, status from orders order by id")
