"""A slow read puts the old price into Redis after a write has cleared it.

The healthy twin: a cache key with the row's revision.
"""

import uuid

from web import BUGGY, redis, route

TABLES = {"products": "price int, revision text"}


@route("POST /products")
def create(db, price):
    return {
        "id": db.one(
            "insert into products (price, revision) values (?, ?) returning id",
            price,
            uuid.uuid4().hex,
        )
    }


@route("PUT /products/#")
def reprice(db, product, price):
    db("update products set price = ?, revision = ? where id = ?", price, uuid.uuid4().hex, product)
    redis("del", f"product:{product}")


@route("GET /products/#")
def show(db, product):
    price = redis(
        "get",
        f"product:{product}"
        if BUGGY
        else db.one("select revision from products where id = ?", product),
    )
    if price is None:
        price, revision = db.one("select price, revision from products where id = ?", product)
        redis("set", f"product:{product}" if BUGGY else revision, price, "ex", 86400)
    return {"price": int(price)}
