"""Kinto behind a cache of single records. A write ignores it if the invalidation fails."""

import contextlib
import os
import re
import threading

import redis
from pyramid.paster import get_app
from redis.backoff import NoBackoff
from redis.retry import Retry
from webob import Response
from webob.dec import wsgify

kinto = get_app(os.environ["KINTO_INI"], options={"http_port": "8888"})
cache = redis.Redis("cache", socket_timeout=2, retry=Retry(NoBackoff(), 0))
# Without these, a slow read could fill the cache after a write, with no fault at all.
locks = [threading.Lock() for _ in range(64)]


@wsgify
def application(request):
    if not re.search("/records/[^/]+$", request.path):
        return request.get_response(kinto)
    with locks[hash(request.path) % len(locks)]:
        return read(request) if request.method == "GET" else write(request)


def read(request):
    with contextlib.suppress(redis.RedisError):
        if body := cache.get(request.path):
            return Response(body, content_type="application/json")
    response = request.get_response(kinto)
    if response.status_code == 200:
        with contextlib.suppress(redis.RedisError):
            cache.set(request.path, response.body, ex=3600)
    return response


def write(request):
    response = request.get_response(kinto)
    with contextlib.suppress(redis.RedisError):
        cache.delete(request.path)
    return response
