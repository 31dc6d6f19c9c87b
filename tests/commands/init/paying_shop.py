"""`paying_shop.py shop` stores orders, and `paying_shop.py provider` is paid for them.

The shop asks each of the URLs in `$PAYMENTS`. With `$STRICT`, it is unhealthy without an answer.
The provider asks the shop in turn.
"""

import json
import os
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import ProxyHandler, build_opener


def answers(url, body=None):
    try:
        build_opener(ProxyHandler({})).open(url, body, timeout=30).close()
    except OSError:
        return False
    return True


def is_paid():
    return all([answers(f"{url}/charges", b"{}") for url in os.environ["PAYMENTS"].split()])  # noqa: C419


def sql(statement, *values):
    with closing(sqlite3.connect("shop.sqlite3", timeout=30)) as database, database:
        database.row_factory = sqlite3.Row
        return [dict(row) for row in database.execute(statement, values)]


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/health" and sys.argv[1] == "shop":
            self.reply(503 if os.environ.get("STRICT") and not is_paid() else 200, {})
        elif self.path in ("/orders", "/receipts"):
            self.reply(200, sql("select * from orders"))
        else:
            self.reply(404, {})

    def do_POST(self):
        fields = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path == "/charges":
            self.reply(200 if answers("http://localhost:8000/orders") else 502, {})
        else:
            insert = "insert into orders (item, state) values (?, ?) returning *"
            self.reply(201, sql(insert, fields["item"], "paid" if is_paid() else "review")[0])

    def reply(self, status, value):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(value).encode())


if __name__ == "__main__":
    sql("create table if not exists orders (id integer primary key, item, state)")
    port = 8000 if sys.argv[1] == "shop" else 9100
    ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()
