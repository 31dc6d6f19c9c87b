"""A kiosk with a till, a proxy and a worker, which the first argument chooses.

The till keeps labels and a queue in memory. `MODE` lists the kiosk's bugs.
"""

import json
import os
import socket
import socketserver
import sqlite3
import sys
import time
from contextlib import closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ROLE, MODE = sys.argv[1], os.environ.get("MODE", "").split()
LABELS, QUEUE = {}, []
SCHEMA = """
create table if not exists accounts (name primary key, cents);
create table if not exists labels (name primary key, label);
create table if not exists tickets (name primary key, state);
create table if not exists orders (id integer primary key, cents);
create table if not exists shipments (id integer primary key, carrier);
insert or ignore into accounts values ('ada', 90000), ('bob', 1000);
insert or ignore into labels values ('tea', 'Green tea');
insert or ignore into tickets values ('first', 'new');
"""


@contextmanager
def transaction():
    with closing(sqlite3.connect("kiosk.db", timeout=20)) as db, db:
        yield db


def sql(text, *values):
    with transaction() as db:
        return db.execute(text, values).fetchall()


def connect():
    return socket.create_connection(("till.test", 7000), timeout=0.5)


def ask(*command, connection=None):
    if connection is None:
        with connect() as new:
            return ask(*command, connection=new)
    connection.sendall(json.dumps(command).encode() + b"\n")
    return json.loads(connection.recv(1000))


class Till(socketserver.StreamRequestHandler):
    def handle(self):
        commands = {
            "get": LABELS.get,
            "set": LABELS.__setitem__,
            "clear": LABELS.clear,
            "push": QUEUE.append,
            "pop": lambda: QUEUE and QUEUE.pop(),
        }
        for name, *arguments in map(json.loads, self.rfile):
            self.wfile.write(json.dumps(commands[name](*arguments)).encode())


def work():
    kept = connect() if "connects-once" in MODE else None
    while True:
        with suppress(OSError, ValueError):
            if ask("pop", connection=kept):
                sql("insert into shipments values (null, 'by bicycle')")
        time.sleep(0.02)


def transfer():
    with transaction() as db:
        db.execute("update accounts set cents = cents - 250 where name = 'ada'")
        if "commits-twice" in MODE:
            db.commit()
        db.execute("update accounts set cents = cents + 250 where name = 'bob'")
    return 200, {}


def admit():
    if sql("select state from tickets") != [("new",)]:
        return 409, {}
    sql("update tickets set state = 'used'")
    return 200, {}


def relabel():
    sql("update labels set label = 'Black tea'")
    ask("clear")
    return 200, {}


def label():
    if (text := ask("get", "tea")) is None:
        [(text,)] = sql("select label from labels")
        ask("set", "tea", text)
    return 200, {"label": text}


def order():
    with transaction() as db:
        db.execute("insert into orders values (null, 450)")
        with suppress(*([OSError] if "drops-jobs" in MODE else [])):
            ask("push", "order")
    return 201, {}


def forward(method, path):
    with closing(HTTPConnection("api.test", 9000, timeout=30)) as api:
        api.request(method, path)
        answer = api.getresponse()
        return answer.status, json.load(answer)


ROUTES = {f"/{each.__name__}": each for each in (transfer, admit, relabel, label, order)}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        try:
            if ROLE == "proxy":
                status, result = forward(self.command, self.path)
            else:
                status, result = ROUTES.get(self.path, lambda: (200, {}))()
        except (OSError, ValueError, HTTPException):
            status, result = 503, {}
        data = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = answer


if ROLE == "till":
    socketserver.ThreadingTCPServer.allow_reuse_address = True
    socketserver.ThreadingTCPServer(("", 7000), Till).serve_forever()
if ROLE == "worker":
    work()
if ROLE == "api":
    if "restarts-slowly" in MODE and os.path.exists("kiosk.db"):
        time.sleep(1)
    with transaction() as database:
        database.executescript(SCHEMA)
ThreadingHTTPServer(("", 8000 if ROLE == "proxy" else 9000), Handler).serve_forever()
