"""A service mesh over Redis Streams, in which agents process the tasks that an HTTP API accepts.

`agent` and `api` are the two programs, and `tasks` is their shared Redis access. `embedded` is a
Python substitute for Redis.
"""
