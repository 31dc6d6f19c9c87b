"""An inbox. Archiving deletes a letter, and inserts its copy in a second commit."""

import json
import sqlite3
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    return sqlite3.connect("app.db", timeout=20, isolation_level=None)


class App(BaseHTTPRequestHandler):
    def do_GET(self):
        rows = connect().execute(
            "select subject from letters union all select subject from archive"
        )
        self.reply(rows.fetchall())

    def do_POST(self):
        db, body = connect(), self.body()
        if self.path == "/letters":
            row = db.execute("insert into letters values (null, ?)", [body["subject"]])
            return self.reply({"id": row.lastrowid})
        letter = self.path.split("/")[2]
        rows = db.execute("delete from letters where id = ? returning subject", [letter]).fetchall()
        if not rows:
            return self.reply({}, 404)
        copy = db.execute("insert into archive values (?, ?)", [500 + int(letter), *rows[0]])
        self.reply({"archived": copy.rowcount > 0})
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


connect().executescript("""
    create table if not exists letters (id integer primary key, subject text);
    create table if not exists archive (id integer primary key, subject text);
""")
ThreadingHTTPServer(("", 8000), App).serve_forever()
