"""Books a seat. One SQLite connection is shared, behind a lock."""

import contextlib
import json
import os
import sqlite3
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

MODE = sys.argv[1]
db = sqlite3.connect(
    os.path.join(sys.argv[3], "seats.db"), check_same_thread=False, isolation_level=None, timeout=30
)
db.execute("create table if not exists bookings (id integer primary key, seat text, guest text)")
lock = threading.RLock()


def sql(text, *arguments):
    with lock:
        return db.execute(text, arguments).fetchall()


def book(seat, guest):
    with lock if MODE == "healthy" else contextlib.nullcontext():
        if sql("select 1 from bookings where seat = ?", seat):
            return 409
        time.sleep(0.005)  # It works out the price.
        sql("insert into bookings (seat, guest) values (?, ?)", seat, guest)
        return 201


class Handler(BaseHTTPRequestHandler):
    def reply(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        if self.path != "/bookings":
            self.reply(404, {})
            return
        self.reply(200, sql("select seat, guest from bookings"))

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.reply(book(body["seat"], body["guest"]), {})


ThreadingHTTPServer((sys.argv[2], 8000), Handler).serve_forever()
