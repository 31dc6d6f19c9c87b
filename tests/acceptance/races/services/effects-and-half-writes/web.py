"""A very small threaded JSON server. Usage: web.py KIND buggy|healthy. The kinds are in kinds/."""

import contextlib
import http.client
import importlib
import json
import os
import re
import socket
import socketserver
import sqlite3
import sys
import threading
import time
import traceback
import urllib.parse
import uuid
from http.server import BaseHTTPRequestHandler

BUGGY = sys.argv[2] == "buggy"
URL = os.environ["DATABASE_URL"]
SQLITE = not URL.startswith("postgres")
ROUTES, POOL = [], []
if not SQLITE:
    import psycopg


class Refuse(Exception):
    """An answer other than 200: the status and the reason."""


class Db:
    """A connection that commits each statement, except inside tx()."""

    def __init__(self):
        self.link = (
            sqlite3.connect(URL, timeout=10, isolation_level=None, check_same_thread=False)
            if SQLITE
            else psycopg.connect(URL, autocommit=True)
        )

    def __call__(self, sql, *values):
        cursor = self.link.execute(sql if SQLITE else sql.replace("?", "%s"), values)
        return cursor.fetchall() if cursor.description else []

    def one(self, sql, *values):
        rows = self(sql, *values)
        if not rows:
            raise Refuse(404, "not found")
        return rows[0][0] if len(rows[0]) == 1 else rows[0]

    @contextlib.contextmanager
    def tx(self, mode="", when=True):
        if not when:
            yield
            return
        self("begin immediate" if SQLITE else "begin " + mode)
        try:
            yield
        except Exception:
            self("rollback")
            raise
        self("commit")


@contextlib.contextmanager
def borrow():
    try:
        db = POOL.pop()
    except IndexError:
        db = Db()
    try:
        yield db
    except Refuse:
        POOL.append(db)
        raise
    except BaseException:
        db.link.close()
        raise
    POOL.append(db)


def redis(*words):
    host, _, port = os.environ["REDIS"].partition(":")
    with (
        socket.create_connection((host, int(port or 6379))) as link,
        link.makefile("rb") as replies,
    ):
        link.sendall(
            (f"*{len(words)}\r\n" + "".join(f"${len(str(w))}\r\n{w}\r\n" for w in words)).encode()
        )

        def read():
            line = replies.readline().decode().strip()
            if line[1:] == "-1":
                return None
            if line[0] == "*":
                return [read() for _ in range(int(line[1:]))]
            return replies.read(int(line[1:]) + 2)[:-2].decode() if line[0] == "$" else line[1:]

        return read()


@contextlib.contextmanager
def redis_lock(name):
    token, end = uuid.uuid4().hex, time.time() + 3
    while not redis("set", name, token, "nx", "ex", 30):
        if time.time() > end:
            raise Refuse(409, "busy")
        time.sleep(0.02)
    try:
        yield
    finally:
        redis(
            "eval",
            "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1]) end",
            1,
            name,
            token,
        )


def provider(path, body, **headers):
    link = http.client.HTTPConnection(
        urllib.parse.urlsplit(os.environ["PROVIDER"]).netloc, timeout=5
    )
    link.request("POST", path, json.dumps(body), {"Content-Type": "application/json", **headers})
    link.getresponse().read()
    link.close()


def route(line):
    def add(handler):
        ROUTES.append((re.compile(line.replace("#", r"(\d+)")), handler))
        return handler

    return add


def listing(line, sql):
    route(line)(lambda db, *ids: {"rows": db(sql, *ids)})


def forever(step):
    while True:
        try:
            step()
        except Exception:
            traceback.print_exc()
            time.sleep(0.1)


class Handler(BaseHTTPRequestHandler):
    def serve(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or "{}")
        status, answer = 200 if self.path == "/health" else 404, {}
        for pattern, handler in ROUTES:
            if match := pattern.fullmatch(f"{self.command} {self.path}"):
                try:
                    with borrow() as db:
                        status, answer = (
                            200,
                            handler(db, *map(int, match.groups()), **body) or {"ok": True},
                        )
                except Refuse as refusal:
                    status, answer = refusal.args[0], {"error": refusal.args[1]}
                except Exception:
                    traceback.print_exc()
                    status, answer = 500, {"error": "internal"}
        data = json.dumps(answer, default=str).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve


def prepare():
    kind = importlib.import_module("kinds." + sys.argv[1])
    columns = (
        "id integer primary key, created_at text default current_timestamp"
        if SQLITE
        else "id serial primary key, created_at timestamptz default now()"
    )
    with borrow() as db, db.tx():
        if not SQLITE:
            db("select pg_advisory_xact_lock(0)")
        for table, rest in kind.TABLES.items():
            db(f"create table if not exists {table} ({columns}, {rest})")
    if hasattr(kind, "work"):
        threading.Thread(target=forever, args=[kind.work], daemon=True).start()
    return kind


if __name__ == "__main__":
    sys.modules["web"] = sys.modules["__main__"]
    prepare()
    socketserver.ThreadingTCPServer.allow_reuse_address = (
        socketserver.ThreadingTCPServer.daemon_threads
    ) = True
    socketserver.ThreadingTCPServer(
        (os.environ.get("HOST", "127.0.0.1"), 8000), Handler
    ).serve_forever()
