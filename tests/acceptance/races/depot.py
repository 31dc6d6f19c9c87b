"""A depot with a worker, on PostgreSQL and Redis. The words of MODE plant bugs.

Without them it is healthy, but takes the usual liberties: its sessions are in Redis, a cache entry
may be old until it expires, and a job is done again only after its lease.
"""

import json
import os
import secrets
import signal
import sys
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg
from redis import Redis, RedisError
from redis.backoff import NoBackoff
from redis.retry import Retry

MODE = os.environ.get("MODE", "").split()
TABLES = """
    create table if not exists parcels (id serial primary key, label text, state text);
    create table if not exists jobs (
        parcel integer primary key, attempts integer default 0, due timestamptz default now());
    create table if not exists shelf (id integer primary key, label text);
    insert into shelf values (1, 'empty') on conflict do nothing"""
ADD_PARCEL = """
    with added as (insert into parcels (label, state) values (%s, 'new') returning id)
    insert into jobs (parcel) select id from added returning parcel"""
CLAIM = """
    update jobs set attempts = attempts + 1, due = now() + %s::interval
    where due < now() returning parcel"""
FINISH = """
    with done as (update jobs set due = null where parcel = %(id)s)
    update parcels set state = 'sorted' where id = %(id)s"""
redis = Redis.from_url(os.environ["REDIS_URL"], socket_timeout=0.5, retry=Retry(NoBackoff(), 0))


def sql(text, values=None):
    with psycopg.connect(os.environ["DATABASE_URL"], autocommit=True) as database:
        cursor = database.execute(text, values)
        return cursor.fetchall() if cursor.description else []


def add_parcel(label):
    if "acks-early" not in MODE:
        return sql(ADD_PARCEL, [label])[0][0]
    ((parcel,),) = sql(
        "insert into parcels (label, state) values (%s, 'new') returning id", [label]
    )
    redis.rpush("jobs", parcel)
    return parcel


def take_jobs():
    if "acks-early" in MODE:
        return list(map(int, redis.lpop("jobs", 10) or ()))
    return [parcel for (parcel,) in sql(CLAIM, ["1 day" if "keeps-lease" in MODE else "8 s"])]


def print_label(parcel, stop):
    """Work without the database. Return whether that has come to its end."""
    if not stop.wait(1):
        return bool(sql("select label from parcels where id = %s", [parcel]))
    due = "null" if "gives-up" in MODE else "now()"
    sql(f"update jobs set due = {due} where parcel = %s", [parcel])
    return False


def work():
    stop = threading.Event()
    if "prints" in MODE:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=stop.set).start())
    while not stop.wait(0.2):
        with suppress(psycopg.Error, RedisError):
            for parcel in take_jobs():
                if "prints" not in MODE or print_label(parcel, stop):
                    sql(FINISH, {"id": parcel})


def read_shelf():
    with suppress(RedisError):
        if label := redis.get("shelf"):
            return label.decode()
    ((label,),) = sql("select label from shelf")
    with suppress(RedisError):
        redis.set("shelf", label, ex=4)
    return label


class Handler(BaseHTTPRequestHandler):
    def respond(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        self.cookie = None
        try:
            status, value = self.answer(body)
        except (psycopg.Error, RedisError):
            status, value = 503, {}
        self.send_response(status)
        if self.cookie:
            self.send_header("Set-Cookie", self.cookie)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", len(data := json.dumps(value).encode()))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = respond

    def answer(self, body):
        match self.command, *self.path.strip("/").split("/"):
            case "GET", "health":
                return 200, {}
            case "POST", "login":
                self.cookie = f"sid={secrets.token_hex()}"
                return 200, redis.set(self.cookie, body["name"])
            case "GET", "shelf":
                return 200, {"label": read_shelf()}
            case "PUT", "shelf":
                sql("update shelf set label = %s", [body["label"]])
                with suppress(RedisError):
                    redis.delete("shelf")
                return 200, {}
            case _ if not redis.get(self.headers["Cookie"] or ""):
                return 403, {}
            case "POST", "parcels":
                return 201, {"id": add_parcel(body["label"])}
            case "GET", "parcels", parcel:
                rows = sql("select label, state from parcels where id = %s", [parcel])
                return (200, {"label": rows[0][0], "state": rows[0][1]}) if rows else (404, {})
        return 404, {}


if sys.argv[1:] == ["worker"]:
    work()
elif __name__ == "__main__":
    sql(TABLES)
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()
