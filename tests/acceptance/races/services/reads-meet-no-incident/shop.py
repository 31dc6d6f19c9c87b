"""With LEAK=true, a read that cannot reach the cache never returns its place in a pool of three."""

import os
import sys
import threading

from web import send, serve, sql

pool, leaks = threading.Semaphore(3), os.environ["LEAK"] == "true"


def answer(method, path, body):
    if path != "/products":
        return 200, "up"
    if not pool.acquire(timeout=1):
        return 503, {"error": "no free connection"}
    if method == "POST":
        result = 201, sql("insert into products (name) values (?) returning *", body["name"])[0]
    else:
        result = 200, sql("select * from products")
    try:
        send(os.environ["CACHE"], result[1], timeout=0.3)
    except OSError:
        if leaks and method == "GET":
            return result
    pool.release()
    return result


sql("create table if not exists products (id integer primary key, name)")
serve(sys.argv[1], 8000, answer)
