"""Processes, probes and a proxy that the cases share."""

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
JAVA_APP = ("java", "-XX:TieredStopAtLevel=1", "-cp", "{lib}:{lib}/*", "App", "{address}")
PYTHON_APP = ("{lib}/bin/python", "{lib}/app.py", "{address}")


def output(*command):
    return subprocess.check_output([*map(str, command)], text=True)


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


def load(port, seconds, path="/", rate=5):
    with ThreadPoolExecutor(16) as pool:
        for _ in range(seconds):
            pool.map(works, [port] * rate, [path] * rate)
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
    """The working directory, processes and mounts of one case."""

    def __init__(self, version):
        super().__init__()
        self.version = version
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        os.chdir(self.folder)

    def use(self, pair):
        self.lib = INSTALLED / f"{pair}-{self.version}"
        os.environ["LIB"] = str(self.lib)

    def install(self, pair, replacements, file="app.py"):
        """Copy an application, with loopback addresses in place of the names of its clusters."""
        self.use(pair)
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

    def postgres(self, port):
        programs = max(Path("/usr/lib/postgresql").glob("*/bin"))
        self.folder.chmod(0o777)
        # PostgreSQL refuses to run as root.
        user = (
            []
            if os.getuid()
            else ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        )
        initdb = [*user, programs / "initdb", "-N", "-U", "postgres", "data"]
        subprocess.run(initdb, cwd=self.folder, capture_output=True, check=True)
        self.start(*user, programs / "postgres", "-D", "data", "-h", HOST, "-p", port, "-k", "")
        probe = [programs / "pg_isready", "-q", "-h", HOST, "-p", str(port)]
        assert within(30, lambda: not subprocess.run(probe).returncode)

    def mount(self, *arguments):
        output("mount", *arguments)
        self.callback(output, "umount", "--lazy", arguments[-1])
