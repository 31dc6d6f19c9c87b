"""Start order, jobs, group names and the members that `after ready` can name."""

from functools import partial
from typing import Any

import pytest

from planc_runtime.engine.options import Options
from planc_runtime.engine.startup import start_waiter
from planc_runtime.report.node_role_timeline import read_events
from support import running
from support.docker import require_engine

from .conftest import Project, service

JOB = 'service migrate {{ python "programs:job"; job; env START = "2"; env STATUS = "{status}" }}\n'


@pytest.mark.parametrize(("condition", "start"), [("started", 0), ("ready", 3), ("healthy", 3)])
def test_a_cluster_waits_for_its_condition(project: Project, condition: str, start: int) -> None:
    summary = project.run(
        service("slow", START=3)
        + service("app")
        + "cluster db { nodes 1 of slow as db1 }\ncluster cache { nodes 1 of slow as cache1 }\n"
        + f"cluster web {{ nodes 1 of app as web1; depends on db {condition}, cache started }}",
        "expect ready(web) and db1.running",
    )
    assert summary.verdict == "passed", summary.because
    assert project.times("db.db1") == project.times("cache.cache1") == [0]
    assert project.times("web.web1") == [pytest.approx(start, abs=0.05)]


def test_a_dependant_starts_when_the_job_has_completed(project: Project) -> None:
    summary = project.run(
        JOB.format(status=0) + service("app") + "cluster schema { nodes 1 of migrate }\n"
        "cluster web { nodes 1 of app as web1; depends on schema completed }",
        "expect ready(web) and ready(schema) and not n1.running",
    )
    assert summary.verdict == "passed", summary.because
    assert project.times("web.web1") == project.times("schema.n1", "stopped") == [pytest.approx(2)]


def test_a_failed_job_ends_the_scenario_with_its_status_and_log(project: Project) -> None:
    summary = project.run(
        JOB.format(status=7) + service("app") + "cluster schema { nodes 1 of migrate }\n"
        "cluster web { nodes 1 of app as web1; depends on schema }",
        "mortal; expect ready(web)",
    )
    assert summary.verdict == "error"
    assert "the job schema.n1 failed with exit status 7" in summary.because
    assert "migration of schema 1" in summary.because
    assert project.times("web.web1") == []


NAMES = (
    service("app")
    + service("proxy")
    + "cluster backend { nodes 2 of app as api; spare 1 of app as extra; "
    + 'alias "My-API.internal" }\n'
    + "cluster edge { nodes 1 of proxy as lb; depends on backend }"
)
BOTH = 'has value == "{api1.ip} {api2.ip}"'
LOOKUPS = "; ".join(
    [
        "expect ready(edge)",
        *(
            f'expect call dns.resolve("{name}") on lb {BOTH}'
            for name in ("backend", "api", "app", "my-api.internal", "API")
        ),
        'expect call dns.resolve("api2") on lb has value == api2.ip',
        'expect call dns.resolve("nobody.example") on lb has value == ""',
        "crash api1",
        'expect call dns.resolve("api") on lb has value == api2.ip',
        "crash api2",
        f'expect call dns.resolve("api") on lb {BOTH}',
        "heal; fail names of lb",
        'expect call dns.resolve("api") on lb has value == ""',
        "heal",
        f'expect call dns.resolve("api") on lb {BOTH}',
    ]
)


def test_a_group_name_gives_the_nodes_that_are_up(project: Project) -> None:
    summary = project.run(NAMES, LOOKUPS)
    assert summary.verdict == "passed", summary.because


@pytest.mark.system
@pytest.mark.parametrize("on", ["local", pytest.param("docker", marks=pytest.mark.nightly)])
def test_the_system_resolver_gives_the_same_answers(project: Project, on: str) -> None:
    if on == "docker":
        require_engine()
    summary = project.run(NAMES, LOOKUPS, on)
    if summary.skip:
        pytest.skip(summary.because)
    assert summary.verdict == "passed", summary.because


@pytest.mark.parametrize("own", [False, True], ids=["top level", "in the scenario"])
def test_after_ready_names_the_members(project: Project, own: bool) -> None:
    members = '{peers "{ip}" join " "}'
    cluster = (
        "cluster trio { nodes 3 of app; after ready { "
        f'wait until call dns.resolve("trio") on n3 has value == "{members}" within 1s; '
        "wait until count(running(trio)) == 3 and trio.n2.ip == n2.ip within 1s } }"
    )
    body = "expect count(running(trio)) == 3"
    declarations = service("app") + ("" if own else cluster)
    summary = project.run(declarations, f"{cluster}; {body}" if own else body)
    assert summary.verdict == "passed", summary.because


def test_a_node_of_a_dependency_can_share_the_name_of_its_service(project: Project) -> None:
    summary = project.run(
        service("db") + service("app") + "cluster back { nodes 1 of db as db }\n"
        "cluster web { nodes 1 of app; depends on back }",
        "crash db; expect ready(web) and not db.running",
    )
    assert summary.verdict == "passed", summary.because


def test_the_timeline_tells_a_completed_job_from_a_crash(project: Project) -> None:
    summary = project.run(
        JOB.format(status=0) + service("app") + "cluster schema { nodes 1 of migrate }\n"
        "cluster web { nodes 1 of app as web1; depends on schema completed }",
        "wait 1s; crash web1 for 1s; wait 2s; expect ready(web)",
    )
    [log] = project.root.glob("reports/**/scenarios/*/events.jsonl")
    lanes = read_events(log.parent, summary).lanes
    assert {lane.node: [each.role for each in lane.displayed()] for lane in lanes} == {
        "schema.n1": ["running", "completed"],
        "web.web1": ["not started", "running", "down", "running"],
    }


@pytest.mark.parametrize(
    ("on", "expected"),
    [
        ("sim", []),
        pytest.param(
            "local",
            ["waiting for db.db1 to be ready"],
            marks=[pytest.mark.process, pytest.mark.realtime],
        ),
    ],
)
def test_a_slow_start_names_the_awaited_nodes_once(
    project: Project, monkeypatch: pytest.MonkeyPatch, on: str, expected: list[str]
) -> None:
    events: list[dict[str, Any]] = []
    monkeypatch.setattr(start_waiter, "NOTICE_AFTER", 0.01)
    monkeypatch.setattr(running, "Options", partial(Options, progress=events.append))
    project.run(
        service("slow", START=0.5) + service("app") + "cluster db { nodes 1 of slow as db1 }\n"
        "cluster web { nodes 1 of app as web1; depends on db }",
        "expect ready(web)",
        on,
    )
    assert [each["text"] for each in events if each.get("milestone")] == expected
