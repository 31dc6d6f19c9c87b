"""A lock inside the process does not protect a counter from the second replica.

The healthy twin: Redis lock.
"""

import threading

from web import BUGGY, listing, redis_lock, route

TABLES = {"members": "points int"}
MUTEX = threading.Lock()


@route("POST /members")
def create(db):
    return {"id": db.one("insert into members (points) values (0) returning id")}


@route("POST /members/#/earn")
def earn(db, member, points):
    with MUTEX if BUGGY else redis_lock(f"member:{member}"):
        db(
            "update members set points = ? where id = ?",
            db.one("select points from members where id = ?", member) + points,
            member,
        )


listing("GET /members", "select id, points from members order by id")
