"""The scenarios that `planc init` prints for a stack, and what a hunt makes of them."""

import re
from dataclasses import replace
from pathlib import Path
from random import Random
from typing import Any

import pytest
import yaml

from planc import pipeline
from planc.cli.main import main
from planc.hunt.incidents.opening import episodes
from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.points.scripts import Scripts
from planc.hunt.points.subjects import subjects_of
from planc.hunt.scenarios.base_scenario import BaseScenario
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.trials.trial import PlanFile, Trial
from planc.hunt.trials.trial_executor import compile_plan
from planc.init.learning.stack_facts import StackFacts
from planc.init.printing.draft import ListedWrite
from planc.init.printing.incident_scenarios import Exercise, IncidentScenarios
from planc.init.starting.stack_names import StackNames
from planc.project.project import Project
from planc.tools.format import format_source
from planc.vocabulary.faults import FAULTS
from planc_formats.compose.loader import load_stack

LINKS = [("web", "db"), ("web", "cache"), ("worker", "db")]
DECLARATIONS = """
client account over http on port 80 {
  sign_up() POST "/users"
  log_in() POST "/login" returns json.token
}
client shop over http on port 80 {
  auth once call account.log_in()
  create(other n) POST "/orders" json { item: n } returns json.id
  update(id, other n) PUT "/orders/{id}" json { item: n }
  items() GET "/orders" returns json
  change(other n, other m) flow {
    let id = call create(n)
    wait 1s
    call update(id, m)
  }
}
workload creations on WEB {
  client shop
  mix create 100%
}
workload changes on WEB {
  client shop
  mix change 100%
}
"""
STORED = "by n appears exactly once in call shop.items() on WEB within 5s"
EXERCISE = Exercise(
    set_up=["call account.sign_up() on WEB has code < 500", "call shop.items() on WEB"],
    workloads=["creations", "changes"],
    probes=["call shop.create(unique_number()) on WEB has code >= 300 and code < 400"],
    waits=[],
    checks=[
        f"expect every acknowledged shop.create of creations {STORED}",
        f"expect every acknowledged shop.update {STORED}",
    ],
    gaps=[],
    job_seconds=0.5,
    writers=frozenset({"web", "db"}),
    reached=frozenset({"web", "db", "cache"}),
)
IDLE = Exercise((), (), (), (), (), (), 0, frozenset(), frozenset())
LISTED = ListedWrite("call shop.create(n) on WEB", "call shop.items() on WEB", frozenset({"redis"}))
SHAPES: dict[str, dict[str, Any]] = {
    "usual": {},
    "a cached list": {"exercise": replace(EXERCISE, listed=[LISTED]), "links": [("web", "redis")]},
    "one service": {"links": []},
    "without load": {"exercise": IDLE, "is_observed": False},
    "with a gap": {"exercise": replace(EXERCISE, gaps=['expect reached "a write"'])},
    "slow start": {"start_work": {"web": 9.0}, "start_seconds": {"web": 50.0}},
    "a cycle": {"links": [*LINKS, ("worker", "web"), ("web", "worker")]},
    "names of the library": {"links": [("web", "stall"), ("web", "target"), ("web", "recovery")]},
    "a keyword": {"links": [("web", "all"), ("web", "my-db")]},
    "many services": {"links": [("web", f"part{each}") for each in range(12)]},
}


def write(
    root: Path, exercise: Exercise = EXERCISE, *, is_trial: bool = False, **known: Any
) -> tuple[str, list[str]]:
    """Write a project, and return its plan and the summary."""
    facts = StackFacts(**{"is_observed": True, "links": LINKS, "published": {"web"}, **known})
    services: dict[str, Any] = {"web": {"image": "web", "ports": ["80:80"]}}
    for client, server in facts.links:
        services.setdefault(server, {"image": "postgres" if server == "db" else "other"})
        services.setdefault(client, {"image": "other"})
    for client, server in facts.links[:3]:
        services[client].setdefault("depends_on", []).append(server)
    (root / "compose.yaml").write_text(yaml.safe_dump({"services": services}))
    (root / "planc.yaml").write_text("backend: docker\n")
    stack = load_stack(str(root), ["compose.yaml"])
    names = StackNames(stack)
    scenarios = IncidentScenarios(stack, facts, names, exercise)
    lines = ['plan "p"', names.aliased('use "compose.yaml"'), *[scenarios.use] * (not is_trial)]
    lines += [DECLARATIONS] if exercise.workloads else []
    lines += scenarios.trial_lines() if is_trial else scenarios.lines()
    text = format_source("\n".join(lines).replace("WEB", names.group("web")))
    (root / "plans").mkdir(exist_ok=True)
    (root / "plans/stack.plan").write_text(text)
    return text, scenarios.summary()


def hunted(root: Path) -> BaseScenario:
    [base] = load_base_scenarios(Project.find(root), ["plans/stack.plan"], "docker")
    return base


def compiled(root: Path, trial: Trial) -> str:
    text = print_plan(trial)
    compile_plan(Project.find(root), PlanFile("plans/found/a.plan", text), root / "test_trial.py")
    return text


@pytest.mark.parametrize("shape", SHAPES)
def test_each_shape_of_stack_gets_a_clean_plan_and_one_hunt(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], shape: str
) -> None:
    monkeypatch.chdir(tmp_path)
    write(tmp_path, is_trial=True, **SHAPES[shape])
    assert list(pipeline.check(root=tmp_path).diagnostics) == []
    write(tmp_path, **SHAPES[shape])
    main(["lint", "--output-format", "concise"])
    assert capsys.readouterr().out == ""
    generator = TrialGenerator(None, (), lambda _: None)
    compiled(tmp_path, generator.generate(hunted(tmp_path), Random(0)))


