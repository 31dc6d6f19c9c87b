"""A run reaches only the hosts that the command line names. All addresses here are loopback."""

import select
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from planc.cli.main import main
from planc_runtime.clients.tls.certificate_authority import CertificateAuthority, key_pem
from planc_vocabulary.additions import Added

from .conftest import NAMED, SERVER, UNNAMED, Project

pytestmark = [pytest.mark.process, pytest.mark.realtime]

USER_CODE = """import socket, sys, urllib.request

def follow(url):
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=30)
    except OSError:
        pass
    return True

def datagram(host, port):
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        try:
            sender.sendto(b"x", (host, port))
        except OSError:
            pass
    return True

if __name__ == "__main__":
    follow(sys.argv[1])
"""


@pytest.fixture
def unnamed() -> Iterator[tuple[socket.socket, socket.socket]]:
    """A TCP and a UDP socket on a second loopback address."""
    with socket.create_server((UNNAMED, 0)) as stream, socket.socket(type=socket.SOCK_DGRAM) as udp:
        udp.bind((UNNAMED, 0))
        yield stream, udp


def was_reached(sockets: tuple[socket.socket, ...]) -> bool:
    return bool(select.select(sockets, [], [], 0)[0])


@pytest.mark.parametrize(
    "step",
    [
        'expect http GET "http://OTHER/" fails',
        'python "user:follow"("{url(n1)}/redirect/OTHER")',
        pytest.param(
            f'exec "{sys.executable} -S plans/user.py http://OTHER/" on n1',
            marks=[pytest.mark.nightly, pytest.mark.only_on("Linux")],
        ),
        pytest.param(f'python "user:datagram"("{UNNAMED}", UDP)', marks=pytest.mark.nightly),
    ],
    ids=["step", "redirect-in-user-code", "command", "datagram"],
)
def test_another_host_is_not_reached(
    project: Project, unnamed: tuple[socket.socket, socket.socket], step: str
) -> None:
    tcp, udp = (each.getsockname()[1] for each in unnamed)
    (project.root / "plans/user.py").write_text(USER_CODE)
    step = step.replace("OTHER", f"{UNNAMED}:{tcp}").replace("UDP", str(udp))
    project.write(f"{step}; expect ready(n1)")

    summary = project.run()
    assert summary.verdict == "error"
    assert f"refused a connection to {UNNAMED}:" in summary.because
    assert not was_reached(unnamed)


def test_a_named_host_is_reached_and_the_test_process_stays_free(project: Project) -> None:
    server = project.start(sys.executable, "-S", SERVER, UNNAMED, 0, stdout=subprocess.PIPE)
    assert server.stdout is not None
    port = int(server.stdout.readline())
    other = f"{UNNAMED}:{port}"
    project.write(
        f'expect http GET "http://{other}/" timeout 30s has code == 200; expect ready(n1)'
    )
    summary = project.run([NAMED, other])
    assert summary.verdict == "passed", summary.because
    assert f"--allow-host {NAMED},{other}" in summary.replay
    socket.create_connection((UNNAMED, port)).close()


def test_a_client_does_not_follow_a_redirect_out_of_its_cluster(
    project: Project, unnamed: tuple[socket.socket, socket.socket]
) -> None:
    other = "{}:{}".format(*unnamed[0].getsockname())
    project.write(
        # The client asks its own node again until its timeout, which may cut the last attempt off.
        'expect call c.ask() has outcome != "ok"',
        f'client c over http {{; ask() GET "/redirect/{other}"; timeout 10s; }}',
    )
    summary = project.run()
    assert summary.verdict == "passed", summary.because
    assert summary.added[Added.RESENT] > 0
    assert not was_reached(unnamed)


@pytest.mark.parametrize("hosts", [[], [UNNAMED], [f"{NAMED}:1"]])
def test_the_addresses_of_the_plan_must_be_named(project: Project, hosts: list[str]) -> None:
    project.write("run registers; expect history is linearizable")
    summary = project.run(hosts)
    assert summary.verdict == "error"
    assert f"--allow-host {NAMED}" in summary.because
    assert project.server.request()["keys"] == []


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("run --on external", "--allow-host HOST"),
        ("hunt --on external", "--allow-host HOST"),
        ("mutate --controls --on external", "--allow-host HOST"),
        (f"mutate --on external --allow-host {NAMED}", "cannot plant a bug"),
        (f"run --on local --allow-host {NAMED}", "is for `--on external`"),
        ("run --on external --allow-host 127.0.0.0/8", "is not an address"),
        ("run --on external --allow-host *", "is not an address"),
    ],
)
def test_the_opt_in_is_explicit(
    project: Project, capsys: pytest.CaptureFixture[str], arguments: str, message: str
) -> None:
    project.write("expect ready(n1)")
    assert main(arguments.split()) == 2
    assert message in capsys.readouterr().err


def test_a_tls_server_is_verified_by_name_with_the_hosts_authorities(
    empty_project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority = CertificateAuthority()
    key, both, trusted = authority.new_key(), Path("both.pem"), Path("ca.pem").absolute()
    both.write_text(authority.certify(key, "store", ("localhost",)) + key_pem(key))
    empty_project.start_server(both)
    secured = 'extend staging {; ports http 443 tls; ready GET "/" within 1s; }'
    empty_project.write("run registers; expect history is linearizable", secured, "localhost")
    monkeypatch.setenv("SSL_CERT_FILE", str(trusted))

    trusted.write_text(CertificateAuthority().certificate)
    assert empty_project.run(["localhost"]).verdict == "error"
    trusted.write_text(authority.certificate)
    secured = secured.replace("1s", "30s")
    empty_project.write("run registers; expect history is linearizable", secured, "localhost")
    summary = empty_project.run(["localhost"])
    assert summary.verdict == "passed", summary.because
