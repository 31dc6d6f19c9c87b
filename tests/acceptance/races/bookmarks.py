"""Bookmarks on SQLite, whose forms take an id or a version from a page."""

import secrets
import sqlite3
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl

TOKENS = set()


def sql(text, *values):
    with closing(sqlite3.connect("bookmarks.db", timeout=20, isolation_level=None)) as database:
        return database.execute(text, values).fetchall()


def star(version, more):
    """The check of the version and the update are two statements, which is the bug."""
    ((stored, stars),) = sql("select version, stars from shelves")
    if stored != version:
        return 409
    sql("update shelves set version = ?, stars = ?", version + 1, stars + more)
    return 200


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        TOKENS.add(token := secrets.token_hex())
        fields = {"token": token, "version": sql("select version from shelves")[0][0]}
        if unread := sql("select id from bookmarks where tag = 'unread' order by id"):
            fields["bookmark"] = unread[0][0]
        inputs = (f'<input type="hidden" name="{k}" value="{v}">' for k, v in fields.items())
        self.answer(200, f"<form>{''.join(inputs)}</form>")

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        status = 200
        if self.path == "/edit":
            sql("update bookmarks set title = 'Beans', tag = 'garden' where id = 1")
        elif form["token"] not in TOKENS:
            status = 403
        elif self.path == "/refresh":
            sql("update bookmarks set title = 'Refreshed' where id = ?", form["bookmark"])
        else:
            status = star(int(form["version"]), int(form["more"]))
        TOKENS.discard(form.get("token"))
        self.answer(status, "<p>Done</p>")

    def answer(self, status, page):
        self.send_response(status)
        self.send_header("Content-Type", "text/html")
        self.send_header("Content-Length", str(len(page)))
        self.end_headers()
        self.wfile.write(page.encode())


if __name__ == "__main__":
    sql("create table if not exists bookmarks (id integer primary key, title, tag)")
    sql("create table if not exists shelves (id integer primary key, version, stars)")
    sql("insert or ignore into bookmarks values (1, 'Peas', 'unread'), (2, 'Kale', 'unread')")
    sql("insert or ignore into shelves values (1, 1, 0)")
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
