"""Two requests with one key make two payouts.

In series, the second gets the first answer. The healthy twin: the key is inserted first.
"""

from web import BUGGY, listing, route

TABLES = {"request_keys": "name text unique, payout_id int", "payouts": "amount int"}


@route("POST /payouts")
def pay(db, request, amount):
    request = str(request)
    with db.tx():
        if not BUGGY:
            db("insert into request_keys (name) values (?) on conflict do nothing", request)
        if seen := db(
            "select payout_id from request_keys where name = ? and payout_id is not null", request
        ):
            return {"id": seen[0][0]}
        payout = db.one("insert into payouts (amount) values (?) returning id", amount)
        db(
            "insert into request_keys (name, payout_id) values (?, ?) on conflict (name) do"
            " update set payout_id = excluded.payout_id",
            request,
            payout,
        )
    return {"id": payout}


listing("GET /payouts", "select id, amount from payouts order by id")
