"""The bundled libraries attach to real servers that are already running."""

import os
import select
import shutil
import signal
import socket
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest

from .conftest import NAMED, UNNAMED, Project, free_port
from .test_hooks import wait_until

pytestmark = [pytest.mark.system, pytest.mark.nightly]

LINEARIZABLE = "expect history is linearizable; expect no acknowledged write is lost"
SERVERS = {
    "etcd": (
        "etcd --listen-client-urls http://{ip}:{port} --advertise-client-urls http://{ip}:{port} "
        "--listen-peer-urls http://{ip}:{other}",
        "replicas 1",
        LINEARIZABLE,
    ),
    "redis": ("redis-server --bind {ip} --port {port} --requirepass s3cret", "", LINEARIZABLE),
    "nats": (
        "nats-server -a {ip} -p {port} -m {other} -js -sd data",
        "replicas 1; ports monitor {other}",
        "expect no acknowledged write is lost",
    ),
}


def start(project: Project, command: str) -> None:
    name, *arguments = command.split()
    program = shutil.which(name) or shutil.which(name, path=str(Path(sys.executable).parent))
    if program is None:
        pytest.skip(f"{name} is not installed")
    project.start(program, *arguments, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def write(library: str, settings: str, body: str, cluster: str = "") -> None:
    Path("plans/it.plan").write_text(
        f'plan "It"\nuse "planc/{library}"\nextend {cluster or library}_nodes {{; {settings}; }}\n'
        f'scenario "it" {{; {body}; }}\n'.replace("; ", "\n ")
    )


@pytest.mark.parametrize("library", SERVERS)
def test_a_second_run_passes(
    empty_project: Project, library: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("REDIS_PASSWORD", "s3cret")
    command, settings, checks = SERVERS[library]
    names = {"ip": NAMED, "port": free_port(), "other": free_port()}
    start(empty_project, command.format(**names))
    settings = f'addresses "{{ip}}:{{port}}"; {settings}'.format(**names)
    write(library, settings, f"run {library}_load for 2s; {checks}")
    for _ in range(2):
        summary = empty_project.run()
        assert summary.verdict == "passed", summary.because
    files = (each for each in Path("reports").rglob("*") if each.is_file())
    assert not [each for each in files if b"s3cret" in each.read_bytes()]


def test_a_second_run_passes_on_postgres(empty_project: Project) -> None:
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"), default=None)
    if programs is None:
        pytest.skip("postgres is not installed")
    data, port = empty_project.stack.enter_context(TemporaryDirectory()), free_port()
    user = "postgres" if os.geteuid() == 0 else None
    if user:
        shutil.chown(data, user)
    settings: dict[str, Any] = {"user": user, "cwd": data, "stdout": subprocess.DEVNULL}
    initdb = (programs / "initdb", "-D", data, "-U", "postgres", "-A", "trust", "--no-sync")
    subprocess.run(initdb, check=True, **settings)
    argv = (programs / "postgres", "-D", data, "-h", NAMED, "-p", port, "-k", data)
    server = empty_project.start(*argv, **settings)
    empty_project.stack.callback(server.wait)
    empty_project.stack.callback(server.send_signal, signal.SIGINT)
    lists = (
        "}; workload txns on postgres_nodes {; client lists; clients 2; mix txn 100%; operations 50"
    )
    body = "run postgres_load for 1s; run txns; expect history of postgres_load is linearizable; "
    body += "expect history of txns is read-committed"
    write("postgres", f'addresses "{NAMED}:{port}"; {lists}', body)
    for _ in range(2):
        summary = empty_project.run()
        assert summary.verdict == "passed", summary.because


def test_a_redis_cluster_cannot_send_the_client_to_another_host(empty_project: Project) -> None:
    """The only primary announces an address that the command line does not name."""
    port = free_port()
    with socket.create_server((UNNAMED, port)) as other:
        options = (
            f"--cluster-enabled yes --cluster-port {free_port()} --cluster-announce-ip {UNNAMED}"
        )
        start(empty_project, f"redis-server --bind {NAMED} --port {port} {options}")
        cli = ("redis-cli", "-h", NAMED, "-p", str(port), "cluster")
        slots = (*cli, "addslotsrange", "0", "16383")
        wait_until(lambda: b"OK" in subprocess.run(slots, capture_output=True, check=False).stdout)
        settings = f'replicas 1; addresses "{NAMED}:{port}"'
        write("redis", settings, f"run shard_load for 1s; {LINEARIZABLE}", "shard")
        summary = empty_project.run()
        assert summary.workloads[0].operations
        assert not select.select([other], [], [], 0)[0]
