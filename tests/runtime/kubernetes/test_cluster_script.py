"""The isolation and clean-up of the script `cluster`, with idle programs as its daemons."""

import hashlib
import os
import signal
import subprocess
import time
from pathlib import Path

import pytest

from support.kubernetes import SCRIPT
from support.kubernetes_fault_check import pids_in_cgroup

pytestmark = [pytest.mark.system, pytest.mark.nightly]

DAEMONS = (
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "coredns", "kubelet",
    "kube-proxy", "containerd",
)  # fmt: skip
KUBECTL = """\
case "$*" in
    *--watch*) exec sleep 600 ;;
    *create*) cat ;;
    *) printf 'True\\nTrue\\n' ;;
esac
"""


def script(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([SCRIPT, *arguments], capture_output=True, text=True, timeout=600)


@pytest.fixture
def state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    tools = tmp_path / "tools"
    for folder in ("env/bin", "images"):
        (tools / folder).mkdir(parents=True)
    for name, text in {**dict.fromkeys(DAEMONS, "exec sleep 600\n"), "kubectl": KUBECTL}.items():
        (tools / "env/bin" / name).write_text(f"#!/bin/sh\n{text}")
        (tools / "env/bin" / name).chmod(0o755)
    (tools / "installed").touch()
    digest = hashlib.sha256((SCRIPT.parent / "images.py").read_bytes()).hexdigest()
    (tools / "images/version").write_text(f"{digest}  -\n")
    monkeypatch.setenv("PLANC_KUBERNETES_TOOLS", str(tools))
    monkeypatch.setenv("PLANC_KUBERNETES", str(tmp_path / "state"))
    if (checked := script("check")).returncode:
        pytest.skip(checked.stderr)
    return tmp_path / "state"


@pytest.mark.parametrize("end", ["down", "the owner is killed", "the supervisor is killed"])
def test_nothing_remains(state: Path, end: str) -> None:
    with subprocess.Popen(["sleep", "600"]) as owner:
        try:
            assert (started := script("up", str(owner.pid))).returncode == 0, started.stderr
            supervisor = int((state / "supervisor.pid").read_text())
            cgroups = list(map(Path, (state / "cgroups").read_text().split()))
            assert len(pids_in_cgroup(cgroups[0].name)) > 5
            routes = script("run", "ip", "route").stdout
            assert "10.99.0.0/24" in routes
            assert "default" not in routes

            if end == "down":
                assert script("down").returncode == 0
            else:
                os.kill(owner.pid if "owner" in end else supervisor, signal.SIGKILL)
            if "owner" in end:
                owner.wait()
            deadline = time.monotonic() + 120
            while pids_in_cgroup(cgroups[0].name) or ("owner" in end and state.exists()):
                assert time.monotonic() < deadline
                time.sleep(0.2)
            # Only the next command can remove the files of a killed supervisor.
            assert script("down" if "supervisor" in end else "status").stdout == ""

            assert [path for path in (state, *cgroups) if path.exists()] == []
        finally:
            owner.kill()
            script("down")


def test_a_foreign_directory_is_not_removed(state: Path) -> None:
    state.mkdir()
    (state / "notes.txt").write_text("mine")

    assert "is not empty" in script("up").stderr
    assert script("down").returncode == 0
    assert (state / "notes.txt").exists()
