"""An item that is added during the checkout is delivered but not charged.

The healthy twin: FOR UPDATE on the cart.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {
    "carts": "owner text",
    "lines": "cart_id int references carts, price int",
    "orders": "total int",
    "order_lines": "order_id int references orders, price int",
}


@route("POST /carts")
def create(db):
    return {"id": db.one("insert into carts (owner) values ('ann') returning id")}


@route("POST /carts/#/lines")
def add(db, cart, price):
    with db.tx():
        db.one("select id from carts where id = ?" + ("" if BUGGY else " for update"), cart)
        db("insert into lines (cart_id, price) values (?, ?)", cart, price)


@route("POST /carts/#/checkout")
def checkout(db, cart):
    with db.tx():
        db.one("select id from carts where id = ? for no key update", cart)
        total = db.one("select sum(price) from lines where cart_id = ?", cart)
        if not total:
            raise Refuse(409, "empty")
        order = db.one("insert into orders (total) values (?) returning id", total)
        for (price,) in db("delete from lines where cart_id = ? returning price", cart):
            db("insert into order_lines (order_id, price) values (?, ?)", order, price)
    return {"id": order}


listing("GET /orders", "select id, total from orders order by id")
