"""Uploaded tracks on PostgreSQL, scored by a job on Redis. Bug: the job is queued before the
commit.
The fix queues it after the commit; a sweep finds tracks whose job was never queued."""

import threading
import time

from web import BUG, Refuse, log, postgres, redis_client, route, serve

jobs = redis_client(3)


@route("POST", "/tracks")
def upload(body):
    with postgres() as c:
        with c.transaction():
            track = c.execute(
                "insert into tracks(name, points) values (%s, %s) returning *",
                (body["name"], body["points"]),
            ).fetchone()
            if BUG:
                jobs.lpush("score", track["id"])
        if not BUG:
            try:
                jobs.lpush("score", track["id"])
            except Exception as e:
                log("left to the sweep:", e)
    return 201, track


@route("GET", "/tracks/{id}")
def show(body, id):
    with postgres() as c:
        track = c.execute("select * from tracks where id = %s", (int(id),)).fetchone()
    if not track:
        raise Refuse(404, "not found")
    return 200, track


@route("GET", "/tracks")
def index(body):
    with postgres() as c:
        return 200, c.execute("select * from tracks order by id").fetchall()


def worker():
    while True:
        try:
            id = jobs.lindex("taken", -1) or jobs.brpoplpush("score", "taken", 1)
            time.sleep(0.005)  # what a job runner spends before the job's first query
            with postgres() as c:
                if id:
                    if not c.execute("select 1 from tracks where id = %s", (int(id),)).fetchone():
                        log("track", id, "is gone; job discarded")
                    else:
                        c.execute(
                            "update tracks set state = 'scored', best = (select max(p) from"
                            " unnest(points) p) where id = %s",
                            (int(id),),
                        )
                    jobs.lrem("taken", 1, id)
                elif not BUG:
                    for row in c.execute(
                        "select id from tracks where state = 'uploaded'"
                    ).fetchall():
                        jobs.lpush("score", row["id"])
        except Exception as e:
            log("worker:", e)
            time.sleep(0.3)


with postgres() as c:
    c.execute(
        "create table if not exists tracks(id serial primary key, name text, points int[], "
        "state text default 'uploaded', best int)"
    )
threading.Thread(target=worker, daemon=True).start()
serve()
