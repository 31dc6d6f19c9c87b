"""Healthy: each change is made under a row lock.

After its commit, an entry with the old and new value goes to a history that clients can read.
"""

import json
import uuid

from web import listing, route

TABLES = {
    "contracts": "owner text, stage text",
    "activities": "contract_id int references contracts, request uuid, field text, change jsonb",
}


@route("POST /contracts")
def create(db, owner):
    return {
        "id": db.one("insert into contracts (owner, stage) values (?, 'draft') returning id", owner)
    }


def change(db, contract, field, value):
    with db.tx():
        old = db.one(f"select {field} from contracts where id = ? for update", contract)
        db(f"update contracts set {field} = ? where id = ?", value, contract)
    if old != value:
        db(
            "insert into activities (contract_id, request, field, change) values (?, ?, ?, ?)",
            contract,
            uuid.uuid4(),
            field,
            json.dumps([old, value]),
        )


route("PUT /contracts/#/owner")(
    lambda db, contract, owner: change(db, contract, "owner", str(owner))
)
route("PUT /contracts/#/stage")(lambda db, contract, stage: change(db, contract, "stage", stage))
listing("GET /contracts/#", "select owner, stage from contracts where id = ?")
listing(
    "GET /contracts/#/history",
    "select field, change, created_at from activities where contract_id = ? order by id",
)
