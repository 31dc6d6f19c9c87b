"""Pays an order. With NEW_KEY=true, each attempt sends another idempotency key to the provider."""

import os
import sys
import uuid

from web import send, serve, sql


def answer(method, path, body):
    if method == "GET":
        return 200, sql("select * from orders")
    if not sql("update orders set state = 'paying' where state != 'paid' returning id"):
        return 409, {"error": "it is paid"}
    key = str(uuid.uuid4()) if os.environ["NEW_KEY"] == "true" else "order-1"
    send(os.environ["PAYMENTS"] + "/charges", {"order": 1}, {"Idempotency-Key": key})
    if not sql("update orders set state = 'paid' where state != 'paid' returning id"):
        return 409, {"error": "it is paid"}
    return 200, {"paid": True}


sql("create table if not exists orders (id integer primary key, state)")
sql("insert or ignore into orders values (1, 'new')")
serve(sys.argv[1], 8000, answer)
