"""An order needs the payments server. The bug: its one connection is never opened again."""

import json
import socket
import sqlite3
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def sql(text, *values):
    with closing(sqlite3.connect("app.db", timeout=20, isolation_level=None)) as db:
        return db.execute(text, values).fetchall()


sql("create table if not exists products (sku primary key, label)")
sql("create table if not exists orders (id integer primary key, sku)")
payments, lock = None, threading.Lock()


def charge(sku):
    global payments
    with lock:
        payments = payments or socket.create_connection(("store.test", 7000), timeout=1).makefile(
            "rw"
        )
        print(json.dumps(["set", sku, "paid"]), file=payments, flush=True)
        json.loads(payments.readline())


def handle(method, path, body):
    if method == "PUT":
        sql("replace into products values (?, ?)", path[1], body["label"])
    if method == "POST":
        try:
            charge(body["sku"])
        except (OSError, ValueError):
            return 503, {"error": "the connection to payments is closed"}
        sql("insert into orders values (null, ?)", body["sku"])
    return 200, {}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, result = handle(self.command, self.path.split("/")[1:], json.loads(body or "{}"))
        data = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = answer


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
