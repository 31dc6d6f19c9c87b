"""Healthy: a deleted album is only marked.

Every 2 s, a task removes such albums with their photos, and notes its run.
"""

from web import every, listing, route

TABLES = {
    "albums": "name text, deleted_at timestamptz",
    "photos": "album_id int references albums, caption text",
    "schedules": "task text unique, runs int, last_run timestamptz",
}


@route("POST /albums")
def create(db, name):
    return {"id": db.one("insert into albums (name) values (?) returning id", name)}


@route("POST /albums/#/photos")
def add(db, album, caption):
    with db.tx():
        db.one("select id from albums where id = ? and deleted_at is null for share", album)
        db("insert into photos (album_id, caption) values (?, ?)", album, caption)


@route("DELETE /albums/#")
def delete(db, album):
    db.one(
        "update albums set deleted_at = now() where id = ? and deleted_at is null returning id",
        album,
    )


@every(2)
def purge(db):
    for (album,) in db("select id from albums where deleted_at is not null"):
        with db.tx():
            db("delete from photos where album_id = ?", album)
            db("delete from albums where id = ?", album)
    db(
        "insert into schedules (task, runs, last_run) values ('purge', 1, now()) on "
        "conflict (task) do update set runs = schedules.runs + 1, last_run = now()"
    )


listing(
    "GET /albums",
    "select id, name, (select count(*) from photos where album_id = albums.id) as photos "
    "from albums where deleted_at is null order by id",
)
