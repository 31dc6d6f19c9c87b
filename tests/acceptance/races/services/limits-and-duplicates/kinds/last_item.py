"""The only item is sold to two buyers. The healthy twin: FOR UPDATE."""

from web import BUGGY, Refuse, listing, route

TABLES = {"items": "stock int", "orders": "item_id int references items, buyer text"}


@route("POST /items")
def create(db, stock):
    return {"id": db.one("insert into items (stock) values (?) returning id", stock)}


@route("POST /items/#/buy")
def buy(db, item, buyer):
    with db.tx():
        stock = db.one(
            "select stock from items where id = ?" + ("" if BUGGY else " for update"), item
        )
        if stock < 1:
            raise Refuse(409, "sold out")
        db("update items set stock = ? where id = ?", stock - 1, item)
        return {
            "id": db.one(
                "insert into orders (item_id, buyer) values (?, ?) returning id", item, str(buyer)
            )
        }


listing("GET /items", "select id, stock from items order by id")
