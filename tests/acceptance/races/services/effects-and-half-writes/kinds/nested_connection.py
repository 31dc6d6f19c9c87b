"""An order reads its price on a second connection, from the pool that has given it the first.

Each wait for the pool has a time limit, so the service recovers by itself.
The healthy twin: the second connection comes from a pool of its own.
"""

import threading
from contextlib import contextmanager

from web import BUGGY, Refuse, borrow, listing, route

TABLES = {"orders": "price int"}
PLACES = threading.Semaphore(8)
SECOND_PLACES = PLACES if BUGGY else threading.Semaphore(8)


@contextmanager
def place_in(pool):
    if not pool.acquire(timeout=4):
        raise Refuse(503, "no free connection")
    try:
        yield
    finally:
        pool.release()


@route("POST /orders")
def order(db):
    with place_in(PLACES), db.tx():
        with place_in(SECOND_PLACES), borrow() as second:
            price = second.one("select 12")
        db("insert into orders (price) values (?)", price)


listing("GET /orders", "select price from orders order by id")
