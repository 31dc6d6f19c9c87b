"""An approval is committed and then mailed, so a stop in between loses the mail for good.

The healthy twin: an outbox.
"""

from web import BUGGY, Refuse, every, listing, provider, route

TABLES = {
    "applications": "name text, approved boolean default false",
    "outbox": "application_id int",
}


@route("POST /applications")
def create(db, name):
    return {"id": db.one("insert into applications (name) values (?) returning id", name)}


@route("POST /applications/#/approve")
def approve(db, application):
    with db.tx():
        if not db(
            "update applications set approved = true where id = ? and not approved returning id",
            application,
        ):
            raise Refuse(409, "already approved")
        if not BUGGY:
            db("insert into outbox (application_id) values (?)", application)
    if BUGGY:
        provider("/messages", {"approved": application})


@every(0.2)
def relay(db):
    for row, application in (
        [] if BUGGY else db("select id, application_id from outbox order by id")
    ):
        provider("/messages", {"approved": application}, key=f"approved-{application}")
        db("delete from outbox where id = ?", row)


listing("GET /applications/#", "select name, approved from applications where id = ?")
