"""A car park. An extension reads the paid minutes and writes them back, so two count as one."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    return sqlite3.connect("park.db", timeout=20, isolation_level=None)


class Park(BaseHTTPRequestHandler):
    def do_GET(self):
        self.reply(connect().execute("select id, minutes from parking_sessions").fetchall())

    def do_POST(self):
        db = connect()
        if self.path == "/park":
            row = db.execute("insert into parking_sessions values (null, 60, 0)")
            return self.reply({"id": row.lastrowid})
        if self.path == "/gate":
            db.execute("update gates set openings = openings + 1")
            return self.reply({})
        car = self.path.removeprefix("/extend/")
        paid = db.execute("select minutes from parking_sessions where id = ?", [car]).fetchall()
        db.execute("update parking_sessions set minutes = ? where id = ?", [paid[0][0] + 30, car])
        self.reply({})
        return None

    def reply(self, value):
        body = json.dumps(value).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


connect().executescript("""
    create table if not exists parking_sessions (id integer primary key, minutes, expired);
    create table if not exists gates (id integer primary key, openings);
    insert or ignore into gates values (1, 0);
""")
ThreadingHTTPServer(("", 8000), Park).serve_forever()
