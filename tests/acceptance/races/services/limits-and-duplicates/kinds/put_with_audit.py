"""Harmless: The last PUT wins, and an audit row notes the title that the editor replaced."""

from web import listing, route

TABLES = {
    "pages": "title text, updated_at timestamptz",
    "page_changes": "page_id int references pages, seen text, saved text",
}


@route("POST /pages")
def create(db):
    return {"id": db.one("insert into pages (title) values ('draft') returning id")}


@route("PUT /pages/#")
def save(db, page, title):
    with db.tx():
        seen = db.one("select title from pages where id = ?", page)
        if seen != str(title):
            db("update pages set title = ?, updated_at = now() where id = ?", str(title), page)
            db(
                "insert into page_changes (page_id, seen, saved) values (?, ?, ?)",
                page,
                seen,
                str(title),
            )


listing("GET /pages", "select id, title from pages order by id")
