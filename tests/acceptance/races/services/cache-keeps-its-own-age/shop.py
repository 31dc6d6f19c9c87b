"""A price list in SQLite, with answers cached in Redis for 35 s.

With AGE_IN=redis the key has that lifetime. With AGE_IN=value the key has none, and the value
carries the time at which it was made. A reader then treats an older value as a miss.
"""

import json
import os
import socket
import sqlite3
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

LIFETIME, AGE_IN = 35, os.environ["AGE_IN"]
FILE = os.path.join(os.environ["DATA"], "shop.db")
HOST, PORT = os.environ["CACHE"].split(":")


def redis(*words):
    try:
        with socket.create_connection((HOST, int(PORT)), 0.3) as link:
            parts = [str(each).encode() for each in words]
            link.sendall(
                b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%b\r\n" % (len(e), e) for e in parts)
            )
            reader = link.makefile("rb")
            line = reader.readline()
            return reader.read(int(line[1:])) if line[:1] == b"$" and line[1:2] != b"-" else None
    except OSError:
        return None


def sql(text, *values):
    db = sqlite3.connect(FILE, timeout=10)
    try:
        with db:
            cursor = db.execute(text, values)
            return cursor.fetchall(), cursor.lastrowid
    finally:
        db.close()


class Handler(BaseHTTPRequestHandler):
    def answer(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def body(self):
        return json.loads(self.rfile.read(int(self.headers["Content-Length"])))

    def do_POST(self):
        self.answer(
            {"id": sql("insert into items (name, price) values (?, 1)", self.body()["name"])[1]}
        )

    def do_PUT(self):
        item = self.path.rpartition("/")[2]
        sql("update items set price = ? where id = ?", self.body()["price"], item)
        redis("DEL", f"item:{item}")
        self.answer({"saved": True})

    def do_GET(self):
        if self.path == "/health":
            return self.answer({})
        item = self.path.rpartition("/")[2]
        entry = json.loads(redis("GET", f"item:{item}") or "null")
        if entry is None or time.time() - entry["made"] > LIFETIME:
            [(price,)], _ = sql("select price from items where id = ?", item)
            entry = {"made": time.time(), "price": price}
            redis(
                "SET",
                f"item:{item}",
                json.dumps(entry),
                *(("EX", LIFETIME) if AGE_IN == "redis" else ()),
            )
        self.answer({"price": entry["price"]})
        return None

    def log_message(self, *_):
        pass


sql("create table if not exists items (id integer primary key, name text, price int)")
ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever()
