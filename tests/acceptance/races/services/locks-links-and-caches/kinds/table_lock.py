"""Two jobs both get a lock that is a row in a table, and send one alert twice.

The healthy twin: an advisory lock.
"""

from web import BUGGY, enqueue, job, listing, provider, route

TABLES = {
    "alerts": "text text, sent boolean default false",
    "task_runs": "task text, finished_at timestamptz",
}
RUNNING = (
    "select count(*) from task_runs where task = 'alerts' and finished_at is null and "
    "created_at > now() - interval '60 s'"
)


@route("POST /alerts")
def create(db, text):
    alert = db.one("insert into alerts (text) values (?) returning id", str(text))
    enqueue("alerts")
    return {"id": alert}


def acquire(db):
    if not BUGGY:
        return db.one("select pg_try_advisory_lock(7)")
    with db.tx():
        if db.one(RUNNING):
            return None
        run = db.one("insert into task_runs (task) values ('alerts') returning id")
        if db.one(RUNNING) == 1:
            return run
        db("delete from task_runs where id = ?", run)
    return None


@job("alerts", threads=2)
def send(db):
    if not (run := acquire(db)):
        return
    try:
        for alert, text in db("select id, text from alerts where not sent order by id"):
            provider("/messages", {"alert": alert, "text": text})
            db("update alerts set sent = true where id = ?", alert)
    finally:
        db("update task_runs set finished_at = now() where id = ?", run) if BUGGY else db(
            "select pg_advisory_unlock(7)"
        )
    if db("select 1 from alerts where not sent"):
        enqueue("alerts")


listing("GET /alerts", "select id, text, sent from alerts order by id")
