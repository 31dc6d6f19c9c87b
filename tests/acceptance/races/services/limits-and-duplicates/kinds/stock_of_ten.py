"""The stock is checked, then lowered by SQL, so it can fall below 0.

The plan has 10. The healthy twin: conditional UPDATE.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {"items": "stock int", "orders": "item_id int references items, buyer text, pieces int"}


@route("POST /items")
def create(db, stock):
    return {"id": db.one("insert into items (stock) values (?) returning id", stock)}


@route("POST /items/#/buy")
def buy(db, item, buyer, pieces):
    with db.tx():
        if db.one("select stock from items where id = ?", item) < pieces:
            raise Refuse(409, "sold out")
        if BUGGY:
            db("update items set stock = stock - ? where id = ?", pieces, item)
        elif not db(
            "update items set stock = stock - ? where id = ? and stock >= ? returning id",
            pieces,
            item,
            pieces,
        ):
            raise Refuse(409, "sold out")
        return {
            "id": db.one(
                "insert into orders (item_id, buyer, pieces) values (?, ?, ?) returning id",
                item,
                str(buyer),
                pieces,
            )
        }


listing("GET /items", "select id, stock from items order by id")
