"""A ledger with logins, on PostgreSQL or SQLite. The words of MODE plant bugs."""

import json
import os
import secrets
import sqlite3
import sys
import threading
import time
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE, URL = os.environ.get("MODE", "").split(), os.environ.get("DATABASE_URL")
SESSIONS, POOL, REFUNDED = {}, [], set()


def connect():
    if not URL:
        return sqlite3.connect("ledger.db", timeout=20, isolation_level=None)
    # The service loads only the driver of its own database.
    import psycopg  # noqa: PLC0415

    return psycopg.connect(URL, autocommit=True)


def sql(text, *values):
    with closing(connect()) as database:
        cursor = database.execute(text.replace("?", "%s") if URL else text, values)
        return cursor.fetchall() if cursor.description else []


def send_notices(last=1 << 30):
    """Do the jobs of a queue, which a timer or the next write wakes."""
    for (entry,) in sql("select id from entries where id <= ?", last):
        if sql("insert into notices values (?) on conflict do nothing returning 1", entry):
            count_notice()


def count_notice():
    if "miscounts" in MODE:
        ((unread,),) = sql("select unread from inbox")
        sql("update inbox set unread = ?", unread + 1)
    else:
        sql("update inbox set unread = unread + 1")


def tick():
    threading.Timer(1.7, tick).start()
    sql("update inbox set ticks = ticks + 1")


def book_with_job(text):
    """The job finds no entry if it runs before the commit."""
    job = threading.Timer(0.1, sql, ["update entries set text = upper(text)"])
    with closing(connect()) as database, database.transaction():
        database.execute("insert into entries (text) values (%s)", [text])
        if "too-early" in MODE:
            job.start()
    if "too-early" not in MODE:
        job.start()


def book(text):
    def store():
        sql("insert into entries (text) values (?)", text)

    thread = threading.Thread(target=store)
    if "answers-early" in MODE:
        thread.start()
    elif "notifies-late" in MODE:
        if "wakes" in MODE:
            send_notices()
        (added,) = sql("insert into entries (text) values (?) returning id", text)
        threading.Timer(4.0 if "dawdles" in MODE else 1.0, send_notices, added).start()
    elif "queues" in MODE:
        book_with_job(text)
    elif "swallows" in MODE:
        with suppress(Exception):
            store()
    elif "retries" in MODE:
        thread.start()
        thread.join(1.5)
        if thread.is_alive():
            store()
    else:
        store()


def open_bill(title):
    """Titles are unique, and the check of the quota has a race."""
    if len(sql("select 1 from bills")) >= 3:
        return 409, {}
    added = sql("insert into bills (title) values (?) on conflict do nothing returning id", title)
    return (201, {"serial": added[0][0]}) if added else (409, {})


def refund(bill):
    """The check has a race, and caches its refusals, which no restore undoes."""
    if not sql("select 1 from bills where id = ?", bill):
        return 404
    if bill in REFUNDED or sql("select 1 from refunds where bill = ?", bill):
        REFUNDED.add(bill)
        return 409
    sql("insert into refunds values (?)", bill)
    return 201


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        self.cookie = None
        try:
            status, value = self.answer(body)
        except Exception:
            status, value = 500, {}
        self.send_response(status)
        if self.cookie:
            self.send_header("Set-Cookie", self.cookie)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(data := json.dumps(value).encode()))
        self.end_headers()
        self.wfile.write(data)

    def do_GET(self):
        self.do_POST()

    def do_DELETE(self):
        self.do_POST()

    def answer(self, body):
        match self.command, self.path:
            case "GET", "/health":
                return 200, {}
            case "POST", "/users":
                added = "insert into users values (?, ?) on conflict do nothing returning 1"
                return (201 if sql(added, body["name"], body["password"]) else 409), {}
            case "POST", "/login":
                if not sql("select 1 from users where name = ? and password = ?", *body.values()):
                    return 401, {}
                self.cookie = f"sid={secrets.token_hex()}"
                SESSIONS[self.cookie] = body["name"]
                return 200, {}
            case _ if self.headers["Cookie"] not in SESSIONS:
                return 403, {}
            case "POST", "/entries":
                for connection in POOL:
                    connection.execute("select 1")
                book(body["text"])
                return 201, {}
            case "DELETE", "/entries/1":
                return (200 if sql("delete from entries where id = 1 returning 1") else 404), {}
            case "POST", "/recalls":
                recall = "delete from entries where id not in (select entry from notices)"
                return (200 if sql(f"{recall} returning 1") else 409), {}
            case "POST", "/nudges":
                return 201, sql("update inbox set unread = unread + 5")
            case "POST", "/seats":
                is_full = len(sql("select 1 from entries where text = 'seated'")) >= 3
                return 202, book("waiting" if is_full else "seated")
            case "POST", "/bills":
                return open_bill(body["title"])
            case "POST", "/refunds":
                return refund(body["target"]), {}
            case "GET", "/entries" if "chokes" in MODE and sql("select 1 from notices"):
                return 500, {}
            case "GET", "/entries":
                return 200, sql("select text from entries")
        return 404, {}


def work():
    """Be a worker, which takes a new amount at its next poll. It may overwrite a newer one."""
    with suppress(Exception):  # The server may not have made its tables yet.
        for (unread,) in sql("select unread from inbox where unread > 0"):
            sql("update inbox set ticks = ticks + ?, unread = 0", unread)
    threading.Timer(0.9, work).start()


def await_crash():
    """Be a worker that has connected, but takes no job until the server has started again."""
    while sql("select last_value from starts") == [(1,)]:
        time.sleep(0.2)


if sys.argv[1:] == ["worker"]:
    if "warms-up" in MODE:
        await_crash()
    work()
    threading.Event().wait()
elif __name__ == "__main__":
    unlogged, key = "unlogged" * ("unlogged" in MODE), "serial primary key"
    if not URL:
        key = "integer primary key autoincrement"
    sql("create table if not exists users (name text primary key, password text)")
    sql(f"create {unlogged} table if not exists entries (id {key}, text text)")
    sql(f"create table if not exists bills (id {key}, title text unique)")
    sql("create table if not exists refunds (bill integer)")
    sql("create table if not exists notices (entry integer primary key)")
    sql("create table if not exists inbox (id integer primary key, unread integer, ticks integer)")
    sql("insert into inbox values (1, 0, 0) on conflict do nothing")
    if "warms-up" in MODE:
        sql("create sequence if not exists starts")  # No restore resets it.
        sql("select nextval('starts')")
    if "ticks" in MODE:
        tick()
    if "forgets" in MODE:
        sql("delete from entries")
    if "connects-once" in MODE:
        POOL.append(connect())
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
