"""A club on SQLite, with jobs and with GET requests that write. `racy` removes its guards."""

import secrets
import sqlite3
import sys
import threading
from contextlib import closing, nullcontext
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

LOCK = nullcontext() if "racy" in sys.argv else threading.Lock()


def sql(text, *values):
    with closing(sqlite3.connect("club.db", timeout=20, isolation_level=None)) as database:
        return database.execute(text, values).fetchall()


def take_ticket():
    with LOCK:
        if sql("select 1 from tickets"):
            return False
        sql("insert into tickets (member_id) values (1)")
        return True


def export():
    """Allow one pending export at a time."""
    pending = "select 1 from exports where state = 'pending'"
    insert = f"insert into exports (state) select 'pending' where not exists ({pending})"
    if sql(f"{insert} returning 1"):
        threading.Timer(0.08, sql, ["update exports set state = 'done'"]).start()


def recount(*, is_guarded):
    """The job loses an update unless the flag keeps a second one from starting."""

    def job():
        ((views,),) = sql("select views from members")
        sql("update members set views = ?, state = 'idle'", views + 1)

    with LOCK:
        if not (is_guarded and sql("select 1 from members where state = 'busy'")):
            sql("insert or ignore into carts values (1, 0)")
            sql("update members set state = 'busy'")
            threading.Timer(0.08, job).start()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        if self.path == "/start":
            self.do_GET()
            return
        if self.path == "/exports":
            export()
        elif self.path == "/recounts":
            recount(is_guarded="racy" not in sys.argv)
        else:
            sql("insert into posts (votes) values (0)")
        self.answer(201)

    def do_GET(self):
        match self.path:
            case "/start" if not self.headers["Cookie"]:
                sql("insert into carts (total) values (0)")
                return self.answer(302, Location="/", Set_Cookie=f"cart={secrets.token_hex()}")
            case "/start":
                return self.answer(302, Location="/")
            case "/away":
                sql("insert into clicks (note) values ('left for the shop')")
                return self.answer(302, Location="/")
            case "/ticket":
                take_ticket()
                return self.answer(302, Location="/")
            case "/ticket-later":
                threading.Timer(0.08, take_ticket).start()
                return self.answer(202)
            case "/ticket-page":
                return self.answer(200 if take_ticket() else 409)
            case "/download":
                with LOCK:
                    sql("update members set credit = ? - 30", *sql("select credit from members")[0])
            case "/heartbeat":
                with LOCK:
                    ((beats,),) = sql("select beats from members")
                    sql("update members set beats = ?", beats + 1)
                    sql("insert into clicks (note) values ('a sign of life')")
            case "/guest-pass":
                with LOCK:
                    if sql("select guests from members")[0][0] >= 3:
                        return self.answer(403)
                    sql("update members set guests = guests + 1")
            case "/news":
                sql("insert into visits (note) values ('read the news')")
            case "/form":
                token = secrets.token_hex()
                sql("insert into tokens (token) values (?)", token)
                page = f'<form><input type="hidden" name="csrf" value="{token}"></form>'
                return self.answer(200, page.encode(), Content_Type="text/html")
            case "/profile":
                sql("update members set views = ? + 1", *sql("select views from members")[0])
        return self.answer(200)

    def answer(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    for table, columns in {
        "posts": "votes integer",
        "carts": "total integer",
        "clicks": "note text",
        "tickets": "member_id integer",
        "members": "credit integer, views integer, state text, beats integer, guests integer",
        "visits": "note text",
        "tokens": "token text",
        "exports": "state text",
    }.items():
        sql(f"create table if not exists {table} (id integer primary key, {columns})")
    sql("insert or ignore into members values (1, 90, 0, 'idle', 0, 0)")
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
