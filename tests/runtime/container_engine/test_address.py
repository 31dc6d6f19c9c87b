"""planc finds the engine that the `docker` program finds, and reaches it over TLS and SSH."""

import json
import os
import shutil
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from planc.cli.engine_options import place_of
from planc.cli.run_options import run_parser
from planc.errors import UsageError
from planc.execution.remote.container_engine import choice
from planc.execution.remote.container_engine.choice import engine_for
from planc_runtime.backends.docker import engine_probe
from planc_runtime.container_engine.address import Address, find_engine
from planc_runtime.container_engine.connection import connect
from planc_runtime.container_engine.description import describe
from planc_runtime.container_engine.ssh_transport import ssh_command
from planc_runtime.errors import CannotRun

needs_docker = pytest.mark.skipif(not shutil.which("docker"), reason="needs the docker program")


@pytest.fixture(autouse=True)
def no_settings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for name in [each for each in os.environ if each.startswith("DOCKER_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("DOCKER_CONFIG", str(tmp_path / "docker"))


def docker(*arguments: str) -> str:
    return subprocess.run(["docker", *arguments], capture_output=True, text=True, check=True).stdout


@contextmanager
def fake_engine(tls: ssl.SSLContext | None = None, **info: object) -> Iterator[int]:
    """Serve the same document for `/version` and `/info`, and yield the port."""
    body = json.dumps({"ApiVersion": "1.43", "Version": "27.1", **info}).encode()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server.server_port
        server.shutdown()


@pytest.mark.process
@needs_docker
def test_the_current_context_yields_to_the_variables(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("one", "two"):
        docker("context", "create", name, "--docker", f"host=unix:///{name}.sock")
    docker("context", "use", "one")
    assert find_engine() == Address("unix:///one.sock")
    monkeypatch.setenv("DOCKER_CONTEXT", "two")
    assert find_engine() == Address("unix:///two.sock")
    monkeypatch.setenv("DOCKER_CONTEXT", "three")
    with pytest.raises(CannotRun, match="no Docker context `three`"):
        find_engine()
    monkeypatch.setenv("DOCKER_HOST", "unix:///host.sock")
    assert find_engine() == Address("unix:///host.sock")


@pytest.mark.parametrize(
    ("url", "is_remote"),
    [
        ("npipe:////./pipe/docker_engine", False),
        ("tcp://localhost:2375", False),
        ("ssh://core@127.0.0.1:50000/run/podman/podman.sock", False),
        ("tcp://[::1]:2375", False),
        ("tcp://docker:2376", True),
        ("tcp://localhost.example:2376", True),
        ("ssh://me@192.0.2.1", True),
    ],
)
def test_an_engine_on_another_machine_is_remote(url: str, is_remote: bool) -> None:
    assert Address(url).is_remote is is_remote


def test_a_remote_engine_is_not_contacted_without_the_option(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("DOCKER_HOST", "tcp://docker.invalid:2376")
    monkeypatch.setattr("planc.execution.remote.container_engine.choice.connect", pytest.fail)
    with pytest.raises(UsageError, match="may be shared") as refusal:
        engine_for(["docker"], "--option", is_allowed=False)
    assert "--option" in refusal.value.help


@pytest.mark.parametrize("url", ["ftp://host", "tcp://host:port", "ssh://", "ssh://me:word@host"])
def test_an_invalid_address_is_refused(url: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("DOCKER_HOST", url)
    with pytest.raises(CannotRun, match="is not valid"):
        find_engine()


@pytest.mark.process
@needs_docker
@pytest.mark.skipif(not shutil.which("openssl"), reason="needs openssl")
def test_both_sides_of_tls_are_verified(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    for folder in (tmp_path / "own", tmp_path / "other"):
        folder.mkdir()
        command = (
            "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=e "
        )
        command += "-addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem"
        subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
        shutil.copy(folder / "cert.pem", folder / "ca.pem")
    own = tmp_path / "own"
    tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=own / "ca.pem")
    tls.load_cert_chain(own / "cert.pem", own / "key.pem")
    tls.verify_mode = ssl.CERT_REQUIRED
    monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(tmp_path / "other/ca.pem"))
    with fake_engine(tls) as port:
        files = ",".join(f"{name}={own}/{name}.pem" for name in ("ca", "cert", "key"))
        docker("context", "create", "tls", "--docker", f"host=tcp://127.0.0.1:{port},{files}")
        monkeypatch.setenv("DOCKER_CONTEXT", "tls")
        assert engine_probe.probe()["carries"]
        monkeypatch.setenv("DOCKER_HOST", f"tcp://127.0.0.1:{port}")
        monkeypatch.setenv("DOCKER_TLS_VERIFY", "1")
        monkeypatch.setenv("DOCKER_CERT_PATH", str(own))
        assert engine_probe.probe()["carries"]
        monkeypatch.setenv("DOCKER_CERT_PATH", str(tmp_path / "other"))
        assert "certificate verify failed" in engine_probe.probe()["missing"]


def test_the_words_of_an_ssh_address_stay_words() -> None:
    command = ssh_command("ssh://me@-oProxyCommand=x:2222/a b;c")
    assert command[-7:-1] == ["-l", "me", "-p", "2222", "--", "-oproxycommand=x"]
    assert command[-1] == "docker --host 'unix:///a b;c' system dial-stdio"


@pytest.mark.process
@needs_docker
def test_an_engine_is_reached_through_ssh(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with fake_engine() as port:
        (ssh := tmp_path / "ssh").write_text(
            "#!/bin/sh\nfor last; do :; done\n"
            f'DOCKER_HOST=tcp://127.0.0.1:{port} exec sh -c "$last"\n'
        )
        ssh.chmod(0o755)
        monkeypatch.setenv("PATH", f"{tmp_path}{os.pathsep}{os.environ['PATH']}")
        monkeypatch.setenv("DOCKER_HOST", "ssh://me@localhost")
        assert engine_probe.status(engine_probe.probe()).startswith(
            "available: in a container on Docker 27.1 at ssh://me@localhost"
        )


@pytest.mark.parametrize(
    ("info", "sockets"),
    [
        (
            {"OperatingSystem": "Docker Desktop"},
            ["/var/run/docker.sock.raw", "/var/run/docker.sock"],
        ),
        ({"OperatingSystem": "Ubuntu"}, ["/var/run/docker.sock"]),
        ({"SecurityOptions": ["name=rootless"]}, ["/run/user/1000/docker.sock"]),
    ],
)
def test_the_runner_looks_for_the_socket_on_the_engines_host(
    info: dict[str, object], sockets: list[str]
) -> None:
    with (
        fake_engine(**info) as port,
        closing(connect(at := Address(f"tcp://127.0.0.1:{port}"))) as client,
    ):
        assert describe(client, at).own_sockets() == sockets


@pytest.mark.parametrize(
    ("info", "words"),
    [
        ({"OSType": "windows"}, "fix: choose `Switch to Linux containers`"),
        (
            {"CgroupDriver": "none"},
            "missing pause, throttle_cpu (a rootless engine needs cgroups v2",
        ),
    ],
)
def test_the_doctor_says_what_an_engine_lacks(
    info: dict[str, object], words: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    with fake_engine(**info) as port:
        monkeypatch.setenv("DOCKER_HOST", f"tcp://127.0.0.1:{port}")
        assert words in engine_probe.status(engine_probe.probe())


def test_the_option_lets_a_run_look_for_a_remote_engine(monkeypatch: pytest.MonkeyPatch) -> None:
    def unreachable(address: Address) -> None:
        raise CannotRun("it does not answer")

    monkeypatch.setenv("DOCKER_HOST", "tcp://engine.invalid:2375")
    monkeypatch.setattr(choice, "connect", unreachable)

    with pytest.raises(UsageError, match="another machine"):
        place_of(run_parser().read([]), ["docker"])
    assert not place_of(run_parser().read(["--allow-remote-engine"]), ["docker"]).is_in_container
