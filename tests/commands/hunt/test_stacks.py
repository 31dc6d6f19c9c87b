"""Hunts on services that depend on each other."""

import re
import shutil
from itertools import combinations
from pathlib import Path
from random import Random

import pytest

from planc.cli.main import main
from planc.hunt.findings.failure_confirmation import Confirmer
from planc.hunt.findings.failure_triage import Triage
from planc.hunt.findings.finding_store import FindingStore
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.plans.syntax_node_helpers import words_in
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.stack_schedules import stack_schedule
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.schedules.unresolved_schedules import UnresolvedSchedules
from planc.hunt.stats import HuntStats
from planc.hunt.trials.trial import PlanFile, Trial
from planc.hunt.trials.trial_executor import compile_plan
from planc.hunt.trials.trial_result import TrialResult, TrialViolation
from planc.project.project import Project

STACK = """plan "A stack"
use "systems/register.plan"
service script {
  python "once:main"
  job
}
cluster db { nodes 1 of register as db }
cluster migrate {
  nodes 1 of script as migrate
  depends on db
}
cluster api {
  nodes 2 of register as api
  depends on migrate completed
}
workload traffic on db {
  client  kv
  clients 2
  rate    20/s
}
scenario "it works" {
  LOAD
  eventually within 5s ready(api)
  eventually within 5s call kv.read("a") on db has code < 500
  CHECK
}
"""


