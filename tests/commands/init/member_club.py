"""A club whose members post and follow each other, with forms and below `/api` with tokens.

As a program it serves `$PORT`. With the argument `use`, it sends a session to `$PLANC_URL`.
"""

import csv
import json
import os
import re
import secrets
import sqlite3
import sys
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, HTTPServer
from urllib.parse import parse_qs, urlencode, urlsplit

SCHEMA = """
pragma synchronous = off;
create table if not exists users (id integer primary key, name text unique, password, bio text);
create table if not exists sessions (token text, user integer);
create table if not exists posts (id integer primary key, author integer, title text);
create table if not exists follows (
  fan integer references users, idol integer references users, unique (fan, idol));
"""
PASSWORD = "Both-have-this-1"


class Club:
    def __init__(self, file=":memory:"):
        self.database = sqlite3.connect(file, isolation_level=None)
        self.database.executescript(SCHEMA)

    def one(self, query, *values):
        rows = self.database.execute(query, values).fetchall()
        return rows[0][0] if rows else None

    def answer(self, method, path, headers, body):
        token = re.split("[ =]", headers.get("authorization") or headers.get("cookie", ""))[-1]
        user = self.one("select user from sessions where token = ?", token)
        try:
            if not path.startswith("/api/"):
                return self.page(method, path, token, user, parse_qs(body))
            result = self.write(path[5:], user, json.loads(body))
        except sqlite3.IntegrityError:
            return 409, [], "that exists already"
        return (200, [], json.dumps({"result": result})) if result else (401, [], "{}")

    def page(self, method, path, token, user, form):
        if bool(user) == (path in ("/join", "/enter")):
            return 302, [("location", "/posts" if user else "/enter")], ""
        if method == "GET":
            token = token or secrets.token_hex(16)
            rows = self.database.execute("select id, title from posts order by id desc limit 50")
            boxes = (f'<input type="checkbox" name="pk" value="{k}"><b>{v}</b>' for k, v in rows)
            text = "".join(boxes) * (path == "/posts")
            text += f'<input type="hidden" name="csrf" value="{token[::-1]}">'
            return 200, [("set-cookie", f"sid={token}; Path=/")], text
        if form.get("csrf") != [token[::-1]]:
            return 403, [], "stale form"
        result = self.write(path[1:], user, {k: v if k == "pk" else v[0] for k, v in form.items()})
        cookies = [("set-cookie", f"sid={result}; Path=/")] * isinstance(result, str)
        return (302, [("location", "/posts"), *cookies], "") if result else (200, [], "try again")

    def write(self, path, user, fields):
        one = self.one
        match path.split("/"):
            case ["join" | "enter"]:
                login = fields["name"], fields["password"]
                if path == "join":
                    one("insert into users (name, password) values (?, ?)", *login)
                found = "select ?, id from users where name = ? and password = ?"
                return one(
                    f"insert into sessions {found} returning token", secrets.token_hex(), *login
                )
            case _ if not user:
                return None
            case ["posts"]:
                return one(
                    "insert into posts values (null, ?, ?) returning id", user, fields["title"]
                )
            case "posts", "import":
                rows = csv.DictReader(fields["data"].splitlines())
                return len([self.write("posts", user, each) for each in rows])
            case "posts", "delete":
                return all(
                    one("delete from posts where id = ? returning 1", e) for e in fields["pk"]
                )
            case ["profile"]:
                return one(
                    "update users set bio = ? where id = ? returning id", fields["bio"], user
                )
            case "members", name, "follow":
                found = "select ?1, id from users where name = ?2 and id != ?1"
                return one(f"insert into follows {found} returning idol", user, name)
        return None


class Member:
    """`send` has the signature of `Club.answer`."""

    def __init__(self, send, style):
        self.send, self.style, self.headers = send, style, {}

    def __call__(self, path, page="", **fields):
        if self.style == "tokens":
            result = json.loads(self.request("POST", f"/api{path}", json.dumps(fields)))["result"]
            self.headers |= {"authorization": f"Bearer {result}"} if "password" in fields else {}
        else:
            token = re.search(r'"csrf" value="(\w+)', self.request("GET", page or path))[1]
            self.request("POST", path, urlencode({"csrf": token, **fields}, doseq=True))

    def request(self, method, path, body=""):
        kind = "json" if self.style == "tokens" else "x-www-form-urlencoded"
        headers = self.headers | {"content-type": f"application/{kind}"}
        status, fields, text = self.send(method, path, headers, body)
        assert status < 400
        if cookie := dict(fields).get("set-cookie"):
            self.headers["cookie"] = cookie.partition(";")[0]
        return text


def use(send, style, *, logs_in=True):
    ann, ben = Member(send, style), Member(send, style)
    ann("/join", name="annabel", password=PASSWORD)
    if logs_in:
        ann.headers.clear()
        ann("/enter", name="annabel", password=PASSWORD)
    ann("/posts", title="First light")
    ben("/join", name="benedict", password=PASSWORD)
    ann("/posts", title="Second wind")
    ann("/members/benedict/follow", "/posts")
    ben("/profile", bio="Keeps bees")
    ann("/posts/delete", "/posts", pk=[1, 2])
    ann("/posts/import", data='title,year\r\nOld news,99\r\n"Older, still",98\r\n')


def send_over_http(method, path, headers, body):
    connection = HTTPConnection(urlsplit(os.environ["PLANC_URL"]).netloc)
    connection.request(method, path, body, headers)
    response = connection.getresponse()
    fields = [(name.lower(), value) for name, value in response.getheaders()]
    return response.status, fields, response.read().decode()


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        status, fields, text = self.server.club.answer(self.command, self.path, self.headers, body)
        self.send_response(status)
        for each in [*fields, ("content-length", len(text))]:
            self.send_header(*each)
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self):
        self.do_POST() if "api" not in self.path else self.send_error(404)


if __name__ == "__main__" and sys.argv[1:]:
    use(send_over_http, sys.argv[2])
elif __name__ == "__main__":
    HTTPServer.request_queue_size = 64
    server = HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler)
    server.club = Club("club.db")
    server.serve_forever()
