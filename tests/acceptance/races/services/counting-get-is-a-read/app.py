"""The broken service reads the next invoice number, and then saves it."""

import contextlib
import json
import os
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BROKEN = os.environ["BROKEN"].lower() == "true"
sqlite3.connect("app.db").executescript("""
create table notes (id integer primary key);
create table invoices (id integer primary key, value integer);
insert into invoices values (1, 1000);
""")


def route(method, path):
    with contextlib.closing(sqlite3.connect("app.db", isolation_level=None, timeout=20)) as db:

        def sql(text, *values):
            return db.execute(text, values).fetchall()

        match method, path:
            case "POST", ["notes"]:
                return 201, {"id": sql("insert into notes default values returning id")[0][0]}
            case "GET", ["next-invoice"]:
                if not BROKEN:
                    return 200, {
                        "number": sql("update invoices set value = value + 1 returning value")[0][0]
                    }
                number = sql("select value + 1 from invoices")[0][0]
                sql("update invoices set value = ?", number)
                return 200, {"number": number}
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
