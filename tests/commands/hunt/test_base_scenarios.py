"""Tests of base scenarios: the checks that they keep, and the trials generated from them."""

import shutil
from collections import Counter
from pathlib import Path
from random import Random

import pytest
from tests.commands.hunt.schedules import fault

from planc.execution.runner.report_dir import scratch_dir
from planc.hunt.exit_rule import exit_status
from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_triage import Triage
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.plans.syntax_node_helpers import GENERATED, any_one_of, call, name
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.parameter_variation import parse_ranges
from planc.hunt.schedules.failover_measurement import Failover
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats
from planc.hunt.trials.trial import PlanFile, Trial
from planc.hunt.trials.trial_executor import compile_plan, local_executor
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.init.system_project import starters
from planc.project.project import Project, write_modules
from planc.syntax import nodes as n
from planc.syntax.printer import SyntaxPrinter

ROOT = Path(__file__).parents[3]
HEAD = """plan "Raft"
use "systems/raft.plan"
cluster store { nodes 3 of raft_kv }
workload traffic on store {
  client  kv
  clients 4
  rate    10/s
}
"""
LOAD_WITH_CRASH = "run traffic for 5s { at 1s crash n1 for 1s }\nexpect history is linearizable\n"


@pytest.fixture
def read(project):
    shutil.copytree(ROOT / "plans/consensus/systems", project / "plans/systems")

    def read(body, title="", backend="sim"):
        (project / "plans/small.plan").write_text(f'{HEAD}scenario "it" {title} {{\n{body}\n}}\n')
        compiled = Project.find().generate([])
        assert not compiled.has_errors
        write_modules(compiled)
        return load_base_scenarios(Project.find(), ["plans/small.plan"], backend=backend)

    return read


@pytest.mark.parametrize(
    ("check", "inferred"),
    [
        ("expect same(nodes(store).status.digest)", "eventually within 30s same("),
        ("eventually within 2s count(leaders(store)) == 1", "eventually within 30s count("),
        ('let a = call kv.read("a")\nlet b = call kv.read("b")\nexpect a == b', "expect a == b"),
        ('let a = call kv.read("a")\nexpect a.code == 0', "expect a.code == 0"),
        ("eventually within 2s n1.status.applied > 20", None),
        ('expect n1.role == "follower"', None),
        ("expect n1.status.term == before", None),
        ("expect n1.status.term == 0", None),
        ("expect error rate == 0%", None),
        ('crash n2\nlet a = call kv.read("a")\nexpect a == []', None),
    ],
)
def test_only_fault_independent_checks_after_the_load_are_kept(read, check, inferred):
    [base] = read(f"let before = n1.status.term\n{LOAD_WITH_CRASH}{check}")
    texts = map(SyntaxPrinter(base.sources).text, base.inferred_checks)
    assert [text.startswith(inferred or "?") for text in texts] == [True] * bool(inferred)


def test_invariants_across_services_are_kept_with_time_to_recover(read):
    appears = (
        'expect every acknowledged kv.write appears exactly once in call kv.read("log") within'
    )
    agrees = (
        "expect call kv.read(k) on n1 agrees with call kv.read(k) on n2 for each kv.write within"
    )

    [base] = read(f"run traffic for 5s {{\nat 1s crash n1\nat 2s {appears} 2s\n}}\n{agrees} 1min")

    text = print_plan(Trial(base, (), 1000, 1))
    assert f"{appears} 30s" in text
    assert f"{agrees} 1min" in text
    assert not base.inferred_checks


def test_each_case_of_a_scenario_is_a_base_scenario(read):
    cluster = "  cluster store {\nnodes size of raft_kv\nset batch = batch\n}\n"
    bases = read(f"cases\n| batch |\n| 2 |\n{cluster}{LOAD_WITH_CRASH}", "for size in [3, 5]")
    assert [len(each.fault_models[0].nodes) for each in bases] == [3, 5]
    assert all(
        "set batch = 2" in " ".join(print_plan(Trial(each, (), 1000, 1)).split()) for each in bases
    )


def test_a_scenario_is_used_only_on_its_backends(read):
    assert not read(f"only on local\n{LOAD_WITH_CRASH}")
    assert read(f"only on local\n{LOAD_WITH_CRASH}", backend="local")


def test_every_generated_trial_compiles(read, project):
    [base] = read(
        f"lose unsynced writes of all of store for 1s\nskew n1 by 1s for 1s\n{LOAD_WITH_CRASH}"
    )
    ranges = list(parse_ranges({"nodes": "3..5", "heartbeat": "10ms..1s"}, [base]))
    generator = TrialGenerator(None, ranges, lambda trial: Failover(400, ("term",)))

    texts = [print_plan(generator.generate(base, Random(seed))) for seed in range(40)]

    for text in texts:
        assert "def test_" in compile_plan(
            Project.find(), PlanFile("plans/hunt.plan", text), project / "test_it.py"
        )
    for words in ("nodes 5 of", "heartbeat = 100ms", '"term") for', "crash n1 for 1s"):
        assert any(words in text for text in texts), words


