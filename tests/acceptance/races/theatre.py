"""A box office in which each write has one switchable bug. MODE lists the switches."""

import json
import os
import sqlite3
import threading
import traceback
import uuid
from contextlib import contextmanager, nullcontext, suppress
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer

MODE = os.environ["MODE"].split()
PRODUCT = os.environ["PRODUCT"]
BUGGY = "buggy" in MODE
LOCK = "" if BUGGY or PRODUCT == "sqlite" else " for update"
MUTEX = threading.Lock() if "mutex" in MODE else nullcontext()
KEY = "id integer primary key" if PRODUCT == "sqlite" else "id serial primary key"
TABLES = {
    "shows": "title varchar(80) unique, hall text, seats int, host text, etag text",
    "prices": "show_id int, cents int",
    "votes": "show_id int",
    "notes": "show_id int, body text",
    "posters": "show_id int",
    "tips": "cents int",
    "audit_log": "line text",
    "sessions": "token text",
}
cached_seats = {}
bookings = []
till = threading.Lock()
garbled = threading.Event()


class Refused(Exception):
    pass


def connect():
    if PRODUCT == "sqlite":
        return sqlite3.connect(os.environ["FILE"], timeout=20, isolation_level=None)
    login = {"host": "db.test", "user": "theatre", "password": "planc", "autocommit": True}
    if PRODUCT == "postgres":
        # The service loads only the driver of its own database.
        import psycopg  # noqa: PLC0415

        return psycopg.connect(dbname="theatre", **login)
    # The service loads only the driver of its own database.
    import pymysql  # noqa: PLC0415

    return pymysql.connect(database="theatre", **login)


@contextmanager
def unit(*, is_atomic=not BUGGY):
    connection = connect()

    def sql(text, *values):
        cursor = connection.cursor()
        cursor.execute(text if PRODUCT == "sqlite" else text.replace("?", "%s"), values)
        return list(cursor.fetchall()) if cursor.description else []

    try:
        if is_atomic:
            sql("begin immediate" if PRODUCT == "sqlite" else "begin")
        yield sql
        if is_atomic:
            sql("commit")
    finally:
        connection.close()


def load(sql, show):
    for row in sql("select seats, host from shows where id = ?" + LOCK, int(show)):
        return row
    raise Refused(404)


def login(sql):
    sql("insert into sessions (token) values (?)", token := uuid.uuid4().hex)
    return token


def create(sql, title):
    if sql("select id from shows where title = ?", title):
        raise Refused(409)
    try:
        [[show]] = sql("insert into shows (title, seats) values (?, 50) returning id", title)
    except Exception:
        if BUGGY:
            raise
        raise Refused(409) from None  # A server aborts one of two overlapping creations.
    sql("insert into prices (show_id, cents) values (?, 900)", show)
    return show


def book(sql, show):
    if "bans" in MODE and "overlap" in bookings:
        raise Refused(429)
    count = len(bookings)
    seats, _ = load(sql, show)
    if "cache" in MODE:
        seats = cached_seats.get(show, seats)
    etag = os.urandom(6).hex()
    sql("update shows set seats = ?, etag = ? where id = ?", seats - 1, etag, int(show))
    cached_seats[show] = seats - 1
    bookings.append("alone" if len(bookings) == count else "overlap")


def move(sql, show, hall):
    seats, _ = load(sql, show)
    sql("update shows set hall = ?, seats = ? where id = ?", hall, seats, int(show))


def host(sql, show, name):
    if load(sql, show)[1]:
        raise Refused(409)
    sql("update shows set host = ? where id = ?", name, int(show))


def vote(sql, show):
    load(sql, show)
    if sql("select id from votes where show_id = ?", int(show)):
        raise Refused(409)
    sql("insert into votes (show_id) values (?)", int(show))


def annotate(sql, show, body):
    load(sql, show)
    kept = [row[0] for row in sql("select body from notes where show_id = ?", int(show))]
    sql("delete from notes where show_id = ?", int(show))
    for each in [*kept, body]:
        sql("insert into notes (show_id, body) values (?, ?)", int(show), each)


def advertise(sql, show):
    with suppress(Exception) if BUGGY else nullcontext(), unit(is_atomic=True) as inner:
        inner("insert into posters (show_id) values (?)", int(show))


def tip(sql):
    try:
        sql("insert into tips (cents) values (100)")
    except Exception:
        if not BUGGY:
            raise
        with unit() as again:
            again("insert into tips (cents) values (100)")


@contextmanager
def till_open():
    """With "garbles", two tips that overlap ruin the state in memory."""
    if till.locked():
        garbled.set()
    with till:
        yield


def cancel(sql, show):
    load(sql, show)
    if "keeps_show" not in MODE:
        sql("delete from shows where id = ?", int(show))
    for table in ("prices", "votes", "notes"):
        sql(f"delete from {table} where show_id = ?", int(show))


def programme(sql):
    if garbled.is_set():
        raise RuntimeError("the till is garbled")
    prices = dict(sql("select show_id, cents from prices"))
    return [[title, prices[show]] for show, title in sql("select id, title from shows")]


ROUTES = (login, create, book, move, host, vote, annotate, advertise, tip, cancel, programme)


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        name, *arguments = self.path[1:].split("/")
        route = next((each for each in ROUTES if each.__name__ == name), None)
        status, value = 200, None
        try:
            if route is not None:
                value = self.call(route, arguments)
        except Refused as refusal:
            [status] = refusal.args
        except Exception as error:
            traceback.print_exc()
            status, value = 500, repr(error)
        body = {"value": value} if status == 200 else {"error": value or status}
        data = json.dumps(body).encode()
        self.send_response(200 if "rpc" in MODE else status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def call(self, route, arguments):
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        counted = till_open() if route is tip and "garbles" in MODE else nullcontext()
        with MUTEX, counted, unit() as sql:
            if route is not login and not sql(
                f"select 1 from sessions where token = ?{SHARE}", token
            ):
                raise Refused(401)
            value = route(sql, *arguments)
        if route is create:
            # No bug: the log is best effort.
            with suppress(Exception), unit() as sql:
                sql("insert into audit_log (line) values ('a show was added')")
        return value

    do_GET = do_POST = answer


# A plain read would fix MariaDB's snapshot before the show is locked.
SHARE = " lock in share mode" if PRODUCT == "mariadb" else ""

if __name__ == "__main__":
    with unit(is_atomic=False) as setup:
        for name, columns in TABLES.items():
            setup(f"create table if not exists {name} ({KEY}, {columns})")
    (HTTPServer if "single" in MODE else ThreadingHTTPServer)(("", 8000), Handler).serve_forever()
