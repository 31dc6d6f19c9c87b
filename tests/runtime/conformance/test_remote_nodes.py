"""The backend interface supports nodes whose logs and files are not on the engine's host."""

import json
import os
import shutil
from pathlib import Path

import pytest
from tests.runtime.conformance import remote_backend

from planc_runtime.testing.conformance import lifecycle
from support import launch

pytestmark = pytest.mark.process

SERVICE = """
import asyncio

async def main(node):
    starts = node.data / "starts"
    starts.write_text((starts.read_text() if starts.exists() else "") + "x")
    print("serving", node.name, flush=True)
    await asyncio.Event().wait()
"""
PLAN = """plan "Remote"

service counter {
  python "counter:main"
  ready log "serving" within 5s
}

cluster store {
  nodes 2 of counter
}

scenario "logs and files are readable" {
  crash n1 for 1s
  wait 1s
  expect file(n1, "starts") == "xx"
  expect files(n2, "*") == ["starts"]
  expect log(n2) contains "serving n2"
  expect no log line matches "panic"
}

scenario "a forbidden line is found" {
  wait 1s
  expect no log line of store matches "serving n2"
}
"""


@pytest.mark.parametrize(
    "test", [name for name in vars(lifecycle.TestLife) if name.startswith("test_")]
)
def test_remote_nodes_pass_the_lifecycle_tests(test: str, tmp_path: Path) -> None:
    getattr(lifecycle.TestLife(), test)(remote_backend.RemoteBackend(), tmp_path)


def test_a_plan_reads_remote_logs_and_files_and_the_report_keeps_the_logs(tmp_path: Path) -> None:
    package = tmp_path / "site" / "remote-1.dist-info"
    package.mkdir(parents=True)
    (package / "METADATA").write_text("Name: remote\nVersion: 1\n")
    entry = "[planc.backends]\nremote = remote_backend:RemoteBackend\n"
    (package / "entry_points.txt").write_text(entry)
    shutil.copy(remote_backend.__file__, package.parent)
    (tmp_path / "plans").mkdir()
    (tmp_path / "plans" / "counter.py").write_text(SERVICE)
    (tmp_path / "plans" / "remote.plan").write_text(PLAN)

    done = launch.planc(
        "run",
        "plans",
        "--on",
        "remote",
        cwd=tmp_path,
        env={**os.environ, "PYTHONPATH": str(package.parent)},
    )

    files = sorted(tmp_path.glob("reports/remote/scenarios/*/summary.json"))
    verdicts = [json.loads(file.read_text())["verdict"] for file in files]
    assert verdicts == ["failed", "passed"], done.stdout + done.stderr
    assert (files[1].parent / "logs" / "n1.log").read_text() == "serving n1\n" * 2
