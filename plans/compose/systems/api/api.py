"""HTTP API for orders and prices, on PostgreSQL and Redis. Variables enable its planted bugs."""

import json
import os
import signal
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from queue import Empty, Queue

import psycopg
from redis import Redis, RedisError
from redis.backoff import NoBackoff
from redis.retry import Retry

NO_OUTBOX = "NO_OUTBOX" in os.environ
STALE_CACHE = "STALE_CACHE" in os.environ
NEVER_RECONNECT = "NEVER_RECONNECT" in os.environ

# One statement is one transaction. A repeated request gets the order that it created before.
INSERT_ORDER = """
    with placed as (
        insert into orders (request, item) values (%s, %s)
        on conflict (request) do update set request = excluded.request returning id
    ), queued as (
        insert into outbox select id from placed where %s on conflict do nothing
    ) select id from placed"""
UPSERT_PRICE = """
    insert into prices values (%s, %s, 1) on conflict (sku)
    do update set cents = excluded.cents, version = prices.version + 1 returning version"""


class Pool:
    """A fixed number of database connections, which are replaced when they break."""

    def __init__(self, size):
        self.idle = Queue()
        for _ in range(size):
            self.idle.put(self.connect())

    def connect(self):
        url = os.environ["DATABASE_URL"]
        return psycopg.connect(url, autocommit=True, connect_timeout=2, tcp_user_timeout=2000)

    def row(self, statement, *parameters):
        connection = self.idle.get(timeout=1)
        try:
            if connection.closed and not NEVER_RECONNECT:
                connection = self.connect()
            return connection.execute(statement, parameters).fetchone()
        finally:
            self.idle.put(connection)


def place_order(key, item):
    (order,) = pool.row(INSERT_ORDER, key, item, not NO_OUTBOX)
    if NO_OUTBOX:
        with suppress(RedisError):
            cache.rpush("orders", order)
    return 201, {"id": order}


def read_order(order):
    statement = "select o.item, s is not null from orders o left join shipments s on order_id = id"
    row = pool.row(f"{statement} where id = %s", order)
    return (200, {"item": row[0], "shipped": row[1]}) if row else (404, {})


def write_price(sku, cents):
    pool.row(UPSERT_PRICE, sku, cents)
    if STALE_CACHE:
        with suppress(RedisError):
            cache.delete(f"price:{sku}")
    return 200, {}


def read_price(sku):
    """An entry is named after its version, so a lost invalidation cannot leave it stale."""
    row = pool.row("select version from prices where sku = %s", sku)
    if row is None:
        return 404, {}
    with suppress(RedisError):
        if cached := cache.get(entry(sku, row[0])):
            return 200, {"cents": int(cached)}
    cents, version = pool.row("select cents, version from prices where sku = %s", sku)
    with suppress(RedisError):
        cache.set(entry(sku, version), cents, ex=600)
    return 200, {"cents": cents}


def entry(sku, version):
    return f"price:{sku}" if STALE_CACHE else f"price:{sku}:{version}"


class Handler(BaseHTTPRequestHandler):
    def route(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        match self.command, *self.path.strip("/").split("/"):
            case "GET", "health":
                return 200, {"database": pool.row("select true")[0]}
            case "POST", "orders":
                return place_order(self.headers["Idempotency-Key"], str(body["item"]))
            case "GET", "orders", order:
                return read_order(int(order))
            case "PUT", "prices", sku:
                return write_price(sku, int(body["cents"]))
            case "GET", "prices", sku:
                return read_price(sku)
        return 404, {}

    def respond(self):
        try:
            status, answer = self.route()
        except (KeyError, TypeError, ValueError) as error:
            status, answer = 400, {"error": repr(error)}
        except (psycopg.Error, Empty) as error:
            print(f"{self.command} {self.path}: {error!r}")
            status, answer = 503, {"error": "the database is unavailable"}
        with suppress(ConnectionError):
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    do_GET = do_POST = do_PUT = respond


class Server(ThreadingHTTPServer):
    request_queue_size = 128


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
pool = Pool(3)
cache = Redis.from_url(
    os.environ["REDIS_URL"],
    socket_timeout=0.2,
    socket_connect_timeout=0.2,
    retry=Retry(NoBackoff(), 0),
)
Server(("", 8000), Handler).serve_forever()
