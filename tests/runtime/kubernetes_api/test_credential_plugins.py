"""Credential plug-ins, run by planc and by kubectl with the same kubeconfig.

The comparison needs kubectl, which `tests/runtime/kubernetes/cluster install` provides.
"""

import asyncio
import json
import os
import pty
import shutil
import ssl
import subprocess
import sys
import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from planc_runtime.errors import CannotRun
from planc_runtime.kubernetes_api.client import Client
from planc_runtime.kubernetes_api.resources import PODS

pytestmark = pytest.mark.process

V1, BETA = "client.authentication.k8s.io/v1", "client.authentication.k8s.io/v1beta1"
TOOLS = os.environ.get("PLANC_KUBERNETES_TOOLS", "/opt/planc-kubernetes")
KUBECTL = shutil.which("kubectl", path=f"{TOOLS}/env/bin{os.pathsep}{os.environ['PATH']}")
PLUGIN = """#!/bin/sh
printf '{"info": %s, "arguments": "%s", "word": "%s", "folder": "%s", "terminal": "%s"}\\n' \\
    "$(echo "$KUBERNETES_EXEC_INFO")" "$*" "$WORD" "$PWD" "$(test -t 0 && echo y)" >>"$HOME/calls"
echo "enter the code 1234" >&2
if [ -e "$HOME/first" ]; then cat "$HOME/first"; rm "$HOME/first"; else cat "$HOME/output"; fi
exit "${STATUS:-0}"
"""
SECRET = "secret-token"


@dataclass(frozen=True)
class Case:
    identity: str | None = f"Bearer {SECRET}"
    """What the server sees, or None if no request reaches it."""
    plugin: dict = field(default_factory=dict)
    user: dict = field(default_factory=dict)
    output: dict = field(default_factory=dict)
    terminal: bool = False
    shown: str = "enter the code 1234"


CASES = {
    "a relative path": Case(),
    "a program on the PATH": Case(plugin={"command": "plugin"}),
    "arguments and variables": Case(
        plugin={"args": ["a b", "--c"], "env": [{"name": "WORD", "value": "w"}]}
    ),
    "cluster information": Case(plugin={"provideClusterInfo": True}),
    "version 1": Case(
        plugin={"apiVersion": V1, "interactiveMode": "Never"}, output={"apiVersion": V1}
    ),
    "version 1 without a mode": Case(None, {"apiVersion": V1}, shown="interactiveMode"),
    "an old version": Case(None, {"apiVersion": f"{V1}alpha1"}, shown="apiVersion"),
    "a terminal": Case(terminal=True),
    "an unwanted terminal": Case(plugin={"interactiveMode": "Never"}, terminal=True),
    "a missing terminal": Case(None, {"interactiveMode": "Always"}, shown="interactive"),
    "a missing program": Case(None, {"command": "absent", "installHint": "get it"}, shown="get it"),
    "a failure": Case(None, {"env": [{"name": "STATUS", "value": "3"}]}),
    "another version in the output": Case(None, output={"apiVersion": V1}),
    "no credential": Case(None, output={"status": {}}),
    "a certificate": Case("certificate", output={"status": "certificate"}),
    "a token in the kubeconfig": Case("Bearer own", user={"token": "own"}, shown=""),
}


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        identity = self.headers["Authorization"] or (
            self.connection.getpeercert() and "certificate"
        )
        self.server.identities.append(identity)
        self.send_response(401 if identity == "Bearer revoked" else 404)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("keys")
    command = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=a "
        "-addext subjectAltName=IP:127.0.0.1 -keyout key -out certificate"
    )
    subprocess.run(command.split(), cwd=folder, check=True, capture_output=True)
    return folder


@pytest.fixture
def server(keys: Path) -> Iterator[ThreadingHTTPServer]:
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=keys / "certificate")
    context.load_cert_chain(keys / "certificate", keys / "key")
    context.verify_mode = ssl.CERT_OPTIONAL
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.socket, server.identities = context.wrap_socket(server.socket, True), []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield server
        server.shutdown()


def credential(**status: str) -> dict:
    return {"apiVersion": BETA, "kind": "ExecCredential", "status": status}


