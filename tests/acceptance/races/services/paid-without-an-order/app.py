from kit import first, serve, sql


def buy(r, id):
    if not sql("update wallets set cents = cents - 300 where id = ? returning id", id):
        return first([])
    return first(
        sql("insert into orders(wallet_id, item) values (?, ?) returning *", id, r.body["item"]),
        201,
    )


serve(
    {
        "POST /wallets": lambda r: first(
            sql(
                "insert into wallets(name, cents) values (?, 5000) returning id, name",
                r.body["name"],
            ),
            201,
        ),
        r"POST /wallets/(\d+)/orders": buy,
        r"GET /wallets/(\d+)": lambda r, id: first(sql("select * from wallets where id = ?", id)),
    },
    "create table if not exists wallets(id integer primary key, name text, cents integer)",
    "create table if not exists orders(id integer primary key, wallet_id integer references"
    " wallets(id), item text)",
)
