"""The first plan of a sharded cluster tells a healthy store from broken ones."""

import json
import re
import shutil
from pathlib import Path

import pytest
from tests.support.launch import planc

from planc.cli.main import main

PLAN = Path("plans/cluster.plan")
START = ["init", "--command", "store {port.http}"]
MOVE = ["--reshard", "move {key} {target.ip}"]


@pytest.fixture(autouse=True)
def in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_plan(bug, nodes=6):
    """Fill in the gaps of the plan, and let the simulator run the store under a lighter load."""
    assert main([*START, "--nodes", str(nodes), "--shards", "3", *MOVE]) == 0
    shutil.copy(Path(__file__).with_name("sharded_nodes.py"), "plans")
    edits = {
        r'command "store.*': f'python "sharded_nodes:main"\nenv BUG = "{bug}"',
        r'"/\{TODO\}" on': '"/status" on',
        r"(local_read.*)\{TODO\}": r"\1local",
        r"(owners\(k\).*)\{TODO\}": r"\1owners",
        r'(?<=GET "/|PUT "/)\{TODO\}': "kv",
        r"returns text": "returns json",
        r"leader when TODO": "leader when status.leads",
        r"absent when TODO": "fail on 503",
        # The simulator runs no commands.
        r'exec "move .* timeout 5min': 'http POST "/take/{key}" on leader(target)',
        r"40ms": "200ms",
        r"failover_time = 20s": "failover_time = 5s",
    }
    text = PLAN.read_text()
    for old, new in edits.items():
        text = re.sub(old, new, text)
    PLAN.write_text(text)


def run(*options):
    done = planc("run", "--on", "sim", *options)
    print(done.stdout, done.stderr)
    verdict = json.loads(Path("reports/summary.json").read_text())["verdict"]
    return verdict, " ".join(done.stdout.split())


@pytest.mark.process
def test_a_healthy_store_passes():
    write_plan("")

    verdict, output = run()

    assert verdict == "passed"
    assert "5 passed" in output


@pytest.mark.process
def test_shards_without_replicas_restart():
    write_plan("", nodes=3)

    assert "fails over" not in PLAN.read_text()
    assert run("-k", "restarts")[0] == "passed"


@pytest.mark.process
@pytest.mark.parametrize(
    ("bug", "scenario", "line"),
    [
        ("no_failover", "fails over", "within failover_time"),
        ("needs_all_shards", "cut off", "on leader(home.shard)"),
        ("leaves_values_behind", "no node", "expect no acknowledged write is lost"),
        ("moves_into_memory", "their target", "expect no acknowledged write is lost"),
        ("moves_nothing", "no node", "expect any(key in moved"),
    ],
)
def test_a_broken_store_fails(bug, scenario, line):
    write_plan(bug)

    verdict, output = run("-k", scenario)

    assert verdict == "failed"
    assert line in output


@pytest.mark.parametrize("kind", ["default", "registers", "log", "map"])
@pytest.mark.parametrize("protocol", ["http", "grpc", "redis", "sql", "tcp"])
@pytest.mark.sampled(5)
def test_the_plan_compiles_with_its_commented_scenarios(kind, protocol):
    options = ["--command", f"kv {{port.{protocol}}}", "--nodes", "4", "--shards", "2"]
    assert main(["init", *options, *["--data", kind] * (kind != "default")]) == 0
    head, start, rest = PLAN.read_text().partition("# # Runs")
    rest = re.sub(r"(?m)^# (Each incident.*)?|^#$", "", start + rest)
    text = (head.replace("# after ready", "after ready") + rest).replace("{TODO}", "x")
    text = text.replace("TODO.TODO", "Store.Call").replace("when TODO", "when false")
    PLAN.write_text(text.replace("TODO", '"x"'))

    assert main(["compile"]) == 0
    assert "def test_keys_move" in Path("generated/test_cluster.py").read_text()


@pytest.mark.parametrize(
    ("command", "written", "parameters"),
    [
        (
            "bin/move {source.status.id} {target.ip}:{port.http}",
            '"{project}/bin/move {leader(source).status.id}'
            ' {leader(target).ip}:{leader(source).ports.http}"',
            "source, target",
        ),
        ("fix; move ${HOME} {key}", "\"sh -c 'fix; move ${{HOME}} {key}'\"", "keys"),
    ],
)
def test_the_command_that_moves_keys_keeps_its_meaning(command, written, parameters):
    assert main([*START, "--nodes", "6", "--shards", "3", "--reshard", command]) == 0

    assert f"exec {written} on host" in PLAN.read_text()
    assert ("for key in keys {" in PLAN.read_text()) == ("{key}" in command)
    assert f"steps move_keys({parameters}, host)" in PLAN.read_text()


@pytest.mark.parametrize(
    "options",
    [
        ["--shards", "3"],
        ["--nodes", "6", *MOVE],
        ["--nodes", "6", "--shards", "1"],
        ["--nodes", "6", "--shards", "7"],
        ["--nodes", "6", "--shards", "3", "--data", "lock"],
        ["--nodes", "6", "--shards", "3", "--reshard", "move {node.ip}"],
        ["--nodes", "6", "--shards", "3", "--reshard", " "],
        ["--nodes", "6", "--shards", "3", "--reshard", "move redis://admin:Zq81xw7Kp2@{target.ip}"],
    ],
)
def test_bad_options_write_nothing(options, capsys):
    assert main([*START, *options]) == 2
    assert "help:" in capsys.readouterr().err
    assert not PLAN.parent.exists()
