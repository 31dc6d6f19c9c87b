"""A parking meter. Two overlapping payments are both stored, but add only one half hour."""

import json
import sqlite3
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    return sqlite3.connect("app.db", timeout=20, isolation_level=None)


class App(BaseHTTPRequestHandler):
    def do_GET(self):
        self.reply(connect().execute("select id, paid_until from meters").fetchall())

    def do_POST(self):
        db = connect()
        if self.path == "/meters":
            row = db.execute("insert into meters values (null, ?)", [int(time.time()) + START])
            return self.reply({"id": row.lastrowid})
        meter = self.path.split("/")[2]
        [(until,)] = db.execute("select paid_until from meters where id = ?", [meter]).fetchall()
        db.execute("begin immediate")
        db.execute("update meters set paid_until = ? where id = ?", [until + 1800, meter])
        db.execute("insert into payments values (null, ?, 150)", [meter])
        db.execute("commit")
        self.reply({})
        return None

    def reply(self, value, status=200):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def body(self):
        return json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or "{}")


START = 600
connect().executescript("""
    create table if not exists meters (id integer primary key, paid_until integer);
    create table if not exists payments (id integer primary key, meter_id integer, cents integer);
""")
ThreadingHTTPServer(("", 8000), App).serve_forever()
