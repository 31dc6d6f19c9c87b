"""A tiny JSON-over-HTTP frame for the services. MODE=bug or MODE=fix picks the variant."""

import contextlib
import http.client
import json
import os
import queue
import re
import sys
import traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUG = os.environ.get("MODE", "bug") == "bug"
ROUTES = []


class Refuse(Exception):
    pass


def log(*words):
    print(*words, file=sys.stderr, flush=True)


def route(method, path):
    def add(f):
        ROUTES.append((method, re.compile(re.sub(r"{\w+}", "([^/]+)", path) + "$"), f))
        return f

    return add


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    wbufsize = -1

    def handle_any(self):
        raw = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        status, answer = 404, {"error": "no such route"}
        for method, pattern, f in ROUTES:
            found = pattern.match(self.path.split("?")[0])
            if found and method == self.command:
                try:
                    status, answer = f(json.loads(raw) if raw else {}, *found.groups())
                except Refuse as e:
                    status, answer = e.args[0], {"error": e.args[1]}
                except (KeyError, ValueError, TypeError) as e:
                    status, answer = 400, {"error": f"bad request: {e}"}
                except Exception:
                    log(traceback.format_exc(limit=-1))
                    status, answer = 500, {"error": "internal error"}
        out = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(out)))
        self.end_headers()
        self.wfile.write(out)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = handle_any

    def log_message(self, *args):
        pass


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, request, address):
        pass


def serve(port=None):
    route("GET", "/health")(lambda body: (200, {"ok": True}))
    Server(
        (os.environ.get("HOST", "127.0.0.1"), int(port or os.environ["PORT"])), Handler
    ).serve_forever()


def call(address, method, path, body=None, timeout=1.0):
    conn = http.client.HTTPConnection(address, timeout=timeout)
    try:
        conn.request(
            method,
            path,
            None if body is None else json.dumps(body),
            {"Content-Type": "application/json"},
        )
        reply = conn.getresponse()
        return reply.status, json.loads(reply.read())
    finally:
        conn.close()


IDLE = queue.LifoQueue()


@contextlib.contextmanager
def postgres():
    """A pooled autocommit connection, tested before use."""
    # The services on SQLite share this file, and have no such package.
    import psycopg  # noqa: PLC0415
    from psycopg.rows import dict_row  # noqa: PLC0415

    conn = None
    while conn is None:
        try:
            conn = IDLE.get_nowait()
            conn.execute("")
        except queue.Empty:
            conn = psycopg.connect(
                os.environ["DATABASE_URL"], autocommit=True, row_factory=dict_row, connect_timeout=3
            )
        except psycopg.Error:
            conn.close()
            conn = None
    try:
        yield conn
    finally:
        if not conn.closed:
            IDLE.put(conn)


def redis_client(timeout=1.0):
    # The services on SQLite share this file, and have no such package.
    import redis  # noqa: PLC0415
    from redis.backoff import NoBackoff  # noqa: PLC0415
    from redis.retry import Retry  # noqa: PLC0415

    return redis.Redis.from_url(
        os.environ["REDIS_URL"],
        decode_responses=True,
        socket_timeout=timeout,
        socket_connect_timeout=timeout,
        retry=Retry(NoBackoff(), 0),
        protocol=2,
    )
