"""Sensors.

`poll` only renews the time of the last poll, but it saves the whole row, as an ORM does.
"""

import datetime
import http.server
import json
import sqlite3

with sqlite3.connect("app.db") as db:
    db.execute(
        "create table if not exists sensors (id integer primary key, label text, polled_at text)"
    )


class Handler(http.server.BaseHTTPRequestHandler):
    def reply(self, code, value):
        body = json.dumps(value).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        self.reply(
            200,
            [
                {"id": i, "label": label}
                for i, label in sqlite3.connect("app.db").execute("select id, label from sensors")
            ],
        )

    def do_POST(self):
        data = json.loads(self.rfile.read(int(self.headers.get("Content-Length") or 0)) or "{}")
        db = sqlite3.connect("app.db", timeout=30, isolation_level=None)
        now = datetime.datetime.now(datetime.UTC).isoformat()
        if self.path == "/sensors":
            return self.reply(
                201,
                {
                    "id": db.execute(
                        "insert into sensors values (null, ?, ?)", [data["label"], now]
                    ).lastrowid
                },
            )
        _, _, key, action = self.path.split("/")
        if action == "label":
            db.execute("update sensors set label = ? where id = ?", [data["label"], key])
        else:
            [(label,)] = db.execute("select label from sensors where id = ?", [key]).fetchall()
            db.execute(
                "update sensors set label = ?, polled_at = ? where id = ?", [label, now, key]
            )
        self.reply(200, {"ok": True})
        return None


http.server.ThreadingHTTPServer(("0.0.0.0", 8000), Handler).serve_forever()
