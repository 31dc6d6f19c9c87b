"""Orders, and with the argument `worker` their shipping.

Accepted: if payments are away, the order gets 503 and stays pending.
The bug: if the queue is away, the order is paid and gets 201, but is never shipped.
"""

import contextlib
import json
import socket
import subprocess
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def sql(text, ref=""):
    text = text.replace("?", "'" + ref.replace("'", "''") + "'")
    command = ["psql", "-XAtq", "-h", "postgres.test", "-U", "postgres", "-d", "shop", "-c", text]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()


def ask(host, line):
    with (
        socket.create_connection((host, 7000), timeout=1) as connection,
        connection.makefile("rw") as lines,
    ):
        print(line, file=lines, flush=True)
        if not (answer := lines.readline()):
            raise OSError("closed")
        return answer.strip()


sql("create table if not exists orders (ref text primary key, state text)")
sql("create table if not exists shipments (order_ref text primary key)")
while sys.argv[1:] == ["worker"]:
    try:
        if ref := ask("queue.test", "pop"):
            sql("insert into shipments values (?) on conflict do nothing", ref)
    except OSError:
        time.sleep(0.1)


def handle(method, path, body):
    if method == "GET":
        return 200, {"orders": sql("select * from orders")}
    if not sql(
        "insert into orders values (?, 'pending') on conflict do nothing returning ref", body["ref"]
    ):
        return 409, {"error": "ref is taken"}
    try:
        ask("payments.test", body["ref"])
    except OSError:
        return 503, {"error": "payments are away"}
    sql("update orders set state = 'paid' where ref = ?", body["ref"])
    with contextlib.suppress(OSError):
        ask("queue.test", body["ref"])
    time.sleep(0.4)  # The worker is fast: it has shipped before the answer arrives.
    return 201, {"state": "paid"}


class Handler(BaseHTTPRequestHandler):
    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, result = handle(self.command, self.path.split("/")[1:], json.loads(body or "{}"))
        data = json.dumps(result).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    do_GET = do_POST = do_PUT = answer


ThreadingHTTPServer(("", 8000), Handler).serve_forever()
