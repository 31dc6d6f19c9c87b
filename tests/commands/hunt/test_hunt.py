"""Tests of `planc hunt`: from generated schedules to saved findings."""

import json
import re
from collections import Counter
from pathlib import Path
from random import Random

import pytest
from tests.commands.cli.conftest import Planc
from tests.commands.hunt.schedules import fault

from planc.cli.verbs.hunt import _seconds
from planc.errors import UsageError
from planc.hunt.corpus import Corpus
from planc.hunt.corpus_progress import Progress
from planc.hunt.findings.shrinker import shrink
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.scenarios.fault_model import FaultKinds, FaultModel, infer_tolerated
from planc.hunt.schedules.fault_schedule_strategies import (
    RANDOM_FAULTS,
    applicable_strategies,
    generate_schedule,
)
from planc.hunt.schedules.state_coverage import StateCoverage, measure_coverage
from planc.hunt.stats import HuntStats
from planc.hunt.trials.run_to_trial_converter import trial_from_run
from planc.hunt.trials.trial import Trial
from planc.project.project import Project
from planc.tools.format import format_source
from planc_runtime.results.events import WorkloadEvent, read_events
from planc_runtime.results.fault_summary import FaultSummary
from planc_runtime.results.summary import ScenarioSummary


def tolerated(*tested: str) -> FaultKinds:
    return infer_tolerated(FaultKinds(frozenset(tested)))


NODES = tuple(f"n{number}" for number in range(1, 6))
STORE = FaultModel(
    "store", NODES, ("leader", "follower"), tolerated("crash", "partition", "slow", "skew")
)


@pytest.fixture
def starter(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, planc: Planc) -> Path:
    """The project of `planc init`. With a planted bug, its service loses all data in a crash."""
    monkeypatch.chdir(tmp_path)
    assert planc("init").status == 0
    return tmp_path


def bases(project: Path) -> list[BaseScenario]:
    return load_base_scenarios(Project(project, Project.find().config), ["plans/first.plan"])


