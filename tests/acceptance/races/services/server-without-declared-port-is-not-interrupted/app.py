"""Accounts, and with the argument `gateway` a proxy in front of them.

The bug: a transfer takes two commits.
"""

import json
import sqlite3
import sys
import urllib.request
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def sql(text, *values):
    with closing(sqlite3.connect("app.db", timeout=20, isolation_level=None)) as db:
        return db.execute(text, values).fetchall()


is_gateway = sys.argv[1:] == ["gateway"]
if not is_gateway:
    sql("create table if not exists accounts (name primary key, cents)")
    sql("insert or ignore into accounts values ('ada', 90000), ('bob', 1000)")


def handle(method, path, body):
    if is_gateway:
        request = urllib.request.Request(
            "http://api.test:9000/" + "/".join(path), json.dumps(body).encode(), method=method
        )
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                request, timeout=30
            ) as answer:
                return answer.status, json.load(answer)
        except OSError:
            return 502, {"error": "bad gateway"}
    if method == "POST":
        sql("update accounts set cents = cents - ? where name = 'ada'", body["cents"])
        sql("update accounts set cents = cents + ? where name = 'bob'", body["cents"])
        return 200, {}
    return 200, {"accounts": sql("select * from accounts")}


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


ThreadingHTTPServer(("", 8000 if is_gateway else 9000), Handler).serve_forever()
