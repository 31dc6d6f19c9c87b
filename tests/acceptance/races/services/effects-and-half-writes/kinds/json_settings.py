"""Two settings share one JSON cell, and one change is lost.

The healthy twin: version column with retries.
"""

import json

from web import BUGGY, listing, route

TABLES = {"shops": "settings text, version int default 0"}


@route("POST /shops")
def create(db):
    return {"id": db.one("insert into shops (settings) values ('{}') returning id")}


@route("PATCH /shops/#")
def change(db, shop, name, choice):
    while True:
        old, version = db.one("select settings, version from shops where id = ?", shop)
        new = json.dumps({**json.loads(old), name: choice})
        if BUGGY:
            return db("update shops set settings = ? where id = ?", new, shop)
        if db(
            "update shops set settings = ?, version = ? where id = ? and version = ? returning id",
            new,
            version + 1,
            shop,
            version,
        ):
            return None


listing("GET /shops", "select settings from shops order by id")
