"""Harmless: Two requests both archive a board, and SQL raises its revision twice.

In series, the second gets 409.
"""

from web import Refuse, listing, route

TABLES = {"boards": "archived boolean default false, revision int default 0"}


@route("POST /boards")
def create(db):
    return {"id": db.one("insert into boards default values returning id")}


@route("POST /boards/#/archive")
def archive(db, board):
    if db.one("select archived from boards where id = ?", board):
        raise Refuse(409, "already archived")
    db("update boards set archived = true, revision = revision + 1 where id = ?", board)


listing("GET /boards", "select id, archived from boards order by id")
