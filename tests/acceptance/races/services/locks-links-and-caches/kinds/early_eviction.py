"""A cache entry is deleted before the commit, so a read caches the old row for a day.

The healthy twin: it is written through after the commit.
"""

from web import BUGGY, redis, route

TABLES = {"tickets": "subject text, updated_at timestamptz"}


@route("POST /tickets")
def create(db, subject):
    return {"id": db.one("insert into tickets (subject) values (?) returning id", subject)}


@route("PUT /tickets/#")
def rename(db, ticket, subject):
    with db.tx():
        db.one(
            "update tickets set subject = ?, updated_at = now() where id = ? returning id",
            subject,
            ticket,
        )
        if BUGGY:
            redis.delete(f"ticket:{ticket}")
    if not BUGGY:
        redis.set(f"ticket:{ticket}", subject, ex=86400)


@route("GET /tickets/#")
def show(db, ticket):
    subject = redis.get(f"ticket:{ticket}")
    if subject is None:
        subject = db.one("select subject from tickets where id = ?", ticket)
        redis.set(f"ticket:{ticket}", subject, ex=86400, nx=True)
    return {"subject": subject}
