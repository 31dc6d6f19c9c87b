"""The first plan of nodes that coordinate through a store fails their bug, and passes its fix."""

import json
import re
import shutil
from pathlib import Path

import pytest
from tests.commands.init import coordinated_nodes
from tests.support.launch import planc

from planc.cli.main import main
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.points.scripts import Scripts
from planc.hunt.points.subjects import subjects_of
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.project.project import Project
from planc.vocabulary.incidents import ALL_CRASH, NODE_ALONE, STALLED_NODE

PLAN = Path("plans/cluster.plan")
NODES = {"ids": "ids", "map": "keys", "jobs": "jobs", "cron": "cron"}
"""The function in `coordinated_nodes` for each kind of data."""
STORE = 'service coordinator {\n  python "coordinated_nodes:store"\n  ports main 6379\n}\n'


@pytest.fixture(autouse=True)
def in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def init(*options, command="node {port.http}"):
    assert main(["init", "--nodes", "3", "--with", "redis", "--command", command, *options]) == 0
    return PLAN.read_text()


def write_plan(kind, mode):
    """Fill in the gaps of the plan, and let the simulator run the nodes under a lighter load."""
    text = init("--data", kind, "--env", f"MODE={mode}")
    shutil.copy(coordinated_nodes.__file__, "plans")
    edits = {
        r'command +"node .*': f'python "coordinated_nodes:{NODES[kind]}"',
        r'use "planc/\w+" as \w+': STORE,
        r"\w+_library\.\w+": "coordinator",
        r'alias ".*"': 'alias "redis.test"',
        r"\{TODO\}": "data",
        r"absent when TODO": "absent when code == 404",
        r"timeout +1s": "timeout 1s\nfail on 503",
        r"40ms": "200ms",
    }
    for old, new in edits.items():
        text = re.sub(old, new, text)
    PLAN.write_text(text)


def failures(*options):
    done = planc("run", "--on", "sim", *options)
    print(done.stdout, done.stderr)
    paths = Path("reports/cluster/scenarios").glob("*/summary.json")
    results = (e for path in paths for e in json.loads(path.read_text())["expectations"])
    return done.returncode, {each["text"] for each in results if each["result"] == "failed"}


@pytest.mark.process
@pytest.mark.parametrize(
    ("kind", "scenario", "check"),
    [
        ("ids", "is_cut_off", "unique-ids"),
        ("map", "is_cut_off", "replicas-equal"),
        ("map", "loses_its_connections", "replicas-equal"),
        ("jobs", "stalls", "exactly-once"),
        ("cron", "is_cut_off", "distinct"),
    ],
)
def test_the_bug_fails_the_check_of_its_data(kind, scenario, check):
    write_plan(kind, "bug")
    status, failed = failures("-k", scenario)

    assert status == 1
    assert any(check in each for each in failed)


@pytest.mark.process
@pytest.mark.parametrize("kind", NODES)
def test_the_fix_passes(kind):
    write_plan(kind, "fix")
    assert failures() == (0, set())


@pytest.mark.process
def test_clients_that_end_at_a_follower_show_no_outage_of_a_leader_without_a_role():
    write_plan("ids", "fix")
    PLAN.write_text(PLAN.read_text().replace("fail on 503", "").replace("200ms", "40ms"))
    assert failures("-k", "stalls") == (0, set())


@pytest.mark.process
def test_a_copy_that_always_lags_delays_the_final_reads_only_by_its_lag():
    write_plan("map", "fix")
    assert failures("-k", "stalls") == (0, set())

    [summary] = Path("reports/cluster/scenarios").glob("*/summary.json")
    waits = re.findall(r"before the final reads for ([\d.]+) s", summary.read_text())
    assert 0 < max(map(float, waits)) < 2


def test_a_hunt_knows_the_incidents_of_all_scenarios():
    write_plan("ids", "fix")
    bases = load_base_scenarios(Project.find(), [str(PLAN)], "sim")

    planned = {incident for each in bases for incident, _ in each.library_incidents}
    assert planned >= {NODE_ALONE, STALLED_NODE, ALL_CRASH}


def test_a_trial_at_a_failure_point_asks_for_ids_until_another_node_can_lead():
    write_plan("ids", "fix")
    subject, *_ = subjects_of(load_base_scenarios(Project.find(), [str(PLAN)], "sim"), ())

    text = " ".join(print_plan(Scripts(subject, None).loop(None, 1, 1)).split())
    assert "run traffic for 5s expect history is unique-ids" in text


@pytest.mark.parametrize(("argument", "keeps_files"), [("", False), ("-d {node.data}", True)])
def test_only_nodes_with_files_lose_power(argument, keeps_files):
    text = init(command=f"node {{port.http}} {argument}")

    assert ("lose_power(" in text) is ("loses_power(" in text) is keeps_files
    assert "all_crash(store)" in text


def test_the_stores_are_wired_and_migrated_once():
    options = ["--with", "postgres", "--env", "NAME={node.name}", "--data", "ids"]
    text = init(*options, "--setup", "bin/migrate", "--setup", "touch {node.data}/id")
    head, _, nodes = " ".join(text.split()).partition("service server")

    assert 'job command "{project}/bin/migrate"' in head
    assert "env DATABASE_URL" in head
    assert "env NAME" not in head
    assert "migrate" not in nodes
    assert 'setup "touch {node.data}/id"' in nodes
    assert 'env REDIS_URL = "redis://' in nodes
    assert re.search(r"depends on \w+, postgres, migration completed", nodes)
    PLAN.write_text(text.replace("{TODO}", "ids"))
    assert main(["compile"]) == 0
