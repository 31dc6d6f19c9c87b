"""A project whose plans run against servers that the test starts on loopback."""

import json
import runpy
import socket
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, field
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest

from planc.cli.main import main
from planc_runtime.engine import options
from planc_runtime.engine.run import run_scenario
from planc_runtime.plan.scenario import DECLARATION
from planc_runtime.results.summary import ScenarioSummary

SERVER = Path(__file__).with_name("server.py")
NAMED, UNNAMED = "127.0.0.1", "127.0.0.2"
HEAD = """plan "External"
service store {
  ports http 80
  ready GET "/" within 10s
  hook maintenance POST "/mode/maintenance" undo DELETE "/mode/maintenance"
}
cluster staging {
  nodes 1 of store
  addresses "ADDRESS"
}
client kv over http {
  read(k) GET "/kv/{k}" returns json.value
  write(k, v) PUT "/kv/{k}" json v
}
workload registers on staging {
  client kv
  clients 2
  keys 2 uniform
  operations 60
}
"""


@dataclass
class Server:
    process: subprocess.Popen[str]
    port: int

    def request(self, method: str = "GET", path: str = "/") -> Any:
        connection = HTTPConnection(NAMED, self.port, timeout=30)
        try:
            connection.request(method, path)
            return json.load(connection.getresponse())["value"]
        finally:
            connection.close()


@dataclass
class Project:
    root: Path
    stack: ExitStack
    server: Server = field(init=False)

    def start(self, *argv: object, **settings: Any) -> subprocess.Popen[str]:
        """Start a program that ends with the test."""
        process = subprocess.Popen([str(each) for each in argv], text=True, **settings)
        self.stack.enter_context(process)
        self.stack.callback(process.kill)
        return process

    def start_server(self, *certificate: Path) -> Server:
        argv = (sys.executable, "-S", SERVER, NAMED, 0, *certificate)
        process = self.start(*argv, stdout=subprocess.PIPE)
        assert process.stdout is not None
        self.server = Server(process, int(process.stdout.readline()))
        return self.server

    def write(self, body: str, declarations: str = "", host: str = NAMED) -> None:
        """Write a plan with one scenario for the server. `; ` is a line break."""
        head = HEAD.replace("ADDRESS", f"{host}:{self.server.port}")
        text = f'{head}{declarations}\nscenario "it" {{\n  {body}\n}}\n'
        (self.root / "plans/it.plan").write_text(text.replace("; ", "\n  "))

    def run(self, hosts: Sequence[str] = (NAMED,), plant: str | None = None) -> ScenarioSummary:
        assert main(["compile"]) == 0
        body = runpy.run_path(str(self.root / "generated/test_it.py"))["test_it"]
        settings = options.Options("external", plant=plant, allow_hosts=tuple(hosts))
        return run_scenario(getattr(body, DECLARATION), {}, settings, options.Test("test_it"))[0]


def free_port() -> int:
    with socket.create_server((NAMED, 0)) as listener:
        return int(listener.getsockname()[1])


@pytest.fixture
def empty_project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Project]:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "plans").mkdir()
    (tmp_path / "planc.yaml").write_text("plans: plans\n")
    with ExitStack() as stack:
        yield Project(tmp_path, stack)


@pytest.fixture
def project(empty_project: Project) -> Project:
    empty_project.start_server()
    return empty_project
