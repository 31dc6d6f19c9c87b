"""JSON API for notes on SQLite, with a login that returns a bearer token."""

import hashlib
import json
import os
import secrets
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

database = sqlite3.connect(os.environ["NOTES_FILE"], isolation_level=None)


def first(query, *values):
    return database.execute(query, values).fetchone()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/health":
            return self.reply(200, {})
        if not self.is_logged_in():
            return self.reply(401, {"error": "log in first"})
        row = first("select id, text from notes where id = ?", self.path.removeprefix("/notes/"))
        if not row:
            return self.reply(404, {})
        self.reply(200, {"id": row[0], "text": row[1]})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        if self.path == "/login":
            return self.log_in(body.get("username"), body.get("password", ""))
        if not self.is_logged_in():
            return self.reply(401, {"error": "log in first"})
        if self.path != "/notes" or "text" not in body:
            return self.reply(400, {"error": "text is required"})
        cursor = database.execute("insert into notes (text) values (?)", [body["text"]])
        self.reply(201, {"id": cursor.lastrowid})

    def log_in(self, name, password):
        digest = hashlib.sha256(password.encode()).hexdigest()
        if not first("select 1 from users where name = ? and digest = ?", name, digest):
            return self.reply(401, {"error": "wrong password"})
        token = secrets.token_hex(16)
        database.execute("insert into sessions values (?)", [token])
        self.reply(200, {"token": token})

    def is_logged_in(self):
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        return first("select 1 from sessions where token = ?", token)

    def reply(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


HTTPServer.request_queue_size = 128
HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
