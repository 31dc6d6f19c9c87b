"""The broken service does not catch the violation of a unique index."""

import contextlib
import json
import os
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BROKEN = os.environ["BROKEN"].lower() == "true"
sqlite3.connect("app.db").executescript("""
create table users (id integer primary key, name text unique);
""")


def route(method, path):
    with contextlib.closing(sqlite3.connect("app.db", isolation_level=None, timeout=20)) as db:

        def sql(text, *values):
            return db.execute(text, values).fetchall()

        match method, path:
            case "POST", ["users", name]:
                if sql("select 1 from users where name = ?", name):
                    return 409, {"error": "taken"}
                if not sql(
                    f"insert {'' if BROKEN else 'or ignore'} into users (name) values (?) "
                    "returning id",
                    name,
                ):
                    return 409, {"error": "taken"}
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
