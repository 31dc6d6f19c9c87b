"""Confirms without planc what hunts have found in the fixed versions of some pairs.

    python -m tests.benchmarks.real_bugs.other_bugs [NAME ...]

Each case runs a pair's application on the loopback interface, first without its fault.
"""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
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


def load(port, seconds):
    with ThreadPoolExecutor(16) as pool:
        for _ in range(seconds):
            pool.map(works, [port] * 5)
            time.sleep(1)


class Proxy:
    """Forwards connections. Those in `silent` stay open and carry nothing."""

    def __init__(self, target):
        self._listener = socket.create_server((HOST, 0))
        self.port, self.sockets, self.silent = self._listener.getsockname()[1], [], set()
        self.resets_senders = False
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

    def install(self, pair, replacements):
        self.lib = INSTALLED / f"{pair}-fixed"
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        text = (self.lib / "app.py").read_text()
        for old, new in replacements.items():
            assert old in text
            text = text.replace(old, new)
        (self.folder / "app.py").write_text(text)

    def start(self, *command, **variables):
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        env = {"PATH": os.environ["PATH"], "PYTHONPATH": str(self.lib), **variables}
        process = subprocess.Popen(
            [*map(str, command)], cwd=self.folder, env=env, process_group=0, **quiet
        )
        self.enter_context(process)
        self.callback(os.killpg, process.pid, signal.SIGKILL)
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
    dependency.send_signal(signal.SIGSTOP)
    load(web, 6)
    dependency.send_signal(signal.SIGCONT)
    return within(15, lambda: works(web))


def uvicorn_workers(site):
    """The release that stops on SIGTERM does not yet replace dead workers."""
    site.install("uvicorn-shutdown", {})
    server = site.uvicorn("app", web := free_port(), "--workers", 2)
    for child in Path(f"/proc/{server.pid}/task/{server.pid}/children").read_text().split():
        os.kill(int(child), signal.SIGKILL)
    return within(15, lambda: works(web))


def celery(site):
    """Return the worker's proxy, a function that submits a job, and a check that all are done."""
    redis, web, acknowledged = free_port(), free_port(), set()
    proxy = Proxy(redis)
    site.install(
        "celery", {"broker:6379": f"{HOST}:{proxy.port}", '"broker"': f'"{HOST}", {proxy.port}'}
    )
    site.start("redis-server", "--bind", HOST, "--port", redis)
    site.module("app", f"{HOST}:{web}", CELERY_BROKER_URL=f"redis://{HOST}:{redis}/0")
    site.module("celery", "-A", "app", "worker", "-c", 1)

    def submit():
        name = str(time.monotonic_ns())
        acknowledged.update([name] if works(web, "/submit", name) else [])
        return name in acknowledged

    def is_done():
        command = ["redis-cli", "-h", HOST, "-p", str(redis), "smembers", "done"]
        return acknowledged <= set(subprocess.check_output(command, text=True).split())

    assert within(60, submit)
    assert within(60, is_done)
    return proxy, submit, is_done


def celery_silence(site):
    """A worker waits for a reply on a connection that the broker has forgotten."""
    proxy, submit, is_done = celery(site)
    proxy.silent, proxy.resets_senders = set(proxy.sockets), True
    time.sleep(2)
    assert within(10, submit)
    return within(30, is_done)


def celery_lost_reply(site):
    """A job is lost if its connection ends after the broker has handed it out."""
    proxy, submit, is_done = celery(site)
    proxy.silent = set(proxy.sockets[1::2])
    threading.Timer(0.5, proxy.close, [[*proxy.sockets]]).start()
    for _ in range(3):
        submit()
    return within(30, is_done)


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


CASES = (httpcore_stall, sqlalchemy_orphans, uvicorn_workers, celery_silence, celery_lost_reply)

if __name__ == "__main__":
    for case in (each for each in CASES if each.__name__ in (sys.argv[1:] or [each.__name__])):
        with Site() as new_site:
            print(f"{case.__name__}: {'recovered' if case(new_site) else 'confirmed'}", flush=True)
