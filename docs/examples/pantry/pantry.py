"""A pantry on SQLite. `take` and an edit save a weight that they have read earlier."""

import json
import sqlite3
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def sql(text, *values):
    with closing(sqlite3.connect("pantry.db", timeout=20, isolation_level=None)) as db:
        return db.execute(text, values).fetchall()


def handle(method, path, body):
    match method, path.split("/")[1:]:
        case "POST", ["jars"]:
            [[jar]] = sql("insert into jars values (null, ?, '', 900) returning id", body["name"])
            return {"id": jar}
        case "POST", ["jars", jar, "scoop"]:
            sql("update jars set grams = grams - 30 where id = ?", jar)
        case "POST", ["jars", jar, "take"]:
            [[grams]] = sql("select grams from jars where id = ?", jar)
            sql("update jars set grams = ? where id = ?", grams - 30, jar)
        case "PATCH", ["jars", jar]:
            [[grams]] = sql("select grams from jars where id = ?", jar)
            sql("update jars set shelf = ?, grams = ? where id = ?", body["shelf"], grams, jar)
        case "GET", ["jars"]:
            return sql("select * from jars")
    return {}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        data = json.dumps(handle(self.command, self.path, json.loads(body or "{}"))).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PATCH = answer


sql("create table if not exists jars (id integer primary key, name, shelf, grams)")
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
