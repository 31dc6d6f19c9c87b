"""The job of an upload reads the new row and saves it whole, which undoes a renaming in between.

The healthy twin: it updates one column.
"""

import time

from web import BUGGY, enqueue, job, listing, route

TABLES = {"videos": "title text, state text"}


@route("POST /videos")
def upload(db, title):
    video = db.one("insert into videos (title, state) values (?, 'raw') returning id", title)
    enqueue("videos", video=video)
    return {"id": video}


@route("PATCH /videos/#")
def rename(db, video, title):
    db.one("update videos set title = ? where id = ? returning id", title, video)


@job("videos")
def encode(db, video):
    title = db.one("select title from videos where id = ?", video)
    time.sleep(0.05)
    if BUGGY:
        db("update videos set title = ?, state = 'ready' where id = ?", title, video)
    else:
        db("update videos set state = 'ready' where id = ?", video)


listing("GET /videos/#", "select title, state from videos where id = ?")
