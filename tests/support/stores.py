"""Real database servers for tests. They listen only on a Unix socket or on loopback."""

import getpass
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest

HOST = f"127.1.{os.getpid() >> 8 & 255}.{os.getpid() & 127 | 128}"
"""A loopback address of this process, so that no other test takes a port that was found free."""


def program(name: str) -> str:
    """Return the path of a server. Skip the test if it is not installed."""
    folders = [
        *os.get_exec_path(),
        "/usr/sbin",
        *map(str, Path("/usr/lib/postgresql").glob("*/bin")),
    ]
    found = shutil.which(name, path=os.pathsep.join(folders))
    if found is None:
        if os.environ.get("PLANC_REQUIRE_SYSTEMS") == "1":
            pytest.fail(f"{name} is not installed: run .ci/systems")
        pytest.skip(f"{name} is not installed")
    return found


@contextmanager
def _folder(owner: str) -> Iterator[tuple[str, str | None]]:
    """Yield a folder and the user that runs the server there: databases refuse to run as root."""
    user = owner if os.geteuid() == 0 else None
    with tempfile.TemporaryDirectory() as folder:
        if user is not None:
            shutil.chown(folder, user)
        yield folder, user


@contextmanager
def _running(
    argv: Sequence[str], ready: str, stop: int = signal.SIGKILL, **options: Any
) -> Iterator[subprocess.Popen[str]]:
    """Start a server, and wait for a line of its log."""
    process = subprocess.Popen(
        argv, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options
    )
    with process:
        try:
            assert process.stdout is not None
            log = []
            for line in process.stdout:
                log.append(line)
                if ready in line:
                    break
            else:
                pytest.fail(f"{argv[0]} did not start:\n{''.join(log)}")
            yield process
        finally:
            process.send_signal(stop)


@contextmanager
def postgres() -> Iterator[dict[str, Any]]:
    """Yield the arguments by which psycopg connects to a new server."""
    initdb, server = program("initdb"), program("postgres")
    with _folder("postgres") as (folder, user):
        data = ["-D", f"{folder}/data"]
        setup = [initdb, *data, "-U", "postgres", "-A", "trust", "--no-sync", "-E", "UTF8"]
        subprocess.run(
            [*setup, "--no-locale"], user=user, cwd=folder, check=True, capture_output=True
        )
        # Errors are not logged, because nobody reads the pipe once the server is ready.
        quiet = ["-c", "log_min_messages=log", "-c", "log_min_error_statement=panic"]
        argv = [server, *data, "-F", "-h", "", "-k", folder, "-c", "deadlock_timeout=50ms", *quiet]
        with _running(argv, "ready to accept", signal.SIGQUIT, user=user, cwd=folder):
            yield {"host": folder, "user": "postgres"}


@contextmanager
def mariadb() -> Iterator[dict[str, Any]]:
    """Yield the arguments by which PyMySQL connects to a new server."""
    install, server = program("mariadb-install-db"), program("mariadbd")
    with _folder("mysql") as (folder, user):
        common = ["--no-defaults", f"--datadir={folder}/data", "--innodb-log-file-size=4M"]
        common += ["--innodb-flush-log-at-trx-commit=0", "--debug-no-sync"]
        setup = [
            install,
            *common,
            "--auth-root-authentication-method=normal",
            "--skip-name-resolve",
        ]
        environment = {**os.environ, "USER": user or getpass.getuser()}
        subprocess.run(
            setup, user=user, cwd=folder, env=environment, check=True, capture_output=True
        )
        argv = [
            server,
            *common,
            "--skip-networking",
            f"--socket={folder}/socket",
            "--log-warnings=0",
        ]
        with _running(argv, "ready for connections", user=user, cwd=folder):
            yield {"unix_socket": f"{folder}/socket", "user": "root", "database": "test"}


@contextmanager
def redis_servers(count: int, *options: str) -> Iterator[dict[int, subprocess.Popen[str]]]:
    """Yield new Redis servers on HOST by their ports."""
    server = program("redis-server")
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        servers = {}
        for port in _free_ports(count):
            argv = [server, "--port", str(port), "--bind", HOST, "--save", "", *options]
            argv += ["--protected-mode", "no", "--cluster-announce-ip", HOST]
            (home := Path(folder, str(port))).mkdir()
            servers[port] = stack.enter_context(_running(argv, "Ready to accept", cwd=home))
        yield servers


def _free_ports(count: int) -> list[int]:
    """Return ports that are free together with their cluster bus port, 10000 above."""
    found: list[int] = []
    for port in range(7000, 7200):
        with socket.socket() as client, socket.socket() as bus:
            try:
                client.bind((HOST, port))
                bus.bind((HOST, port + 10000))
            except OSError:
                continue
        found.append(port)
        if len(found) == count:
            return found
    raise OSError(f"no {count} free ports on {HOST}")
