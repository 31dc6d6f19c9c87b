"""Healthy: each change of a parcel adds an event in its transaction.

Twice a second, a poller delivers the events with their keys, and deletes them.
"""

import json

from web import Refuse, every, listing, provider, route

TABLES = {
    "parcels": "address text, status text",
    "pending_webhooks": "uid uuid default gen_random_uuid(), payload jsonb",
}


def change(db, sql, *values):
    with db.tx():
        if not (rows := db.records(sql + " returning id, address, status", *values)):
            raise Refuse(409, "already on its way")
        db("insert into pending_webhooks (payload) values (?)", json.dumps(rows[0]))
    return rows[0]


route("POST /parcels")(
    lambda db, address: change(
        db, "insert into parcels (address, status) values (?, 'new')", address
    )
)
route("PUT /parcels/#/address")(
    lambda db, parcel, address: change(
        db, "update parcels set address = ? where id = ? and status = 'new'", address, parcel
    )
)
route("POST /parcels/#/dispatch")(
    lambda db, parcel: change(
        db, "update parcels set status = 'sent' where id = ? and status = 'new'", parcel
    )
)


@every(0.5)
def deliver(db):
    with db.tx():
        for row, uid, payload in db(
            "select id, uid, payload from pending_webhooks order by id limit 20 for update "
            "skip locked"
        ):
            provider("/messages", payload, key=str(uid))
            db("delete from pending_webhooks where id = ?", row)


listing("GET /parcels", "select id, address, status from parcels order by id")
