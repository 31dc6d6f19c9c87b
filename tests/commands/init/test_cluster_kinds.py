"""Each kind of a cluster's first plan tells a healthy Raft store from a broken one."""

import json
import re
import shutil
from pathlib import Path

import pytest
from tests.benchmarks.replication.run import HERE
from tests.commands.init.test_cluster_with_store import NODES
from tests.support.launch import planc

from planc.cli.main import main
from planc.vocabulary.data_kinds import DATA_KINDS

PLAN = Path("plans/cluster.plan")
IN_A_FOLDER = """
    def __post_init__(self):
        object.__setattr__(self, "data", self.data / "raft")
        self.data.mkdir(exist_ok=True)
"""
RESOURCES = {
    "default": "kv",
    "registers": "kv",
    "log": "list",
    "queue": "queue",
    "set": "list/all",
    "map": "kv",
    "lock": "lock",
    "transactions": "txn",
}


@pytest.fixture(autouse=True)
def in_a_project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_plan(kind, bug="", nodes=3):
    """Fill in the gaps of the plan, and let the simulator run the store under a lighter load."""
    data = [] if kind == "default" else ["--data", kind]
    command = "store {port.http} {port.raft}"
    assert main(["init", "--nodes", str(nodes), "--command", command, *data]) == 0
    shutil.copytree(HERE / "store", "plans/store")
    service = f'python "store.server:main"\nenv BUG = "{bug}"\nenv STORE_FOUNDERS = "{nodes}"'
    edits = {
        r'command "store.*': service,
        r'"/\{TODO\}" on': '"/status" on',
        # Only the leader of this store answers reads.
        r" *local_read\(.*\n": "",
        r"\{TODO\}": RESOURCES[kind],
        r"leader when TODO": 'leader when status.state == "Leader"',
        r"absent when TODO": "absent when code == 404",
        r"\{ steps: steps \}": "steps",
        r"timeout +1s": "timeout 1s\nfail on 503",
        r"40ms": "100ms",
    }
    text = PLAN.read_text()
    for old, new in edits.items():
        text = re.sub(old, new, text)
    PLAN.write_text(text)


def verdict(*options):
    done = planc("run", "--on", "sim", *options)
    print(done.stdout, done.stderr)
    return json.loads(Path("reports/summary.json").read_text())["verdict"]


def test_every_kind_is_tested():
    assert RESOURCES.keys() | NODES.keys() == {"default", *DATA_KINDS}


@pytest.mark.process
@pytest.mark.parametrize("kind", RESOURCES)
class TestEachKind:
    @pytest.mark.sampled(1)
    def test_a_healthy_store_passes(self, kind):
        write_plan(kind)
        assert verdict() == "passed"

    def test_a_store_that_never_replicates_fails(self, kind):
        write_plan(kind, "never_replicates")
        assert verdict("-x", "-k", "cut_off") == "failed"

    @pytest.mark.sampled(2)
    def test_a_store_that_never_syncs_fails(self, kind):
        write_plan(kind, "never_syncs")
        assert verdict("-k", "all_nodes_lose_power") == "failed"


@pytest.mark.process
@pytest.mark.parametrize("nodes", [3, 5])
@pytest.mark.parametrize(("bug", "expected"), [("", "passed"), ("never_syncs", "failed")])
@pytest.mark.sampled(2)
def test_the_power_cut_of_one_node_is_enough(nodes, bug, expected):
    write_plan("default", bug, nodes)
    assert verdict("-k", "next_leader") == expected


@pytest.mark.parametrize("kind", DATA_KINDS)
@pytest.mark.parametrize("protocol", ["http", "grpc", "redis", "sql", "tcp", "exec"])
@pytest.mark.sampled(12)
def test_the_client_has_the_protocol_of_its_port(kind, protocol):
    options = ["--command", f"kv {{port.peer}} {{port.{protocol}}}"]
    if protocol == "exec":
        options = ["--command", "kv {port.api}", "--client", "node c.js {node.ip} {node.port}"]
    assert main(["init", "--nodes", "3", "--data", kind, *options]) == 0
    text = PLAN.read_text()
    assert f"client kv over {protocol} " in text

    text = text.replace("TODO.TODO", "Store.Call").replace("{TODO}", "x")
    PLAN.write_text(text.replace("when TODO", "when false").replace("TODO", '"x"'))
    assert main(["compile"]) == 0


def test_the_commented_lines_compile():
    write_plan("default")
    head, start, example = PLAN.read_text().partition("# steps")
    PLAN.write_text(head.replace("# toler", "toler") + re.sub(r"(?m)^# ?", "", start + example))

    assert main(["compile"]) == 0
    assert "def test_operators_compact_the_log" in Path("generated/test_cluster.py").read_text()


@pytest.mark.process
def test_followers_that_refuse_are_not_stuck_after_a_load_without_faults():
    write_plan("default")
    edited = PLAN.read_text().replace("leader_alone(store)", "at 0s wait 5s")
    PLAN.write_text(edited)

    assert verdict("-k", "leader_is_cut_off") == "passed"
    [summary] = Path("reports/cluster/scenarios").glob("*/summary.json")
    assert "recovery of" not in summary.read_text()


@pytest.mark.process
@pytest.mark.parametrize(
    ("bug", "status"), [pytest.param("", 0, marks=pytest.mark.nightly), ("wiped_node_votes", 1)]
)
def test_a_hunt_wipes_a_node_whose_files_are_in_a_folder(bug, status):
    write_plan("log", bug)
    PLAN.write_text(re.sub("# tolerates.*", "tolerates partition, crash, delete", PLAN.read_text()))
    settings = Path("plans/store/settings.py")
    settings.write_text(settings.read_text() + IN_A_FOLDER)

    done = planc("hunt", "--on", "sim", "--runs", "3", "--seed", "1")

    assert done.returncode == status, done.stdout
    assert "is led by a node that was ahead and wiped" in done.stdout


@pytest.mark.process
def test_the_only_client_of_a_failure_point_leaves_a_follower_that_refuses():
    write_plan("default")
    head = PLAN.read_text().partition("\nscenario")[0].replace("clients 6", "operations 20")
    scenario = """
scenario "s" {
  wait 1s
  crash n1 for 5s
  wait 2s
  wait until count(leaders(store)) == 1 and n1.role != "leader" within 30s
  run traffic
  expect availability == 100%
}
"""
    PLAN.write_text(head + scenario.replace("{\n", "{\n  tags hunted\n", 1))

    assert verdict() == "passed"
    PLAN.write_text(head + scenario)
    assert verdict() != "passed"