@pytest.fixture
def set_up(tmp_path: Path, keys: Path, server, monkeypatch: pytest.MonkeyPatch):
    def write(case: Case) -> None:
        (folder := tmp_path / "config").mkdir()
        (folder / "plugin").write_text(PLUGIN)
        (folder / "plugin").chmod(0o755)
        output = credential(token=SECRET) | case.output
        if output["status"] == "certificate":
            pair = ((keys / name).read_text() for name in ("certificate", "key"))
            output["status"] = dict(
                zip(("clientCertificateData", "clientKeyData"), pair, strict=True)
            )
        (tmp_path / "output").write_text(json.dumps(output))
        cluster = {
            "server": f"https://127.0.0.1:{server.server_port}",
            "certificate-authority": str(keys / "certificate"),
            "tls-server-name": "127.0.0.1",
            "extensions": [{"name": "client.authentication.k8s.io/exec", "extension": {"a": 1}}],
        }
        user = {"exec": {"apiVersion": BETA, "command": "./plugin", **case.plugin}, **case.user}
        config = {
            "clusters": [{"name": "c", "cluster": cluster}],
            "users": [{"name": "u", "user": user}],
            "contexts": [{"name": "test", "context": {"cluster": "c", "user": "u"}}],
        }
        (folder / "kubeconfig").write_text(json.dumps(config))
        monkeypatch.setenv("KUBECONFIG", "config/kubeconfig")
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("PATH", f"{folder}{os.pathsep}{os.environ['PATH']}")
        monkeypatch.chdir(tmp_path)

    return write


def calls(folder: Path) -> list[dict]:
    """Return what the plug-in has received since the last call of this function."""
    (folder / "calls").touch()
    found = list(map(json.loads, (folder / "calls").read_text().splitlines()))
    (folder / "calls").unlink()
    return found


def request(times: int = 1) -> str:
    """Send requests as planc does, and return its error."""

    async def main() -> None:
        async with await Client.from_context("test", "demo") as client:
            await asyncio.gather(*(client.find(PODS, "a") for _ in range(times)))

    try:
        asyncio.run(main())
    except CannotRun as error:
        return f"{error.message}\n{error.help}"
    return ""


@pytest.mark.parametrize("name", [name for name, case in CASES.items() if not case.terminal])
def test_a_plugin_gives_its_credential_or_an_explanation(set_up, server, capfd, name) -> None:
    set_up(case := CASES[name])

    error = request()

    assert server.identities == [case.identity] * bool(case.identity)
    assert bool(error) == (case.identity is None)
    assert case.shown in error + capfd.readouterr().err
    assert SECRET not in error


@pytest.mark.nightly
@pytest.mark.skipif(KUBECTL is None, reason="kubectl is not installed")
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_planc_and_kubectl_treat_a_plugin_alike(set_up, server, tmp_path, case) -> None:
    set_up(case)
    planc = (sys.executable, "-m", "planc", "kubernetes", "clean", "--dry-run")
    seen = []
    for command in (planc, (KUBECTL, "get", "--raw=/api")):
        ours, theirs = pty.openpty()
        with open(ours), open(theirs) as terminal:
            ended = subprocess.run(
                [*command, "--context=test", "--namespace=demo"],
                stdin=terminal if case.terminal else subprocess.DEVNULL,
                capture_output=True,
                text=True,
            )
        seen.append((calls(tmp_path)[:1], set(server.identities), case.shown in ended.stderr))
        server.identities.clear()

    assert seen[0] == seen[1]
    assert seen[0][1:] == ({case.identity} - {None}, True)


@pytest.mark.parametrize(
    ("first", "runs", "identities"),
    [
        (credential(token="lasting"), 1, {"lasting"}),
        (credential(token="old", expirationTimestamp="2020-01-01T00:00:00Z"), 2, {SECRET}),
        (credential(token="revoked"), 2, {"revoked", SECRET}),
    ],
)
def test_a_credential_is_kept_until_it_expires_or_is_rejected(
    set_up, server, tmp_path, first, runs, identities
) -> None:
    set_up(Case())
    (tmp_path / "first").write_text(json.dumps(first))

    assert request(times=3) == ""

    assert len(calls(tmp_path)) == runs
    assert set(server.identities) == {f"Bearer {each}" for each in identities}


@pytest.mark.parametrize(
    ("policy", "entries", "error"),
    [
        ("AllowAll", None, ""),
        ("Allowlist", [{"command": "plugin"}], ""),
        ("Allowlist", [{"name": "plugin"}], ""),
        ("Allowlist", [{"command": "/elsewhere/plugin"}], "does not allow"),
        ("DenyAll", None, "does not allow"),
        ("Allowlist", None, "cannot read"),
        ("", [{"command": "plugin"}], "cannot read"),
    ],
)
def test_the_policy_of_kuberc_applies(set_up, tmp_path, policy, entries, error) -> None:
    set_up(Case())
    (tmp_path / ".kube").mkdir()
    preferences = {"credentialPluginPolicy": policy, "credentialPluginAllowlist": entries}
    (tmp_path / ".kube/kuberc").write_text(json.dumps(preferences))

    assert error in request()
    assert len(calls(tmp_path)) == (not error)


def test_a_new_certificate_gets_a_new_connection(set_up, server, tmp_path, monkeypatch) -> None:
    monkeypatch.setattr(Handler, "protocol_version", "HTTP/1.1")
    set_up(CASES["a certificate"])
    (tmp_path / "first").write_text(json.dumps(credential(token="revoked")))

    assert request() == ""
    assert server.identities == ["Bearer revoked", "certificate"]
