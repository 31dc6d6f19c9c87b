"""A restarted node must work again, even if no client of the load has happened to ask it."""

from __future__ import annotations

from pathlib import Path

import pytest
from tests.acceptance.ground_truth.runner import run_plan

pytestmark = pytest.mark.process

APP = (Path(__file__).parent / "read_repair/app.py").read_text()
RUINED = """    mark = node.data / "started"
    status = b"500" if mark.exists() and node.params["ruined"] else b"200"
    mark.touch()
    values, copying"""
PLAN = """plan "A restart"
service store {
  python "app:main"
  ports  http 8000
  param  broken = false
  param  ruined = RUINED
}
client kv { read(k) GET "/{k}" returns json.value }
cluster stores { nodes 3 of store }
workload reads on stores {
  client  kv
  clients 1
  rate    20/s
}
scenario "n3 restarts" {
  stress off
  run reads for 3s { at 1s crash n3 for 500ms }
  expect availability > 99%
}
"""


@pytest.mark.parametrize(("ruined", "verdict"), [("true", "inconclusive"), ("false", "passed")])
def test_a_node_that_no_client_has_asked_must_recover(
    ruined: str, verdict: str, tmp_path: Path
) -> None:
    app = APP.replace("    values, copying", RUINED).replace(
        'b"HTTP/1.1 200 -', 'b"HTTP/1.1 " + status + b" -'
    )

    summary = run_plan(tmp_path, PLAN.replace("RUINED", ruined), files={"app.py": app}).summary

    assert summary.verdict == verdict, summary.because
    assert ("n3 answered no request" in summary.because) == (ruined == "true")
