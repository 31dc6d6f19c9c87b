"""`upgrade` and `roll back`."""

from random import Random

import pytest

from planc.hunt.plans.plan_printer import print_plan
from planc.hunt.scenarios.base_scenario_loader import load_base_scenarios
from planc.hunt.schedules.trial_generator import TrialGenerator
from planc.hunt.trials.trial import PlanFile
from planc.hunt.trials.trial_executor import compile_plan
from planc.project.project import Project as PlancProject
from planc_runtime.report.node_role_timeline import read_events
from support.base_image import import_image
from support.docker import require_engine

from .conftest import Project, service

OLD = service("old", "param size = 1", 'file "app.conf" = "first"')
NEW = service("new", "param size = 2", 'file "app.conf" = "second"', START=2)
TRIO = "cluster web { nodes 3 of old }"


@pytest.mark.parametrize(
    ("pace", "starts"), [("", [0, 2, 4]), ("every 3s", [0, 3, 6]), ("all at once", [0, 0, 0])]
)
def test_nodes_are_replaced_in_order(project: Project, pace: str, starts: list[int]) -> None:
    summary = project.run(
        OLD + NEW + TRIO,
        f'upgrade web to new {pace}; expect ready(web) and distinct(web.version) == ["new"]; '
        "expect log(n3) contains \"incarnation 2 {{'size': 2}} second\"",
    )
    assert summary.verdict == "passed", summary.because
    assert [project.times(f"n{i}")[1] for i in (1, 2, 3)] == pytest.approx(starts, abs=0.2)
    assert [f.end - f.start for f in summary.faults] == pytest.approx(
        [2] * len(set(starts)), abs=0.1
    )


def test_a_mixed_state_can_be_completed_and_rolled_back(project: Project) -> None:
    summary = project.run(
        OLD + NEW + TRIO,
        'upgrade n1 to new; expect web.version == ["new", "old", "old"]; '
        "upgrade web to new; upgrade n2 with param size = 5; "
        'expect web.version == ["new", "new size=5", "new"]; crash n2 for 1s; '
        "expect log(n2) contains \"incarnation 4 {{'size': 5}} second\"; "
        'roll back n2, n3; expect web.version == ["new", "new", "old"]; '
        "expect log(n3) contains \"incarnation 3 {{'size': 1}} first\"",
    )
    assert summary.verdict == "passed", summary.because
    assert len(project.times("n1")) == 2
    [log] = project.root.glob("reports/**/scenarios/*/events.jsonl")
    lane = read_events(log.parent, summary).lane("n3")
    assert lane is not None
    assert [name for *_, name in lane.versions] == ["old", "new", "old"]


@pytest.mark.parametrize(
    "statement",
    [
        "upgrade web to old",
        "upgrade web to twin",
        'upgrade web with param size = 1 as "2.0"',
        "roll back web",
        "over 3s { at 0s upgrade web to new }",
    ],
)
def test_an_upgrade_that_did_not_happen_is_inconclusive(project: Project, statement: str) -> None:
    twin = OLD.replace("service old", "service twin")
    summary = project.run(OLD + NEW + twin + TRIO, f"{statement}; expect n1.running")
    assert summary.verdict == "inconclusive"


@pytest.mark.parametrize(
    ("lines", "setting"),
    [
        ((), 'BROKEN = "1"'),
        ((), 'START = "1000"'),
        (("mortal",), 'BROKEN = "0"'),
        (("restart always",), 'BROKEN = "1"'),
        (("unprobed", "mortal"), 'BROKEN = "1"'),
        (("unprobed", "restart always"), 'BROKEN = "1"'),
    ],
)
def test_a_version_that_never_gets_ready_fails(
    project: Project, lines: tuple[str, ...], setting: str
) -> None:
    body = f"upgrade web with env {setting}; roll back web; expect n1.running"
    summary = project.run(service("old", *lines) + TRIO, body)
    assert summary.verdict == "failed"
    assert "n1 did not get ready as old " in summary.because
    assert len(project.times("n2")) == 1


