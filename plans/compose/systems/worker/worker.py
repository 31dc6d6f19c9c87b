"""Worker that publishes the outbox to a Redis list, and ships each order that it takes from it."""

import os
import signal
import time

import psycopg
from redis import Redis, RedisError

# Redis may lose a message, so an order is published again until it has been shipped.
CLAIM = """
    update outbox set published = now()
    where published is null or published < now() - interval '2 seconds' returning order_id"""
SHIP = """
    with done as (delete from outbox where order_id = any(%(orders)s))
    insert into shipments select id, item from orders where id = any(%(orders)s)
    on conflict do nothing"""


def work(database, queue):
    while True:
        if pending := [order for (order,) in database.execute(CLAIM)]:
            queue.rpush("orders", *pending)
        if orders := queue.lpop("orders", 500):
            database.execute(SHIP, {"orders": [int(order) for order in orders]})
        else:
            time.sleep(0.2)


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
while True:
    try:
        with psycopg.connect(
            os.environ["DATABASE_URL"], autocommit=True, connect_timeout=2, tcp_user_timeout=2000
        ) as database:
            timeouts = {"socket_timeout": 1, "socket_connect_timeout": 1}
            work(database, Redis.from_url(os.environ["REDIS_URL"], **timeouts))
    except (psycopg.Error, RedisError) as error:
        print(f"reconnecting after {error!r}")
        time.sleep(0.3)