@pytest.fixture
def stack(tmp_path: Path, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.chdir(tmp_path)
    main(["init"])
    shutil.rmtree("generated", ignore_errors=True)
    Path("plans/once.py").write_text("async def main(node):\n    pass\n")

    def write(load: str = "run traffic for 3s", check: str = "") -> None:
        Path("plans/first.plan").write_text(STACK.replace("LOAD", load).replace("CHECK", check))

    return write


def trials(count: int) -> list[str]:
    """Return the plans of some trials, each of which compiles."""
    project = Project.find()
    [base] = load_base_scenarios(project, ["plans/first.plan"])
    generator = TrialGenerator(None, (), lambda _: None)
    texts = [print_plan(generator.generate(base, Random(seed))) for seed in range(count)]
    for text in texts[:8]:
        compile_plan(project, PlanFile("plans/trial.plan", text), project.root / "test_trial.py")
    return texts


def test_faults_hit_services_and_their_links_but_no_job(stack) -> None:
    stack()
    faults = {e for text in trials(40) for e in re.findall(r"at \S+ +(.*?)(?: by | for |\n)", text)}
    assert {
        *("restart db", "restart api1", "pause api2", "crash db", "cut connections of db"),
        *("partition api | db", "partition db -> api", "slow links between api and db"),
    } <= faults
    assert [fault for fault in faults if "migrate" in fault] == []


def test_faults_overlap_but_not_on_the_nodes_of_one_service(stack) -> None:
    stack()
    [base] = load_base_scenarios(Project.find(), ["plans/first.plan"])
    schedules = (stack_schedule(Random(seed), base.fault_models, 20_000) for seed in range(200))
    overlaps = [(a, b) for each in schedules for a, b in combinations(each, 2) if b.at < a.end]
    assert any(a.nodes_down and b.nodes_down for a, b in overlaps)
    for pair in overlaps:
        targets = [words_in(each.statements) & {"api1", "api2"} for each in pair]
        assert not all(targets)


def test_excluded_faults_are_not_injected(stack) -> None:
    stack()
    with Path("planc.yaml").open("a") as config:
        config.write("hunt: {faults: [pause, restart], down: 0}\n")
    assert {e for text in trials(10) for e in re.findall(r" at \S+ +(\w+)", text)} == {"pause"}


def test_a_stack_without_load_must_recover(stack) -> None:
    stack(load="")
    [text] = trials(1)
    assert re.search(r"over \d+s \{", text)
    assert re.search(r"eventually within 30s +ready\(api\)", text)
    assert "has code < 500" in text


@pytest.mark.process
@pytest.mark.nightly
def test_a_finding_is_saved_and_replays(stack, capfd: pytest.CaptureFixture[str]) -> None:
    stack(check="catches memory_only\n  expect history is linearizable")
    hunt = ["hunt", "--plant", "memory_only", "--runs", "4", "--seed", "1", "-n", "1"]
    assert main(hunt) == 1, capfd.readouterr()
    # A loss in a crash does not explain one in a graceful restart, so each has a scenario.
    finding = Path("plans/history_is_linearizable.plan")
    assert set(re.findall(r"(crash|restart) db", finding.read_text())) == {"crash", "restart"}
    assert main(["run", str(finding), "--plant", "memory_only"]) == 1, capfd.readouterr()


COMPOSE = """services:
  web-app: {image: web, expose: [80], scale: 2, environment: {DB: "db:5432"}}
  db: {image: db}
  schema: {image: schema, depends_on: [db]}
  worker: {image: worker, depends_on: {schema: {condition: service_completed_successfully}}}
  debug: {image: debug, profiles: [debug]}
  proxy: {image: proxy}
"""
USE = 'use "compose.yaml" with "more.yaml" profiles debug without proxy'
EXTEND = 'extend PREFIXdb {\n  env MODE = "test"\n}\n'


@pytest.mark.parametrize("form", ["direct", "alias", "library"])
def test_trials_keep_the_compose_stack_as_the_plan_uses_it(stack, form: str) -> None:
    prefix = "shop." if form == "alias" else ""
    head = f"{USE}{' as shop' * bool(prefix)}\n{EXTEND.replace('PREFIX', prefix)}"
    Path("compose.yaml").write_text(COMPOSE)
    Path("more.yaml").write_text("services: {db: {restart: always}}\n")
    if form == "library":
        Path("plans/shop.plan").write_text(f'library "The shop"\n{head}')
        head = 'use "plans/shop.plan"\n'
    check = f"eventually within 5s ready({prefix}web_app)"
    Path("plans/first.plan").write_text(f'plan "p"\n{head}scenario "s" {{\n  {check}\n}}\n')

    texts = trials(40)

    assert set(head.splitlines()) <= set(texts[0].splitlines())
    everything = re.sub(r"shop\.(\w+\.)?", "", "".join(texts))
    for fault in (
        "partition web_app | db",
        "partition worker | db",
        "pause web_app2",
        "pause debug",
    ):
        assert fault in everything
    assert "schema" not in everything


def test_a_real_failure_keeps_the_full_length_of_the_fault_that_it_needs(stack) -> None:
    stack()
    [base] = load_base_scenarios(Project.find(), ["plans/first.plan"])
    trial = TrialGenerator(None, (), lambda _: None).generate(base, Random(1))
    needed = next(each for each in trial.schedule[1:] if each.duration)
    violation, runs = TrialViolation("expect x", "not x"), []

    def run(candidate: Trial, _: PlanFile | None) -> TrialResult:
        runs.append(candidate)
        fails = any(each.statements == needed.statements for each in candidate.schedule)
        return TrialResult("failed", (violation,)) if fails else TrialResult("passed")

    store = FindingStore(Project.find(), None, "planc hunt")
    failed = TrialResult("failed", (violation,))
    stats = HuntStats()
    triage = Triage(Confirmer(run, store, deterministic=False), stats, UnresolvedSchedules())
    triage.submit(trial, failed)
    triage.confirm_next()
    [finding] = stats.findings

    assert finding.trial.schedule == (needed,)
    assert "It failed in 3 of 3 runs." in finding.plan.text
    assert len(runs) <= 11  # Seven shrink it, three replay it, and one is the comparison run.


def test_a_stall_of_an_own_node_can_outlast_a_lease(stack) -> None:
    stack()
    assert any(re.search(r"pause api\d for 12s", text) for text in trials(40))
