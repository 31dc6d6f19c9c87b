"""A small web service on PostgreSQL that reconnects after every error."""

import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

DATABASE = "postgres://postgres@postgres_nodes/postgres?connect_timeout=2"


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.answer("select max(v) from notes where k = %s", self.path)

    def do_PUT(self):
        value = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["v"]
        self.answer(
            "insert into notes values (%s, %s) "
            "on conflict (k) do update set v = excluded.v returning v",
            self.path,
            value,
        )

    def answer(self, statement, *arguments):
        try:
            with psycopg.connect(DATABASE, autocommit=True) as database:
                status, value = 200, database.execute(statement, arguments).fetchone()[0]
        except psycopg.Error:
            status, value = 503, None
        body = json.dumps({"v": value}).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


with psycopg.connect(DATABASE, autocommit=True) as database:
    database.execute("create table if not exists notes (k text primary key, v bigint)")
ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever()