def test_stores_do_not_crash_and_callers_start_after_their_dependencies(tmp_path: Path) -> None:
    text, summary = write(tmp_path, links=[("web", "api"), ("api", "db"), ("worker", "db")])
    assert "restart_if_failed([api, web, worker], patience)" in text
    assert summary[:4] == [
        "incidents of web: vanish_after_each_write",
        "incidents of api, web: crash_mid_write",
        "incidents of worker: crash_mid_job",
        "incidents of db, web, worker: replace_mid_write",
    ]
    assert summary[-1].startswith("no crash of db, because")


def test_a_fault_that_the_engine_lacks_is_left_out_with_the_reason(tmp_path: Path) -> None:
    text, summary = write(tmp_path, missing={FAULTS["slow"].capability: "no netem"})
    assert "drop_later_replies" not in text
    assert "crash_after_each_write([web], patience)" in text
    assert "no drop_later_replies, which this engine cannot inject: no netem" in summary


def test_a_dependency_stays_away_until_its_slowest_caller_needs_it(tmp_path: Path) -> None:
    text, _ = write(tmp_path, start_work={"web": 8.0, "worker": 1.0})
    assert "crash_in_outage(target, callers, 13s)" in text


def test_only_what_the_overlaps_cover_is_dropped(tmp_path: Path) -> None:
    exercise = replace(EXERCISE, explored=frozenset({"db"}), job_seconds=0)
    text, summary = write(tmp_path, exercise, links=[("web", "db")])
    assert not re.search("drop_replies|crash_mid_write", text)
    assert any(each.startswith("no drop_replies of db, because") for each in summary)

    text, _ = write(tmp_path, exercise, links=[("web", "db"), ("web", "redis")])
    assert re.search(r"(?s)steps redis_fails.*drop_replies.*crash_mid_write\(web\)", text)


def test_sqlite_crashes_mid_write_unless_the_overlaps_cover_it(tmp_path: Path) -> None:
    explored = replace(EXERCISE, explored_files=frozenset({"web"}))
    assert "crash_mid_write" in write(tmp_path, links=[])[0]
    assert "crash_mid_write" not in write(tmp_path, explored, links=[])[0]


def test_each_dependency_is_reset_after_each_write_by_one_incident(tmp_path: Path) -> None:
    text, _ = write(tmp_path, links=[("web", "db"), ("worker", "redis")])
    assert "vanish_after_each_write([web], [db], patience)" in text
    assert re.findall(r"steps (\w+) {[^}]*reset_after_each_write", text) == ["redis_fails"]


def test_the_scenarios_for_two_dependencies_take_thirty_lines(tmp_path: Path) -> None:
    scenarios = re.findall(r"(?ms)^scenario .*?^}", write(tmp_path)[0])
    assert len(scenarios) == 3
    assert len("\n".join(scenarios).splitlines()) <= 30


def test_a_worker_crashes_while_each_of_its_dependencies_blocks_a_job(tmp_path: Path) -> None:
    text, _ = write(tmp_path, links=[*LINKS, ("worker", "cache")])
    assert re.findall(r"crash_with_blocked_job\((\w+), \[worker\]", text) == ["db", "cache"]


def test_a_hunt_keeps_the_set_up_the_login_and_each_check_once(tmp_path: Path) -> None:
    write(tmp_path)
    base = hunted(tmp_path)
    assert [each.is_checked for each in base.notes] == [True] * 4
    text = compiled(tmp_path, next(episodes(base, (), "docker")))
    assert "auth once call account.log_in()" in text
    assert text.count("wait until call account.sign_up()") == 1
    assert text.index("account.sign_up() on") < text.index("run creations")
    assert "in-rounds" in text, "the tag watches the checks side by side, as their `together` did"
    assert "planc/incidents" not in text


@pytest.mark.parametrize(
    ("subject", "checks"),
    [
        ("create", ["create"]),
        ("change", ["create of creations", "update"]),
        ("whole load", ["create of creations", "update"]),
    ],
)
def test_a_failure_point_checks_its_operation_but_no_record_that_a_flow_has_changed(
    tmp_path: Path, subject: str, checks: list[str]
) -> None:
    write(tmp_path)
    found = next(each for each in subjects_of([hunted(tmp_path)], ()) if each.name == subject)
    text = compiled(tmp_path, Scripts(found, None).loop(None, 1, 0))
    assert re.findall(r"every acknowledged shop\.(.*) by n", text) == checks


def test_a_list_is_checked_without_load_only_if_it_reaches_a_cache(tmp_path: Path) -> None:
    text, _ = write(tmp_path, **SHAPES["a cached list"])
    assert re.search(
        r"(?s)in \[redis\].*stop target.*call shop.create\(n\).*value == 1.*  run ", text
    )

    text, _ = write(tmp_path, replace(EXERCISE, listed=[LISTED]))
    assert "stop target" not in text


def test_only_an_sql_database_crashes(tmp_path: Path) -> None:
    exercise = replace(EXERCISE, transactional=frozenset({"db"}))
    text, _ = write(tmp_path, exercise, links=[("web", "db"), ("web", "redis")])

    assert re.findall(r"crash_after_commit\((.*)\)", text) == ["db"]
