"""A shop, and the payment service that it calls. The shop retries a charge that is slow or fails.

With the argument `new-key`, each attempt has a new idempotency key, so a retry charges twice.
"""

import json
import sys
import urllib.request
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

ROLE = sys.argv[1]


def sql(text, *values):
    with psycopg.connect("host=postgres.test user=postgres dbname=shop", autocommit=True) as db:
        return db.execute(text, values).rowcount


def charge(ref):
    for attempts_left in (2, 1, 0):
        key = str(uuid.uuid4()) if sys.argv[2] == "new-key" else ref
        body = json.dumps({"ref": ref, "key": key}).encode()
        try:
            return urllib.request.urlopen("http://payments.test:8000/charges", body, 0.6).read()
        except OSError:
            if not attempts_left:
                raise
    return None


def handle(body):
    if ROLE == "payments":
        sql(
            "insert into charges values (%s, 498, %s) on conflict do nothing",
            body["ref"],
            body["key"],
        )
        return 201
    if not sql("insert into orders values (%s, 'pending') on conflict do nothing", body["ref"]):
        return 409
    charge(body["ref"])
    sql("update orders set state = 'paid' where ref = %s", body["ref"])
    return 201


class Handler(BaseHTTPRequestHandler):
    def answer(self, status):
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def do_GET(self):
        self.answer(200)

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        try:
            status = handle(body)
        except (OSError, psycopg.Error):
            status = 503
        self.answer(status)


if ROLE == "payments":
    sql("create table if not exists orders (ref text primary key, state text)")
    sql("create table if not exists charges (order_ref text, cents int, key text unique)")
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
