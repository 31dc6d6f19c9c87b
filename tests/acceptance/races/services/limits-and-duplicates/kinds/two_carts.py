"""Get-or-create makes two carts, and the cart page shows only one of the items.

The healthy twin: upsert.
"""

from web import BUGGY, listing, route

TABLES = {
    "carts": "customer int" + ("" if BUGGY else " unique"),
    "lines": "cart_id int references carts, sku text",
}


@route("POST /customers/#/cart")
def add(db, customer, sku):
    with db.tx():
        found = db("select id from carts where customer = ? order by id limit 1", customer)
        upsert = (
            "" if BUGGY else "on conflict (customer) do update set customer = excluded.customer"
        )
        cart = (
            found[0][0]
            if found
            else db.one(f"insert into carts (customer) values (?) {upsert} returning id", customer)
        )
        db("insert into lines (cart_id, sku) values (?, ?)", cart, str(sku))


listing(
    "GET /customers/#/cart",
    "select sku from lines where cart_id = (select min(id) from carts where customer = ?) "
    "order by id",
)
