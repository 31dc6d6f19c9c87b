"""Each change of a to-do writes all columns, so one of two changes is lost.

The healthy twin: a version column, and 409.
"""

from web import BUGGY, Refuse, listing, route

TABLES = {"todos": "name text, priority int, status text, version int default 1"}


@route("POST /todos")
def create(db, name):
    return {
        "id": db.one(
            "insert into todos (name, priority, status) values (?, 1, 'pending') returning id", name
        )
    }


def change(db, todo, **fields):
    old = dict(
        zip(
            ["name", "priority", "status", "version"],
            db.one("select name, priority, status, version from todos where id = ?", todo),
            strict=False,
        )
    )
    if fields.get("status") == old["status"]:
        raise Refuse(409, "already " + old["status"])
    new = old | fields
    save, values = (
        "update todos set name = ?, priority = ?, status = ?",
        (new["name"], new["priority"], new["status"], todo),
    )
    if BUGGY:
        db(save + " where id = ?", *values)
    elif not db(
        save + ", version = version + 1 where id = ? and version = ? returning id",
        *values,
        old["version"],
    ):
        raise Refuse(409, "changed by someone else")


route("PATCH /todos/#")(lambda db, todo, priority: change(db, todo, priority=priority))
route("POST /todos/#/start")(lambda db, todo: change(db, todo, status="started"))
listing("GET /todos", "select id, name, priority, status from todos order by id")