@pytest.mark.process
def test_a_generated_crash_is_found_and_saved_as_a_plan(
    starter: Path, planc: Planc, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("planc.hunt.findings.shrinker.SEEDS_PER_CANDIDATE", 1)
    monkeypatch.setattr("planc.hunt.schedules.trial_generator._MAX_WINDOW", 3000)
    plan = starter / "plans/first.plan"
    without_faults = plan.read_text().partition('scenario "an acknowledged')[0]
    plan.write_text(without_faults)

    done = planc("hunt", "--plant", "memory_only", "--runs", "2", "--seed", "3", "-n", "1")

    assert done.status == 1, done.out
    assert ", 1 finding" in done.out
    assert re.search(r"^2 schedules, [1-9]\d* replays, ", done.out, re.MULTILINE)
    [found] = (starter / "plans/found").iterdir()
    text = found.read_text()
    assert text.startswith("# `expect history is linearizable` did not hold: client ")
    assert 'scenario "history is linearizable when registers restarts"' in text
    for output in (text, done.out):
        assert re.search(r"request: .*response: .*fault: +restart n1", output, re.S), output
    assert f"  replay: planc run plans/found/{found.name} --plant memory_only\n" in done.out
    assert "--plant memory_only --runs 2 --seed 3" in text
    assert "\n  simulator 14\n" in text
    assert text.split("\nscenario ")[1].count("\n    at ") == 1
    assert (starter / "reports/hunted" / found.stem / "index.html").is_file()
    [on_page] = json.loads((starter / "reports/hunted" / found.stem / "summary.json").read_text())[
        "findings"
    ]
    link = f"[`{on_page['id']}`](hunted/{found.stem}/index.html)"
    assert link in (starter / "reports/hunt.md").read_text()
    assert f"finding {on_page['id']}" in (starter / "reports/hunted/junit.xml").read_text()
    assert "| crash |" in (starter / "reports/hunt.md").read_text()
    assert planc("lint").status == 0
    assert planc("fmt", "--check", "plans/found").status == 0

    done = planc("hunt", "--plant", "memory_only", "--runs", "2", "--seed", "3", "-n", "1")
    assert done.status == 1
    assert "found before: plans/found/" in done.out
    assert [found] == list((starter / "plans/found").iterdir())


def test_a_recorded_run_becomes_a_trial_with_fixed_times_and_targets(starter: Path) -> None:
    base = bases(starter)[1]
    common = {"targets": ["n1"], "hold": "installed"}
    crash = FaultSummary(name="crash any 1 of registers for 2s", start=6.5, end=8.5, **common)
    late = FaultSummary(name="pause n1 for good", start=9.0, **common)
    summary = ScenarioSummary(plan="p", source="p", title="t", test="t", faults=[crash, late])
    load = [WorkloadEvent("workload", at, "traffic", phase)
            for phase, at in (("start", 1.5), ("end", 11.5))]  # fmt: skip

    trial = trial_from_run(base, summary, load, None)

    assert trial is not None
    text = " ".join(print_plan(trial).split())
    assert "run traffic for 10s { at 5s crash n1 for 2s at 7500ms pause n1 for 2500ms }" in text
    assert trial_from_run(base, summary, [], None) is None


def test_invalid_options_are_reported_with_a_fix(starter: Path, planc: Planc) -> None:
    done = planc("hunt", "--plant", "memory_onli", "--runs", "1")
    assert done.status == 2
    assert "did you mean `memory_only`?" in done.err

    done = planc("hunt", "--for", "soon")
    assert done.status == 2
    assert "`soon` is not a duration" in done.err

    done = planc("hunt", "--save", "/elsewhere", "--runs", "1")
    assert done.status == 2
    assert "is outside the project" in done.err


def test_a_scenario_without_a_load_is_not_a_base_scenario(project: Path, planc: Planc) -> None:
    done = planc("hunt", "--runs", "1")
    assert done.status == 2
    assert "these plans have no base scenario" in done.err


def test_a_base_scenario_keeps_only_loads_and_invariants(starter: Path) -> None:
    plan, last = starter / "plans/first.plan", "  expect no acknowledged write is lost\n"
    plan.write_text(
        plan.read_text().replace(last, f"{last}  expect recovery after each fault < 5s\n")
    )
    first, second = bases(starter)
    text = print_plan(Trial(second, (), 3000, 7))
    assert "run traffic for 3s\n" in text
    assert "expect history is linearizable" in text
    assert "expect no acknowledged write is lost" in text
    assert "at 2s" not in text
    assert "recovery" not in text
    assert first.planted_bugs == {"stale_read", "memory_only"}
    assert "crash" in first.fault_models[0].tolerated.kinds


@pytest.mark.parametrize(
    ("text", "seconds"), [("90s", 90), ("10m", 600), ("8h", 28800), ("1min", 60)]
)
def test_durations_use_plan_units_and_m_for_minutes(text: str, seconds: float) -> None:
    assert _seconds(text) == seconds


def test_at_most_a_minority_is_down() -> None:
    for seed in range(300):
        random = Random(seed)
        strategy = random.choice(applicable_strategies(STORE))
        schedule = generate_schedule(random, STORE, strategy, 800, 12_000)
        assert schedule
        assert all(each.end <= 12_000 for each in schedule)
        for time in {each.at for each in schedule}:
            assert sum(each.nodes_down for each in schedule if each.at <= time < each.end) <= 2


def test_coverage_gaps_are_described(tmp_path: Path) -> None:
    status = {"kind": "status", "t": 0, "node": "n1", "role": "leader", "fields": {"term": 1}}
    crash = {"kind": "fault", "t": 1, "phase": "start", "trouble": "crash", "targets": ["n1"]}
    torn = '{"kind": "sta'
    (tmp_path / "events.jsonl").write_text(f"{json.dumps(status)}\n{json.dumps(crash)}\n{torn}")

    coverage = measure_coverage(read_events(tmp_path))

    kinds = frozenset({"crash", "lose_unsynced"})
    assert list(coverage.describe_gaps({"leader": kinds, "candidate": kinds})) == [
        "no leader was hit by lose unsynced",
        "no node had the role candidate",
    ]
    alone = coverage.describe_gaps({"leader": kinds, "candidate": kinds}, only_node="n1")
    assert list(alone) == ["n1 was not hit by lose unsynced"]


def test_planc_yaml_restricts_the_fault_model(starter: Path, planc: Planc) -> None:
    settings = starter / "planc.yaml"
    settings.write_text("hunt: {without: [restart], down: 0}")
    [model] = bases(starter)[0].fault_models
    assert "restart" not in model.usable_kinds
    assert "crash" in model.usable_kinds
    assert model.max_down == 0

    settings.write_text("hunt: {faults: [pause, lose unsynced]}")
    assert bases(starter)[0].fault_models[0].usable_kinds == {"pause", "lose_unsynced"}

    settings.write_text("hunt: {faults: [pauze]}")
    done = planc("hunt", "--runs", "1")
    assert done.status == 2
    assert "did you mean `pause`?" in done.err


def test_a_corpus_sums_all_hunts_in_its_folder(tmp_path: Path) -> None:
    coverage = StateCoverage(Counter({("crash", "leader"): 2}), Counter({"leader": 1}))
    for seed in (5, 5, 6):
        stats = HuntStats(Counter(passed=3), 1800.0, coverage=coverage)
        Corpus(tmp_path).add(seed, stats, ("sim", ""), Progress())

    corpus = Corpus(tmp_path)

    assert (corpus.hunts, corpus.runs, corpus.simulated_seconds, corpus.seeds) == (
        3,
        9,
        5400.0,
        {5, 6},
    )
    assert corpus.coverage.injections["crash", "leader"] == 6
    (tmp_path / "notes.json").write_text("{}")
    with pytest.raises(UsageError, match="is not a valid corpus file"):
        Corpus(tmp_path)


def test_a_service_tolerates_its_tested_faults_and_related_ones() -> None:
    assert "restart" in tolerated("crash").kinds
    assert "crash" in tolerated("pause").kinds
    assert "lose_unsynced" not in tolerated("crash").kinds
    assert {"crash", "partition"} <= tolerated().kinds


def test_invariants_and_clusters_of_other_scenarios_are_used(starter: Path) -> None:
    plan = starter / "plans/first.plan"
    crash, cluster = "    at 2s  crash n1 for 1s\n", "cluster registers {"
    more, pair = (
        "    always count(nodes(registers)) == 1\n",
        "cluster pair {\n  nodes 2 of register\n}\n",
    )
    text = plan.read_text().replace(crash, crash + more)
    plan.write_text(text.replace(cluster, f"{pair}\n{cluster}"))

    first, second = bases(starter)

    assert first.invariants == second.invariants
    assert "always count(nodes(registers)) == 1\n" in print_plan(
        Trial(first, (), 3000, 7, first.invariants)
    )
    assert print_plan(Trial(second, (), 3000, 7, first.invariants)).count("always") == 1
    [other] = first.variants
    assert other.fault_models[0].nodes == ("n1", "n2")
    assert "cluster registers {\n  nodes 2 of register" in print_plan(Trial(other, (), 3000, 7))


def test_shrinking_keeps_the_necessary_faults(starter: Path) -> None:
    schedule = tuple(fault(at, 1300, "pause", f"n{at}") for at in range(100, 9000, 1400))
    necessary = {schedule[1].statements, schedule[4].statements}
    attempts = []

    def fails(trial: Trial) -> bool:
        attempts.append(trial)
        return necessary <= {each.statements for each in trial.schedule}

    small = shrink(Trial(bases(starter)[0], schedule, 12_000, 0), fails)

    assert {each.statements for each in small.schedule} == necessary
    assert all(each.duration % 500 == 0 for each in small.schedule)
    assert small.load_duration is not None
    assert small.load_duration < 12_000
    assert len(attempts) < 60
    assert fails(small)


def test_printed_plans_are_formatted(starter: Path) -> None:
    for base in bases(starter):
        schedule = generate_schedule(Random(1), base.fault_models[0], RANDOM_FAULTS, 600, 9000)
        text = print_plan(Trial(base, schedule, 9000, 1))
        assert format_source(text) == text
