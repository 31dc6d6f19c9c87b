"""Access to the cluster of tests/runtime/kubernetes. Tests are skipped if it cannot run."""

import contextlib
import functools
import json
import os
import subprocess
import uuid
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from planc_host.system_calls import namespaces

SCRIPT = Path(__file__).parents[1] / "runtime/kubernetes/cluster"
CONTEXT = "planc-test"
NODES = ("node1", "node2")
ETCD_IMAGE = "planc.invalid/etcd:1"
PYTHON_IMAGE = "planc.invalid/python:1"
"""An image with Python's standard library, which is all that the fault agent needs."""


@dataclass(frozen=True, slots=True)
class KubernetesCluster:
    kubeconfig: Path
    tools: Path
    """The directory of kubectl and helm."""
    network: Path
    """The network namespace from which the API server and the pods can be reached."""

    def command(self, *argv: str | Path) -> list[str]:
        """Return a command line that runs in the cluster's network, with its kubeconfig."""
        return [str(SCRIPT), "run", *map(str, argv)]

    def kubectl(self, *arguments: str, stdin: str | None = None) -> str:
        return _output(self.command(self.tools / "kubectl", *arguments), stdin)

    def get(self, *arguments: str) -> Any:
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def apply(self, namespace: str, *objects: Mapping[str, Any]) -> None:
        listing = json.dumps({"apiVersion": "v1", "kind": "List", "items": objects})
        self.kubectl("apply", "--namespace", namespace, "--filename=-", stdin=listing)

    def on_node(self, node: str, *argv: str) -> str:
        """Run a command in the namespaces of a node, where it sees the processes of all pods."""
        return _output([str(SCRIPT), "on", node, *argv])

    def load(self, archive: Path) -> None:
        """Import an image archive into both nodes."""
        _output([str(SCRIPT), "load", str(archive)])

    @contextlib.contextmanager
    def entered(self) -> Iterator[None]:
        """Move this thread, and the threads and processes that it starts, into the network."""
        with self.network.open() as network, namespaces.inside(network.fileno()):
            yield

    @contextlib.contextmanager
    def namespace(self, labels: Mapping[str, str] | None = None) -> Iterator[str]:
        """Create a namespace with a unique name, and delete it afterwards."""
        name = f"test-{uuid.uuid4().hex[:8]}"
        metadata = {"name": name, "labels": dict(labels or {})}
        self.apply("default", {"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        try:
            self.kubectl("wait", "--namespace", name, "--for=create", "serviceaccount/default")
            yield name
        finally:
            self.kubectl("delete", "namespace", name, "--wait=false")


def require_cluster() -> KubernetesCluster:
    """Return the cluster, and start it if necessary. Skip the test if this host cannot run it.

    A cluster that is started here stops when the test session exits, even after SIGKILL.
    """
    found = _start()
    if isinstance(found, str):
        pytest.skip(found)
    return found


@functools.cache
def _start() -> KubernetesCluster | str:
    checked = subprocess.run([SCRIPT, "check"], capture_output=True, text=True)
    if checked.returncode:
        return checked.stderr.strip()
    session = os.getppid() if "PYTEST_XDIST_WORKER" in os.environ else os.getpid()
    _output([str(SCRIPT), "up", str(session)])
    status = dict(line.split("=", 1) for line in _output([str(SCRIPT), "status"]).splitlines())
    return KubernetesCluster(*(Path(status[name]) for name in ("KUBECONFIG", "TOOLS", "NETWORK")))


def _output(argv: list[str], stdin: str | None = None) -> str:
    done = subprocess.run(argv, input=stdin or "", capture_output=True, text=True, timeout=900)
    if done.returncode:
        raise RuntimeError(f"{' '.join(argv)} exited with {done.returncode}: {done.stderr}")
    return done.stdout
