"""A tiny JSON service on SQLite, and its client. Each statement commits by itself."""

import json
import os
import re
import sqlite3
import types
import urllib.request
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def sql(text, *values):
    with closing(sqlite3.connect("app.db", timeout=20, isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        return [dict(row) for row in db.execute(text, values)]


def first(rows, status=200):
    return (status, rows[0]) if rows else (404, {"error": "missing"})


def serve(routes, *schema):
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
            request = types.SimpleNamespace(
                body=body, cookie=self.headers["Cookie"], new_cookie=None
            )
            status, reply = (200, {}) if self.path == "/health" else first([])
            for pattern, function in routes.items():
                if found := re.fullmatch(pattern, f"{self.command} {self.path}"):
                    try:
                        status, reply = function(request, *found.groups())
                    except (LookupError, sqlite3.IntegrityError):
                        status, reply = 400, {"error": "refused"}
                    except PermissionError:
                        status, reply = 403, {"error": "forbidden"}
            data = json.dumps(reply).encode()
            self.send_response(status)
            if request.new_cookie:
                self.send_header("Set-Cookie", f"{request.new_cookie}; Path=/")
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)

        do_POST = do_PUT = do_GET

    for each in schema:
        sql(each)
    ThreadingHTTPServer.request_queue_size = 64
    ThreadingHTTPServer(("127.0.0.1", 8000), Handler).serve_forever()


def browser():
    opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())

    def send(method, path, **body):
        data, headers = (
            (json.dumps(body).encode(), {"Content-Type": "application/json"})
            if body
            else (None, {})
        )
        return json.load(
            opener.open(
                urllib.request.Request(os.environ["PLANC_URL"] + path, data, headers, method=method)
            )
        )

    return send
