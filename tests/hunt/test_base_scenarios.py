"""What a hunt makes of a plan: which promises it keeps, and which cases it draws."""

import shutil
from collections import Counter
from pathlib import Path
from random import Random

import pytest

from planc.hunt import summary
from planc.hunt.confirmation import Confirmer
from planc.hunt.executor import Trying, trying_here
from planc.hunt.findings import Finds
from planc.hunt.parameter_variation import ranges
from planc.hunt.plan_printer import Case, write
from planc.hunt.scenario_loader import starts_of
from planc.hunt.schedule import Strike
from planc.hunt.search import Score
from planc.hunt.state_coverage import Failover
from planc.hunt.trial_generator import Drawer
from planc.hunt.trial_result import Tried
from planc.project.project import Project
from planc.runner.report_dir import scratch_dir
from planc.runner.violations import Violation

ROOT = Path(__file__).parents[2]
HEAD = """plan "Raft"
use "systems/raft.plan"
cluster store { nodes 3 of raft_kv }
workload traffic on store {
  client  kv
  clients 4
  rate    10/s
}
"""
STRUCK = "run traffic for 5s { at 1s crash n1 for 1s }\nexpect history is linearizable\n"


@pytest.fixture
def read(project):
    shutil.copytree(ROOT / "plans/consensus/systems", project / "plans/systems")

    def read(body, title="", backend="sim"):
        (project / "plans/small.plan").write_text(f'{HEAD}scenario "it" {title} {{\n{body}\n}}\n')
        assert Project.find().compile([], "full")
        return starts_of(Project.find(), ["plans/small.plan"], backend=backend)

    return read


@pytest.mark.parametrize(
    ("asked", "held_to"),
    [
        ("expect same(nodes(store).status.digest)", "eventually within 30s same("),
        ("eventually within 2s count(leaders(store)) == 1", "eventually within 30s count("),
        ('let a = call kv.read("a")\nlet b = call kv.read("b")\nexpect a == b', "expect a == b"),
        ("eventually within 2s n1.status.applied > 20", None),
        ('expect n1.role == "follower"', None),
        ("expect n1.status.term == before", None),
        ("expect n1.status.term == 0", None),
        ("expect error rate == 0%", None),
        ('crash n2\nlet a = call kv.read("a")\nexpect a == []', None),
    ],
)
def test_after_the_load_nodes_must_agree_but_need_not_have_done_as_much(read, asked, held_to):
    [start] = read(f"let before = n1.status.term\n{STRUCK}{asked}")
    assert [each.startswith(held_to or "?") for each in start.guessed] == [True] * bool(held_to)


def test_each_case_of_a_scenario_is_a_start(read):
    cluster = "  cluster store {\nnodes size of raft_kv\nset batch = batch\n}\n"
    starts = read(f"cases\n| batch |\n| 2 |\n{cluster}{STRUCK}", "for size in [3, 5]")
    assert [len(each.arenas[0].nodes) for each in starts] == [3, 5]
    assert all(
        "set batch = 2" in " ".join(write(Case(each, (), 1000, 1)).split()) for each in starts
    )


def test_a_scenario_is_a_start_where_it_runs(read):
    assert not read(f"only on local\n{STRUCK}")
    assert read(f"only on local\n{STRUCK}", backend="local")


def test_whatever_is_drawn_is_a_plan(read, project):
    [start] = read(f"lose unsynced writes of all of store for 1s\nskew n1 by 1s for 1s\n{STRUCK}")
    varied = list(ranges({"nodes": "3..5", "heartbeat": "10ms..1s"}, [start]))
    drawer = Drawer(None, varied, lambda case: Tried("passed", failover=Failover(400, ("term",))))
    trying = Trying(Project.find(), None, project)

    texts = [write(drawer.draw(start, Random(seed))) for seed in range(40)]

    for text in texts:
        assert "def test_" in trying._module("plans/hunt.plan", text, project / "test_it.py")
    for words in ("nodes 5 of", "heartbeat = 100ms", '"term") for', "crash n1 for 1s"):
        assert any(words in text for text in texts), words


@pytest.mark.parametrize(
    ("said", "told"),
    [
        ("bach: 1..4", "did you mean `batch`?"),
        ("batch: 4..1", "is no range"),
        ("nodes: 1s..2s", "is no range"),
    ],
)
def test_a_wrong_range_has_a_way_out(read, project, planc, said, told):
    read(STRUCK)
    (project / "planc.yaml").write_text(f"hunt: {{vary: {{{said}}}}}")
    done = planc("hunt", "--runs", "1")
    assert (done.status, told in done.err) == (2, True), done


def test_a_fault_waits_for_the_node_that_changes_and_a_failover_is_timed(read):
    [start] = read("never count(leaders(store)) == 1\n" + STRUCK)
    heir = 'pause any 1 of changed(leaders(store), "term")'
    strikes = (Strike(900, 100, heir), Strike(1000, 1500, "pause leader(store)"))
    two = (Strike(1000, 500, "crash n1", down=1), Strike(1200, 500, "crash n2", down=1))

    with trying_here(Project.find()) as trying:
        tried = trying.run(Case(start, strikes, 3000, 1, start.promises))
        unfair = trying.run(Case(start, two, 2000, 1, start.promises))

    _, _, elected, struck = (each.split() for each in tried.story[:4])
    assert struck == [elected[0], "s", "pause", elected[2], "(leader)"]
    assert tried.failover.fields == ("term",)
    assert 300 <= tried.failover.takes <= 700
    assert (unfair.verdict, unfair.broken) == ("inconclusive", ())


@pytest.mark.parametrize("exact", [True, False])
def test_what_fails_now_and_then_is_a_find_on_real_servers_only(read, exact):
    [start] = read(STRUCK)
    broken, replays = (
        Violation("", "expect history is linearizable", "a stale read"),
        iter(range(99)),
    )

    def run(case, text=None, path=None):
        return Tried("failed", (broken,)) if text and next(replays) % 2 else Tried("passed")

    confirmer = Confirmer(run, Finds(Project.find(), None, "", "local"), exact)
    found = confirmer.confirmed(Case(start, (Strike(500, 500, "crash n1"),), 2000, 1), broken)

    assert found is None if exact else "It failed in 5 of 10 runs" in found.text


@pytest.mark.parametrize(
    ("verdicts", "status"), [("passed error", 0), ("error skipped", 2), ("inconclusive error", 3)]
)
def test_the_exit_status_says_whether_anything_was_proved(verdicts, status):
    assert summary.status(Score(Counter(verdicts.split()), reasons={"error": "why"})) == status


def test_what_a_killed_hunt_left_is_removed_and_a_living_one_keeps_its_own(tmp_path):
    with scratch_dir(tmp_path, "hunt-") as living:
        left = shutil.copytree(living, tmp_path / "hunt-killed")
        with scratch_dir(tmp_path, "hunt-"):
            assert living.exists()
            assert not left.exists()


def test_names_that_only_the_scenarios_own_faults_needed_are_not_in_a_find(read):
    [start] = read("let old = n1\n" + STRUCK.replace("crash n1", "crash old"))
    assert "let old" in write(Case(start, start.own, 3000, 1))
    assert "let old" not in write(Case(start, (), 3000, 1))
