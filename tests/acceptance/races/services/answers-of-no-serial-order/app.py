"""The broken service checks a ticket, and then marks it."""

import contextlib
import json
import os
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BROKEN = os.environ["BROKEN"].lower() == "true"
sqlite3.connect("app.db").executescript("""
create table tickets (id integer primary key, used integer default 0);
""")


def route(method, path):
    with contextlib.closing(sqlite3.connect("app.db", isolation_level=None, timeout=20)) as db:

        def sql(text, *values):
            return db.execute(text, values).fetchall()

        match method, path:
            case "POST", ["tickets"]:
                return 201, {"id": sql("insert into tickets default values returning id")[0][0]}
            case "POST", ["tickets", id, "admit"]:
                if sql("select used from tickets where id = ?", id)[0][0]:
                    return 409, {"error": "already used"}
                if not sql(
                    "update tickets set used = 1 where id = ? and (? or not used) returning id",
                    id,
                    BROKEN,
                ):
                    return 409, {"error": "already used"}
        return 200, {}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        try:
            status, reply = route(self.command, self.path.strip("/").split("/"))
        except Exception as error:
            status, reply = 500, {"error": repr(error)}
        text = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_DELETE = answer


ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever()
