"""Confirms without planc what hunts have found in the fixed and current versions of some pairs.

    python -m tests.benchmarks.real_bugs.other_bugs fixed|current [NAME ...]

Each case runs a pair's application on the loopback interface, first without its fault.
"""

from __future__ import annotations

import argparse
import os
import signal
import socket
import subprocess
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path

from tests.benchmarks.real_bugs.reproduction import HOST

INSTALLED = Path.home() / ".cache/planc-real-bugs"


def free_port():
    with socket.create_server((HOST, 0)) as probe:
        return probe.getsockname()[1]


def works(port, path="/", body=None):
    with closing(HTTPConnection(HOST, port, timeout=2)) as link, suppress(OSError, HTTPException):
        link.request("POST" if body else "GET", path, body)
        response = link.getresponse()
        response.read()
        return response.status == 200
    return False


def within(seconds, condition):
    deadline = time.monotonic() + seconds
    while not (holds := condition()) and time.monotonic() < deadline:
        time.sleep(0.2)
    return holds


def kill(process):
    with suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)


def load(port, seconds):
    with ThreadPoolExecutor(16) as pool:
        for _ in range(seconds):
            pool.map(works, [port] * 5)
            time.sleep(1)


class Proxy:
    """Forwards connections. Those in `silent` stay open and carry nothing.

    A connection falls silent when its client sends the bytes in `trap`.
    """

    def __init__(self, target):
        self._listener = socket.create_server((HOST, 0))
        self.port, self.sockets, self.silent = self._listener.getsockname()[1], [], set()
        self.resets_senders = False
        self.trap, self.trapped = None, threading.Event()
        threading.Thread(target=self._accept, args=(target,), daemon=True).start()

    def _accept(self, target):
        while True:
            pair = self._listener.accept()[0], socket.create_connection((HOST, target))
            self.sockets += pair
            for ends in (pair, pair[::-1]):
                threading.Thread(target=self._pump, args=(*ends, ends is pair), daemon=True).start()

    def _pump(self, source, sink, is_from_client):
        with suppress(OSError):
            while data := source.recv(65536):
                if is_from_client and self.trap and self.trap in data:
                    self.silent.add(source)
                    self.trapped.set()
                if source not in self.silent:
                    sink.sendall(data)
                elif self.resets_senders and is_from_client:
                    break
        self.close([source] if source in self.silent else [source, sink])

    @staticmethod
    def close(sockets):
        for each in sockets:
            with suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)


class Site(ExitStack):
    """A copy of an application, with loopback addresses in place of the names of its clusters."""

    def __init__(self, version):
        super().__init__()
        self.version = version

    def install(self, pair, replacements, file="app.py"):
        self.lib = INSTALLED / f"{pair}-{self.version}"
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        text = (self.lib / file).read_text()
        for old, new in replacements.items():
            assert old in text
            text = text.replace(old, new)
        (self.folder / file).write_text(text)

    def start(self, *command, **variables):
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        env = {"PATH": os.environ["PATH"], "PYTHONPATH": str(self.lib), **variables}
        process = subprocess.Popen(
            [*map(str, command)], cwd=self.folder, env=env, process_group=0, **quiet
        )
        self.enter_context(process)
        self.callback(kill, process)
        return process

    def module(self, *arguments, **variables):
        return self.start(self.lib / "bin/python", "-m", *arguments, **variables)

    def uvicorn(self, name, port, *options):
        process = self.module("uvicorn", f"app:{name}", "--port", port, *options)
        assert within(60, lambda: works(port) or works(port, "/price"))
        return process


def httpcore_stall(site):
    """Requests that are cancelled while their dependency stalls drain the pool."""
    prices, web = free_port(), free_port()
    site.install("httpcore", {"prices:8000": f"{HOST}:{prices}"})
    dependency = site.uvicorn("prices", prices)
    site.uvicorn("app", web)
    load(web, 6)
    assert within(15, lambda: works(web))
    # A connection leaks only if its request is cancelled at one step.
    for _ in range(5):
        dependency.send_signal(signal.SIGSTOP)
        load(web, 6)
        dependency.send_signal(signal.SIGCONT)
        load(web, 2)
    return within(15, lambda: works(web))


def uvicorn_workers(site):
    """The release that stops on SIGTERM does not yet replace dead workers."""
    site.install("uvicorn-shutdown", {})
    server = site.uvicorn("app", web := free_port(), "--workers", 2)
    for child in Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text().split():
        os.kill(int(child), signal.SIGKILL)
    return within(15, lambda: works(web))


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


def sqlalchemy_orphans(site):
    """The pool replaces silent connections, whose sessions PostgreSQL keeps."""
    db, web = free_port(), free_port()
    proxy, programs = Proxy(db), max(Path("/usr/lib/postgresql").glob("*/bin"))
    site.install("sqlalchemy", {"@db/": f"@{HOST}:{proxy.port}/"})
    site.folder.chmod(0o777)
    # PostgreSQL refuses to run as root.
    user = [] if os.getuid() else ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
    initdb = [*user, programs / "initdb", "-N", "-U", "postgres", "data"]
    subprocess.run(initdb, cwd=site.folder, capture_output=True, check=True)
    site.start(*user, programs / "postgres", "-D", "data", "-h", HOST, "-p", db, "-k", "")
    query = "select count(*) from pg_stat_activity where application_name = 'app'"
    psql = ["psql", "-h", HOST, "-p", str(db), "-U", "postgres", "-Atc", query]
    assert within(30, lambda: not subprocess.run(psql, capture_output=True).returncode)
    site.uvicorn("app", web)
    load(web, 2)
    assert int(subprocess.check_output(psql)) <= 5
    for _ in range(6):
        proxy.silent = set(proxy.sockets)
        load(web, 2)
    return within(15, lambda: int(subprocess.check_output(psql)) <= 5)


BOTH = (httpcore_stall, celery_silence, celery_lost_reply)
CASES = {
    "fixed": (*BOTH, sqlalchemy_orphans, uvicorn_workers),
    "current": (*BOTH, celery_crash, rq_crash, bullmq_crash),
}

if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version", choices=CASES)
    parser.add_argument("names", nargs="*", metavar="NAME")
    options = parser.parse_args()
    for case in CASES[options.version]:
        if case.__name__ in options.names or not options.names:
            with Site(options.version) as new_site:
                result = "recovered" if case(new_site) else "confirmed"
            print(f"{case.__name__}: {result}", flush=True)
