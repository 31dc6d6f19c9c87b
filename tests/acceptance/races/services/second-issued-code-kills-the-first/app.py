"""Albums.

`link` returns the album's secret link, and creates it on first use. Two first uses get two links,
of which one is dead.
"""

import http.server
import json
import secrets
import sqlite3

with sqlite3.connect("app.db") as db:
    db.execute("create table if not exists albums (id integer primary key, name text, code text)")


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, code, value):
        body = json.dumps(value).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        row = (
            sqlite3.connect("app.db")
            .execute("select name from albums where code = ?", [self.path.split("/")[-1]])
            .fetchone()
        )
        self.reply(200 if row or self.path == "/" else 404, {"name": row and row[0]})

    def do_POST(self):
        data = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or "{}")
        db = sqlite3.connect("app.db", timeout=30, isolation_level=None)
        if self.path == "/albums":
            return self.reply(
                201,
                {
                    "id": db.execute(
                        "insert into albums (name) values (?)", [data["name"]]
                    ).lastrowid
                },
            )
        key = self.path.split("/")[2]
        [(code,)] = db.execute("select code from albums where id = ?", [key]).fetchall()
        if not code:
            code = secrets.token_hex(16)
            db.execute("update albums set code = ? where id = ?", [code, key])
        self.reply(200, {"code": code})
        return None


http.server.ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
