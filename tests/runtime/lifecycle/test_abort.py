"""`abort when`."""

import json

import pytest

from .conftest import Project, service

WEB = service("app") + "cluster web { nodes 3 of app }\n"
LOAD = "workload w on web {; client dns; clients 2; rate 20/s; mix resolve 100%; }\n"
FAULTS = "at 1s crash n1; at 2s pause n2; at 3s isolate n3; at 4s crash n3; at 50s crash n2"


@pytest.mark.parametrize(
    ("condition", "earliest", "latest"),
    [
        ("count(running(web)) == 0", 4, 4.2),
        ('call dns.resolve("a") on n1 fails', 1, 2.2),
        ("error rate > 50%", 3, 15),
        ("throughput < 5/s", 3, 15),
    ],
)
def test_an_abort_heals_everything_and_stops_the_load(
    project: Project, condition: str, earliest: float, latest: float
) -> None:
    body = f"abort when {condition}; run w for 60s {{; {FAULTS}; }}; expect ready(web)"
    summary = project.run(WEB + LOAD, body)

    assert summary.verdict == "inconclusive"
    assert "aborted at" in summary.because
    [aborted] = [each["t"] for each in project.events("mark") if each["name"] == "aborted"]
    assert earliest <= aborted <= latest
    assert summary.faults
    assert [each.end for each in summary.faults] == pytest.approx(
        [aborted] * len(summary.faults), abs=0.1
    )
    assert [each.text for each in summary.not_reached] == ["expect ready(web)"]
    [history] = project.root.glob("reports/**/scenarios/*/history.jsonl")
    assert max(json.loads(e)["invoked"] for e in history.read_text().splitlines()) < aborted + 0.01


def test_a_condition_that_never_holds_changes_nothing(project: Project) -> None:
    conditions = (
        "abort when error rate > 50%; abort when throughput < 5/s; abort when not ready(n1)"
    )
    summary = project.run(WEB + LOAD, f"{conditions}; run w for 5s; wait 9s; expect ready(web)")
    assert summary.verdict == "passed", summary.because


def test_no_fault_begins_if_the_condition_holds_already(project: Project) -> None:
    summary = project.run(WEB, "abort when n1.running; crash n1; expect ready(n2)")
    assert (summary.verdict, summary.faults) == ("inconclusive", [])


def test_a_condition_that_holds_only_at_the_end_prevents_a_pass(project: Project) -> None:
    summary = project.run(WEB, "abort when not n1.running; expect ready(web); crash n1")
    assert "aborted at" in summary.because


def test_an_earlier_failure_remains_a_failure(project: Project) -> None:
    body = "abort when not n1.running; expect not ready(web); crash n1 for 9s"
    assert project.run(WEB, body).verdict == "failed"


def test_a_condition_that_was_never_evaluated_prevents_a_pass(project: Project) -> None:
    summary = project.run(WEB + LOAD, "run w for 2s; abort when error rate > 1%; expect ready(web)")
    assert summary.verdict == "inconclusive"
    assert "protected nothing" in summary.because


@pytest.mark.system
@pytest.mark.nightly
def test_an_abort_stops_a_load_with_several_processes(project: Project) -> None:
    load = LOAD.replace("clients 2", "clients 2; processes 2")
    body = (
        "abort when error rate > 20%; run w for 5min { at 1s crash all of web }; expect ready(web)"
    )
    summary = project.run(WEB + load, body, on="local")
    assert "aborted at" in summary.because
    assert summary.faults[0].healed.count(" runs ") == 3


def test_the_new_keywords_remain_names(project: Project) -> None:
    names = ("abort", "drain", "evict", "inject")
    faults = "".join(f"fault {name}(t) {{ pause t for 1s }}\n" for name in names)
    calls = "; ".join(f"{name}(n1)" for name in names)
    summary = project.run(WEB + faults, f"let pod = n1; {calls}; expect ready(pod)")
    assert len(summary.faults) == len(names)


@pytest.mark.parametrize(
    "fault", ["delete pod of n1", "evict n1", "drain node of n1", "roll out web"]
)
def test_a_fault_of_pods_is_skipped_before_anything_starts(project: Project, fault: str) -> None:
    summary = project.run(WEB, f"{fault}; expect ready(web)")
    assert (summary.verdict, summary.nodes) == ("inconclusive", [])
