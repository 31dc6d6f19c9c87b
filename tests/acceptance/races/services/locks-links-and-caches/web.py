"""A small JSON service with a separate worker.

Usage: web.py KIND[,KIND...] buggy|healthy [worker]. The kinds are in kinds/.
"""

import contextlib
import http.client
import importlib
import json
import os
import re
import socketserver
import sys
import threading
import time
import traceback
import urllib.parse
from http.server import BaseHTTPRequestHandler

import psycopg
import redis as redis_py

BUGGY = sys.argv[2] == "buggy"
ROUTES, BEFORE, LOOPS, POOL = [], [], [], []
redis = redis_py.Redis.from_url(
    os.environ.get("REDIS_URL", "redis://localhost"), decode_responses=True, protocol=2
)


class Refuse(Exception):
    """An answer other than 200: the status and the reason."""


class Db:
    """A connection that commits each statement, except inside tx()."""

    def __init__(self):
        self.link = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)

    def __call__(self, sql, *values):
        cursor = self.link.execute(sql.replace("?", "%s"), values)
        return cursor.fetchall() if cursor.description else []

    def one(self, sql, *values):
        rows = self(sql, *values)
        if not rows:
            raise Refuse(404, "not found")
        return rows[0][0] if len(rows[0]) == 1 else rows[0]

    def records(self, sql, *values):
        cursor = self.link.execute(sql.replace("?", "%s"), values)
        return [
            dict(zip([c.name for c in cursor.description], row, strict=False)) for row in cursor
        ]

    @contextlib.contextmanager
    def tx(self, mode=""):
        self("begin " + mode)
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


def redis_lock(name):
    return (
        contextlib.nullcontext()
        if BUGGY
        else redis.lock(name, timeout=30, sleep=0.05, blocking_timeout=10)
    )


def provider(path, body, key=None):
    link = http.client.HTTPConnection(
        urllib.parse.urlsplit(os.environ["PROVIDER"]).netloc, timeout=5
    )
    link.request(
        "POST",
        path,
        json.dumps(body),
        {"Content-Type": "application/json", **({"Idempotency-Key": key} if key else {})},
    )
    answer = link.getresponse()
    answer.read()
    link.close()
    if answer.status != 200:
        raise Refuse(502, "the provider has failed")


def route(line):
    def add(handler):
        ROUTES.append((re.compile(line.replace("#", r"(\d+)").replace("*", r"([^/]+)")), handler))
        return handler

    return add


def listing(line, sql):
    route(line)(lambda db, *ids: {"items": db.records(sql, *ids)})


def enqueue(queue, **arguments):
    redis.rpush("queue:" + queue, json.dumps(arguments))


def job(queue, threads=1):
    def add(handler):
        def step():
            if item := redis.blpop("queue:" + queue, 2):
                with borrow() as db:
                    handler(db, **json.loads(item[1]))

        LOOPS.extend([step] * threads)

    return add


def every(seconds):
    def add(handler):
        def step():
            time.sleep(seconds)
            with borrow() as db:
                handler(db)

        LOOPS.append(step)

    return add


def forever(step):
    while True:
        try:
            step()
        except Exception:
            traceback.print_exc()
            time.sleep(0.2)


class Handler(BaseHTTPRequestHandler):
    def serve(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or "{}")
        status, answer = 200 if self.path == "/health" else 404, {}
        for pattern, handler in ROUTES:
            if match := pattern.fullmatch(f"{self.command} {self.path}"):
                try:
                    with borrow() as db:
                        for hook in BEFORE:
                            hook(db, self)
                        status, answer = (
                            200,
                            handler(
                                db, *[int(g) if g.isdigit() else g for g in match.groups()], **body
                            )
                            or {"ok": True},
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


if __name__ == "__main__":
    sys.modules["web"] = sys.modules["__main__"]
    with borrow() as db, db.tx():
        db("select pg_advisory_xact_lock(0)")
        for name in sys.argv[1].split(","):
            for table, rest in importlib.import_module("kinds." + name).TABLES.items():
                db(
                    f"create table if not exists {table} (id serial primary key, created_at "
                    f"timestamptz default now(), {rest})"
                )
    if sys.argv[3:] == ["worker"]:
        for step in LOOPS:
            threading.Thread(target=forever, args=[step]).start()
        print("worker takes jobs", flush=True)
    else:
        socketserver.ThreadingTCPServer.allow_reuse_address = (
            socketserver.ThreadingTCPServer.daemon_threads
        ) = True
        socketserver.ThreadingTCPServer.request_queue_size = 128
        socketserver.ThreadingTCPServer(
            ("127.0.0.1", int(os.environ.get("PORT", 8000))), Handler
        ).serve_forever()
