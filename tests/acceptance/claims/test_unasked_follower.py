"""A restarted node must work again, even if no client of the load has happened to ask it."""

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


ELECTED = """plan "A restart"
service member {
  python "elected:main"
  param  first = 1
  env    BEHAVIOUR = "healthy"
  ports  http 8000, peer 7000
  status GET "/status" on http returns json
  role   leader when status.value
}
client kv over http on port http { read(k) GET "/read/{k}" returns json.value }
cluster store { nodes 3 of member }
workload reads on store {
  client  kv
  clients CLIENTS
  rate    20/s
}
scenario "n3 restarts" {
  tags   hunted
  stress off
  wait until count(leaders(store)) == 1 within 5s
  run reads for 3s { at 1s crash n3 for 500ms }
  expect availability > 10%
}
"""


@pytest.mark.parametrize("clients", [1, 2])
def test_only_a_load_that_leaves_followers_excuses_one(clients: int, tmp_path: Path) -> None:
    service = (Path(__file__).parents[1] / "ground_truth/services/elected.py").read_text()
    plan = ELECTED.replace("CLIENTS", str(clients))

    summary = run_plan(tmp_path, plan, files={"elected.py": service}).summary

    assert summary.verdict == "passed", summary.because
    excuse = "recovery of n3 was not checked: n3 is no leader, and may refuse requests"
    assert (excuse in [each.text for each in summary.excuses]) == (clients == 1)
    assert ("n3 was asked only after the scenario" in summary.reach_line) == (clients == 2)