@pytest.mark.parametrize("at", ["500ms", "1500ms", "3500ms"])
def test_an_upgrade_survives_a_crash(project: Project, at: str) -> None:
    summary = project.run(
        OLD + NEW + TRIO,
        f"over 20s {{ at 1s upgrade web to new; at {at} crash n1, n2 for 1500ms }}; "
        'expect ready(web) and distinct(web.version) == ["new"]',
    )
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize(("status", "verdict"), [(0, "passed"), (1, "failed")])
def test_an_upgraded_job_runs_again(project: Project, status: int, verdict: str) -> None:
    summary = project.run(
        'service migrate { python "programs:job"; job }\ncluster schema { nodes 1 of migrate }',
        f'upgrade schema with env SCHEMA = "schema 2", env STATUS = "{status}"; '
        'expect log(n1) contains "migration of schema 2"',
    )
    assert summary.verdict == verdict, summary.because


def test_the_new_keywords_are_still_names(project: Project) -> None:
    summary = project.run(
        service("job") + "cluster one { nodes 1 of job as alias }\nlet once = 1s\n"
        "fault upgrade(with) { restart with }\nfault roll() { restart one }",
        "upgrade(one); over 3s { at once roll() }; eventually within once one.alias.running",
    )
    assert summary.verdict == "passed", summary.because


def test_every_trial_of_a_hunt_has_the_upgrades_and_all_clusters(project: Project) -> None:
    project.run(
        OLD + NEW + TRIO + "\ncluster back { nodes 1 of old as new }\n"
        "workload load on web { client dns; rate 5/s }",
        "run load for 9s { at 1s upgrade web.n1 to new; at 4s roll back web.n1; "
        "at 6s crash back for 1s }; always count(nodes(web)) == 3; wait 1s",
    )
    found = PlancProject.find()
    [base] = load_base_scenarios(found, ["plans/small.plan"])
    generator = TrialGenerator(None, (), lambda _: None)
    texts = [print_plan(generator.generate(base, Random(seed))) for seed in range(6)]
    for text in texts:
        assert text.index("upgrade web.n1 to new") < text.index("roll back web.n1")
        assert "wait until count(nodes(back)) > 0" in text
        compile_plan(found, PlanFile("plans/trial.plan", text), found.root / "test_trial.py")


@pytest.mark.system
@pytest.mark.parametrize("on", ["local", pytest.param("docker", marks=pytest.mark.nightly)])
def test_real_nodes_keep_their_address_and_data(project: Project, on: str) -> None:
    if on == "docker":
        require_engine()
    summary = project.run(
        OLD + NEW + "cluster web { nodes 2 of old }",
        "upgrade web to new; expect log(n2) contains \"incarnation 2 {{'size': 2}} second\"; "
        'expect call dns.resolve("n2") on n2 has value == n2.ip; roll back web all at once; '
        "expect log(n1) contains \"incarnation 3 {{'size': 1}} first\"",
        on,
    )
    assert summary.verdict == "passed", summary.because


_SCRIPT = "echo $V >>/data/seen; echo seen $(cat /data/seen); exec sleep 1000"


@pytest.mark.system
@pytest.mark.nightly
def test_a_compose_service_is_upgraded_to_an_image_and_to_a_build(project: Project) -> None:
    require_engine()
    for tag in ("1", "2"):
        changes = [f"ENV V=v{tag}", "VOLUME /data", f'CMD ["sh", "-c", "{_SCRIPT}"]']
        import_image(f"planc-test/upgrade:{tag}", changes=changes)
    (project.root / "compose.yaml").write_text(
        "services:\n  api:\n    image: planc-test/upgrade:1\n"
    )
    (project.root / "next").mkdir()
    (project.root / "next/Dockerfile").write_text("FROM planc-test/upgrade:1\nARG N=3\nENV V=v$N\n")
    stack = 'use "compose.yaml"\nextend api { ready log "seen" within 30s }'

    summary = project.run(
        stack,
        'upgrade api to image "planc-test/upgrade:2"; '
        'expect api.version == "planc-test/upgrade:2"; '
        'over 20s { at 0s upgrade api to build "next" }; upgrade api with arg N = "4"; '
        'roll back api; expect log(api) contains "seen v1 v2 v3 v4 v3"',
        "docker",
    )
    assert summary.verdict == "passed", summary.because

    body = 'upgrade api to image "planc-test/upgrade:1"; expect api.running'
    assert "changes nothing" in project.run(stack, body, "docker").because
