"""The shop that the one-page language tests."""

import argparse
import itertools
import json
import os
import threading
import time
import urllib.request
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

ORDERS, IDS, PAGE_SIZE = {}, itertools.count(1), 2


def charge(order):
    body = json.dumps({"order": order["id"]}).encode()
    while order["state"] != "paid":
        with suppress(OSError):
            urllib.request.urlopen(os.environ["BILLING"] + "/charges", body, timeout=1).close()
            order["state"] = "paid"
        time.sleep(0.05)


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, value):
        body = json.dumps(value).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        sent = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/login":
            return self.answer(200 if sent["password"] == "secret" else 401, {"token": "t1"})
        if (number := next(IDS)) > self.server.stock:
            return self.answer(409, {})
        self.server.database.execute("insert into orders values (%s)", [sent["item"]])
        order = ORDERS[number] = {"id": number, "item": sent["item"], "state": "new"}
        threading.Thread(target=charge, args=(order,), daemon=True).start()
        return self.answer(201, order)

    def do_GET(self):
        if self.path == "/me":
            is_known = self.headers["Authorization"] == "Bearer t1"
            return self.answer(200 if is_known else 401, {"name": "ann", "roles": ["buyer"]})
        if after := self.path.partition("?after=")[2]:
            page = [ORDERS[each] for each in sorted(ORDERS) if each > int(after)][:PAGE_SIZE]
            return self.answer(200, {"orders": page, "next": page[-1]["id"] if page else None})
        order = ORDERS.get(int(self.path.rpartition("/")[2]))
        return self.answer(200 if order else 404, order)


class Server(ThreadingHTTPServer):
    request_queue_size = 64


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("ip")
    parser.add_argument("port", type=int)
    parser.add_argument("--stock", type=int)
    options = parser.parse_args()
    database = psycopg.connect(os.environ["DATABASE_URL"], autocommit=True)
    database.execute("create table if not exists orders (item text)")
    server = Server((options.ip, options.port), Handler)
    server.stock, server.database = options.stock, database
    server.serve_forever()