@pytest.mark.parametrize(
    ("entry", "expected"),
    [
        ("bach: 1..4", "did you mean `batch`?"),
        ("batch: 4..1", "is not a valid range"),
        ("nodes: 1s..2s", "is not a valid range"),
    ],
)
def test_an_invalid_range_is_reported_with_a_fix(read, project, planc, entry, expected):
    read(LOAD_WITH_CRASH)
    (project / "planc.yaml").write_text(f"hunt: {{vary: {{{entry}}}}}")
    done = planc("hunt", "--runs", "1")
    assert (done.status, expected in done.err) == (2, True), done


@pytest.mark.process
def test_a_fault_waits_for_the_changed_node_and_the_failover_is_measured(read):
    [base] = read("never count(leaders(store)) == 1\n" + LOAD_WITH_CRASH)
    store, term = name("store"), n.Text(GENERATED, ("term",))
    successor = any_one_of(call("changed", call("leaders", store), term))
    pauses = (
        fault(900, 100, "pause", successor),
        fault(1000, 1500, "pause", call("leader", store)),
    )
    crashes = tuple(
        fault(at, 500, "crash", node, nodes_down=1) for at, node in ((1000, "n1"), (1200, "n2"))
    )

    with local_executor(Project.find()) as executor:
        result = executor.run(Trial(base, pauses, 3000, 1, base.invariants))
        excessive = executor.run(Trial(base, crashes, 2000, 1, base.invariants))

    former, paused = sorted(result.faults, key=lambda each: each.start)
    assert paused.targets != former.targets
    assert 0.3 <= paused.start - former.start <= 0.7
    assert result.violations[0].check == base.invariants[0]
    assert result.failover.epoch_fields == ("term",)
    assert 300 <= result.failover.duration <= 700
    assert (excessive.verdict, excessive.excess_down, result.excess_down) == ("failed", 2, 0)


@pytest.mark.parametrize("deterministic", [True, False])
def test_an_intermittent_failure_is_a_finding_that_states_its_rate(read, deterministic):
    [base] = read(LOAD_WITH_CRASH)
    violation = TrialViolation("expect history is linearizable", "a stale read", base.steps[-1])
    replays = iter(range(99))

    def run(trial, plan):
        fails = plan and trial.schedule and next(replays) % 2
        return TrialResult("failed", (violation,)) if fails else TrialResult("passed")

    confirmer = Confirmer(run, FindingStore(Project.find(), None, "", "local"), deterministic)
    trial = Trial(base, (fault(500, 500, "crash", "n1"),), 2000, 1)
    stats = HuntStats()
    triage = Triage(confirmer, stats, UnresolvedSchedules())
    triage.submit(trial, TrialResult("failed", (violation,)))
    triage.confirm_next()
    [finding] = stats.findings

    assert "It failed in 5 of 10 runs" in finding.plan.text
    assert "failed-5-of-10" in finding.plan.text


@pytest.mark.parametrize(
    ("verdicts", "status"),
    [
        ("passed", 0),
        ("passed interrupted", 0),
        ("interrupted", 3),
        ("error skipped", 2),
        ("", 3),
        ("passed failed", 3),
    ],
)
def test_the_exit_status_is_0_only_after_a_pass_and_without_a_failure(verdicts, status):
    assert exit_status(HuntStats(outcomes=Counter(verdicts.split()))) == status


def test_only_the_scratch_folders_of_killed_hunts_are_removed(tmp_path):
    with scratch_dir(tmp_path, "hunt-") as living:
        left = shutil.copytree(living, tmp_path / "hunt-killed")
        with scratch_dir(tmp_path, "hunt-"):
            assert living.exists()
            assert not left.exists()


def test_a_finding_omits_variables_that_only_the_original_faults_used(read):
    [base] = read("let old = n1\n" + LOAD_WITH_CRASH.replace("crash n1", "crash old"))
    assert "let old" in print_plan(Trial(base, base.own_schedule, 3000, 1))
    assert "let old" not in print_plan(Trial(base, (), 3000, 1))


def test_a_trial_uses_an_extended_cluster_of_a_bundled_library(project):
    (project / "plans/small.plan").write_text(starters()["etcd"].read_text())
    write_modules(Project.find().generate([]))
    [base] = load_base_scenarios(Project.find(), ["plans/small.plan"], backend="local")

    text = print_plan(Trial(base, base.own_schedule, 30_000, 1))

    assert 'use "planc/etcd"' in text
    plan = PlanFile("plans/hunt.plan", text)
    assert "def test_" in compile_plan(Project.find(), plan, project / "test_it.py")


def test_trials_inherit_the_stress_setting(read, monkeypatch):
    monkeypatch.setitem(globals(), "HEAD", HEAD.replace('"Raft"', '"Raft" { stress on }'))
    [base] = read(f"stress off\n{LOAD_WITH_CRASH}")

    header, _, scenario = " ".join(print_plan(Trial(base, (), 1000, 1)).split()).partition("use ")

    assert "stress on" in header
    assert scenario.count("stress off") == 1
