"""`planc explain PLAN` states the declared load and the runs of each scenario."""

from pathlib import Path

import pytest

from planc.cli.main import main
from planc_vocabulary.scenario_runs import default_clients

PLAN = """plan "Loads"
service idle {
  command "idle"
  ports   http 8000
}
client kv over http on port http {
  read(k)     GET "/{k}" returns json.value
  write(k, v) PUT "/{k}/{v}"
}
cluster one { nodes 1 of idle }
workload load on one {
  client kv
  %s
}
scenario "the first" {
  %s
  expect history is linearizable
}
scenario "another" { wait 1s }
"""


@pytest.mark.parametrize(
    ("setting", "body", "wanted"),
    [
        ("rate 10/s", "run load for 5s", ": 50 operations (50% read and 50% write)"),
        ("rate 10/s", "run load for 5s at 300/s", ": 1,500 operations"),
        ("rate 10/s to 30/s over 2s", "run load for 5s", ": 130 operations"),
        ("operations 9", "run load for 5s", "at most 9 operations"),
        ("", "run load for 5s", "as many operations as its clients complete"),
        ("rate 1/s", "repeat 2 times { run load for 5s }", "each time that its block runs: 5 op"),
        ("", "run load for 5s", "A *stress run*"),
        ("", "stress off\nrun load for 5s", "Runs:\n\n- A *declared run*"),
    ],
)
def test_the_load_of_one_scenario(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], setting: str, body: str, wanted: str
) -> None:
    (tmp_path / "a.plan").write_text(PLAN % (setting, body))

    assert main(["explain", f"{tmp_path}/a.plan::test_the_first"]) == 0

    text = capsys.readouterr().out
    assert wanted in text
    assert "## another" not in text


def test_an_unknown_scenario_gets_a_suggestion(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "a.plan").write_text(PLAN % ("", "run load for 5s"))

    assert main(["explain", f"{tmp_path}/a.plan::the frist"]) == 2
    assert "the first" in capsys.readouterr().err


def test_the_timeline_shows_the_ramp_of_a_run_as_it_is_written(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    plan = tmp_path / "loads.plan"
    plan.write_text(PLAN % ("clients 2", "run load for 5s at 10/s to 30/s over 2s"))

    assert main(["show", str(plan)]) == 0

    assert "load at 10/s to 30/s over 2s" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("nodes", "count"),
    [("", 9), ("nodes n1", 1), ("nodes n1, n2, n1", 2), ("nodes one - [n1, n2]", 7)],
)
def test_the_default_clients_follow_the_nodes(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], nodes: str, count: int
) -> None:
    plan = tmp_path / "a.plan"
    plan.write_text(PLAN.replace("nodes 1 of", "nodes 9 of") % (nodes, "run load for 5s"))

    assert main(["explain", str(plan)]) == 0

    wanted = f"`load` runs {default_clients(count, is_counted=False)} client"
    assert wanted in " ".join(capsys.readouterr().out.split())
