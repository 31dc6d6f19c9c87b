"""Appointment types on PostgreSQL, with the list cached in the process for ten minutes.
Bug: a reader stores its list when its transaction ends, even if a writer evicted the entry
meanwhile."""

import contextlib
import threading
import time

from web import BUG, Refuse, postgres, route, serve

lock, cache = threading.Lock(), {"list": None, "until": 0, "evictions": 0}


@contextlib.contextmanager
def writing():
    try:
        with postgres() as c, c.transaction():
            yield c
    finally:
        with lock:
            cache.update(list=None, evictions=cache["evictions"] + 1)


@route("GET", "/appointment-types")
def index(body):
    with lock:
        if cache["list"] is not None and time.monotonic() < cache["until"]:
            return 200, cache["list"]
        seen = cache["evictions"]
    with postgres() as c, c.transaction():
        rows = c.execute("select * from types order by id").fetchall()
    with lock:
        if BUG or cache["evictions"] == seen:
            cache.update(list=rows, until=time.monotonic() + 600)
    return 200, rows


def found(row):
    if not row:
        raise Refuse(404, "not found")
    return row


@route("POST", "/appointment-types")
def create(body):
    with writing() as c:
        return 201, c.execute(
            "insert into types(name, minutes) values (%s, %s) returning *",
            (body["name"], body["minutes"]),
        ).fetchone()


@route("PUT", "/appointment-types/{id}")
def update(body, id):
    with writing() as c:
        return 200, found(
            c.execute(
                "update types set name = %s, minutes = %s where id = %s returning *",
                (body["name"], body["minutes"], int(id)),
            ).fetchone()
        )


@route("DELETE", "/appointment-types/{id}")
def delete(body, id):
    with writing() as c:
        return 200, found(
            c.execute("delete from types where id = %s returning *", (int(id),)).fetchone()
        )


with postgres() as c:
    c.execute("create table if not exists types(id serial primary key, name text, minutes int)")
serve()
