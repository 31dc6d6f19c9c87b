"""Cases in which a queue loses or delays a job."""

import subprocess
import threading
import time

from tests.benchmarks.real_bugs.other_bugs.support import Proxy, free_port, kill, within, works
from tests.benchmarks.real_bugs.reproduction import HOST


class Queue:
    """An application with jobs, whose worker reaches Redis through a proxy."""

    def __init__(self, site, pair):
        self._redis, self._web, self._acknowledged = free_port(), free_port(), set()
        self.proxy = Proxy(self._redis)
        port, web = self.proxy.port, f"{HOST}:{self._web}"
        if pair == "celery":
            site.install(pair, {"broker:6379": f"{HOST}:{port}", '"broker"': f'"{HOST}", {port}'})
            site.module("app", web, CELERY_BROKER_URL=f"redis://{HOST}:{self._redis}/0")
            self._start = lambda: site.module("celery", "-A", "app", "worker", "-c", 1)
        elif pair == "rq":
            site.install(pair, {'"broker"': f'"{HOST}", {self._redis}'})
            site.module("app", web)
            self._start = lambda: site.module("rq.cli", "worker", "--url", f"redis://{HOST}:{port}")
        else:
            changes = {'"broker"': f'"{HOST}", port: {port}', "./server": "server"}
            site.install(pair, changes, "app.js")
            path = f"{site.lib}:{site.lib}/node_modules"
            self._start = lambda: site.start("node", "app.js", web, NODE_PATH=path)
        site.start("redis-server", "--bind", HOST, "--port", self._redis)
        self._worker = self._start()
        assert within(60, self.submit)
        assert within(60, self.is_done)

    def submit(self):
        name = str(time.monotonic_ns())
        self._acknowledged.update([name] if works(self._web, "/submit", name) else [])
        return name in self._acknowledged

    def is_done(self):
        command = ["redis-cli", "-h", HOST, "-p", str(self._redis), "smembers", "done"]
        return self._acknowledged <= set(subprocess.check_output(command, text=True).split())

    def survives_crash_before(self, command):
        """The wait outlasts the timeouts after which these packages look for abandoned jobs."""
        time.sleep(2)
        self.proxy.trap = command
        assert self.submit()
        assert self.proxy.trapped.wait(30)
        kill(self._worker)
        self.proxy.trap = None
        self._worker = self._start()
        assert within(60, self.submit)
        return within(150, self.is_done)


def celery_silence(site):
    """A worker waits for a reply on a connection that the broker has forgotten."""
    queue = Queue(site, "celery")
    queue.proxy.silent, queue.proxy.resets_senders = set(queue.proxy.sockets), True
    time.sleep(2)
    assert within(10, queue.submit)
    return within(30, queue.is_done)


def celery_lost_reply(site):
    """A job is lost if its connection ends after the broker has handed it out."""
    queue = Queue(site, "celery")
    proxy = queue.proxy
    proxy.silent = set(proxy.sockets[1::2])
    threading.Timer(0.5, proxy.close, [[*proxy.sockets]]).start()
    for _ in range(3):
        queue.submit()
    return within(30, queue.is_done)


def celery_crash(site):
    """A job is lost if the worker dies between taking it and recording it as unacknowledged."""
    return Queue(site, "celery").survives_crash_before(b"ZADD")


def rq_crash(site):
    """A job is not run again if the worker dies after taking it."""
    return Queue(site, "rq").survives_crash_before(b"HGETALL")


def bullmq_crash(site):
    """The job of a dead worker runs again only when its lock has expired."""
    return Queue(site, "bullmq").survives_crash_before(b"sadd")
