"""A ledger with logins, on PostgreSQL or SQLite. The words of MODE plant bugs."""

import json
import os
import secrets
import sqlite3
import sys
import threading
from contextlib import closing, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE, URL = os.environ.get("MODE", "").split(), os.environ.get("DATABASE_URL")
SESSIONS, POOL = {}, []


def connect():
    if not URL:
        return sqlite3.connect("ledger.db", timeout=20, isolation_level=None)
    import psycopg

    return psycopg.connect(URL, autocommit=True)


def sql(text, *values):
    with closing(connect()) as database:
        cursor = database.execute(text.replace("?", "%s") if URL else text, values)
        return cursor.fetchall() if cursor.description else []


def book(text):
    def store():
        sql("insert into entries (text) values (?)", text)

    thread = threading.Thread(target=store)
    if "answers-early" in MODE:
        thread.start()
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
            case "GET", "/entries":
                return 200, sql("select text from entries")
        return 404, {}


if sys.argv[1:] == ["migrate"]:
    unlogged, key = "unlogged" * ("unlogged" in MODE), "serial" if URL else "integer"
    sql("create table if not exists users (name text primary key, password text)")
    sql(f"create {unlogged} table if not exists entries (id {key} primary key, text text)")
else:
    if "forgets" in MODE:
        sql("delete from entries")
    if "connects-once" in MODE:
        POOL.append(connect())
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
