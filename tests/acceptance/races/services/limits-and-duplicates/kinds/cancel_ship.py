"""An order is both refunded and shipped.

The plan lists both calls. The healthy twin: version column.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {
    "orders": "status text, version int default 0",
    "refunds": "order_id int unique references orders",
    "parcels": "order_id int unique references orders",
}


@route("POST /orders")
def create(db):
    return {"id": db.one("insert into orders (status) values ('paid') returning id")}


def move(db, order, status, table):
    with db.tx():
        old, version = db.one("select status, version from orders where id = ?", order)
        if old != "paid":
            raise Refuse(409, "already " + old)
        if BUGGY:
            db("update orders set status = ? where id = ?", status, order)
        elif not db(
            "update orders set status = ?, version = ? where id = ? and version = ? returning id",
            status,
            version + 1,
            order,
            version,
        ):
            raise Refuse(409, "changed meanwhile")
        if not db(
            f"insert into {table} (order_id) values (?) on conflict do nothing returning id", order
        ):
            raise Refuse(409, "already " + status)


@route("POST /orders/#/cancel")
def cancel(db, order):
    move(db, order, "cancelled", "refunds")


@route("POST /orders/#/ship")
def ship(db, order):
    move(db, order, "shipped", "parcels")


listing("GET /orders", "select id, status from orders order by id")
