"""A correct shop with a transactional outbox.

Each replica relays the outbox five times a second.
"""

import json
import sys
import threading
import time
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

ROLE = sys.argv[1]
local = threading.local()
cold = [0.5]


def sql(text, *values):
    if not hasattr(local, "db") or local.db.closed:
        local.db = psycopg.connect("host=postgres.test user=postgres dbname=shop", autocommit=True)
    cursor = local.db.execute(text, values)
    return cursor.fetchall() if cursor.description else cursor.rowcount


def relay():
    while True:
        try:
            for number, ref in sql("select id, ref from outbox order by id limit 100"):
                urllib.request.urlopen(
                    "http://shipping.test:8000/", json.dumps({"ref": ref}).encode(), 1
                ).read()
                sql("delete from outbox where id = %s", number)
        except (OSError, psycopg.Error):
            pass
        time.sleep(0.2)


def handle(ref):
    if ROLE == "shipping":
        sql("insert into shipments values (%s) on conflict do nothing", ref)
        time.sleep(0.03)
        return 201
    order = "insert into orders values (%s) on conflict do nothing returning ref"
    is_new = sql(f"with o as ({order}) insert into outbox (ref) select ref from o", ref)
    if cold:
        time.sleep(cold.pop())  # The first answer of a process is slow, so the relay overtakes it.
    return 201 if is_new else 409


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
            status = handle(body["ref"])
        except psycopg.Error:
            status = 503
        self.answer(status)


if ROLE == "shipping":
    sql("create table if not exists orders (ref text primary key)")
    sql("create table if not exists outbox (id bigserial primary key, ref text)")
    sql("create table if not exists shipments (order_ref text primary key)")
else:
    threading.Thread(target=relay, daemon=True).start()
ThreadingHTTPServer(("", 8000), Handler).serve_forever()
